import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findString, NOT_A_STRING, storeArgument } from "../string/value.ts";
import { HELD_BY_ANOTHER, lockEndMs } from "./held-lock.ts";
import { firstKey, isArgument, NOT_A_COUNT } from "./own-key.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** LOCK key owner milliseconds [FENCING] */
export const lock: WriteCommand = {
  kind: "write",
  name: "lock",
  summary:
    "Acquires or extends a lock with a TTL. With `FENCING`, returns an increasing fencing token",
  complexity: "O(1)",
  since: "1.0.0",
  group: "ferrite",
  arity: -4,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: firstKey("RW", "access", "update"),
  arguments: [
    KEY,
    { name: "owner", type: "string" },
    { name: "milliseconds", type: "integer" },
    { name: "fencing", type: "pure-token", token: "FENCING", flags: ["optional"] },
  ],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: runLock,
};

function runLock(context: WriteContext): void {
  const { argv, reply } = context;
  const isFenced = argv.count === 5 && argv.isWord(4, "FENCING");
  if (argv.count > 4 && !isFenced) return reply.error(SYNTAX_ERROR);
  const endMs = lockEndMs(context, 3);
  if (endMs === null) return reply.error(NOT_A_COUNT);
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  if (ref !== 0 && !isArgument(context, ref, 2)) return reply.error(HELD_BY_ANOTHER);
  storeArgument(context, { key: 1, value: 2 }, endMs);
  context.changed(1, KeyEvent.String, "set");
  context.happened(1, KeyEvent.Generic, "expire");
  // What changes later has a higher number, whatever becomes of the lock: a store can refuse who comes with a lower one.
  if (isFenced) reply.integer(context.changeNumber);
  else reply.ok();
}
