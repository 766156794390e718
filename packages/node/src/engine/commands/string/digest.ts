import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { ReadCommand } from "../command.ts";
import { digestCost, digestOf } from "./comparison.ts";
import { findStringToRead, NOT_A_STRING } from "./value.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** DIGEST key */
export const digest: ReadCommand = {
  kind: "read",
  name: "digest",
  summary: "Returns the XXH3 hash of a string, for `IFDEQ` and `IFDNE`",
  complexity: "O(N) where N is the length of the value",
  since: "8.4.0",
  group: "string",
  arity: 2,
  needsLevel: REDIS_8_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "string", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY],
  cost: digestCost,
  run: (context) => {
    const ref = findStringToRead(context, 1);
    if (ref === 0) context.reply.nullBulk();
    else if (ref !== NOT_A_STRING) context.reply.bulkText(digestOf(context.keyspace, ref));
  },
};
