import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ownLock } from "./held-lock.ts";
import { firstKey } from "./own-key.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** UNLOCK key owner */
export const unlock: WriteCommand = {
  kind: "write",
  name: "unlock",
  summary:
    "Releases a lock. Returns 1, even if the lock is not held, or an error if another owner " +
    "holds it",
  complexity: "O(1)",
  since: "1.0.0",
  group: "ferrite",
  arity: 3,
  flags: ["write", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: firstKey("RW", "access", "delete"),
  arguments: [KEY, { name: "owner", type: "string" }],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: runUnlock,
};

function runUnlock(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const ref = ownLock(context);
  if (ref === null) return;
  if (ref !== 0) {
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
  }
  reply.integer(1);
}
