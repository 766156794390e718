import { ValueType } from "@ferrite/storage";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyToRead } from "../lookup.ts";
import { replyValue } from "./value.ts";
import { basicCost } from "../costs.ts";
import { keyRange } from "../key-specs.ts";

/** MGET key [key ...] */
export const mget: ReadCommand = {
  kind: "read",
  name: "mget",
  summary: "Returns several strings",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.0",
  group: "string",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "string", "fast"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard"],
  cost: basicCost,
  run: runMget,
};

/** Keys of other types count as missing: MGET never fails. */
function runMget(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  reply.array(argv.count - 1);
  for (let index = 1; index < argv.count; index++) {
    const ref = findKeyToRead(context, index);
    replyValue(context, ref !== 0 && keyspace.type(ref) === ValueType.String ? ref : 0);
  }
}
