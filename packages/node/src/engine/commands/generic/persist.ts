import { BASE_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** PERSIST key */
export const persist: WriteCommand = {
  kind: "write",
  name: "persist",
  summary: "Removes the expiration time of a key",
  complexity: "O(1)",
  since: "2.2.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY],
  cost: basicCost,
  run: runPersist,
};

function runPersist(context: WriteContext): void {
  const { keyspace, reply } = context;
  const ref = findKey(context, 1);
  const expires = ref !== 0 && keyspace.expireAtMs(ref) !== 0;
  if (expires) {
    keyspace.setExpireAt(ref, 0);
    context.changed(1, KeyEvent.Generic, "persist");
  }
  reply.integer(expires ? 1 : 0);
}
