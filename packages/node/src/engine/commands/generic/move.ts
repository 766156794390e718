import { DATABASES_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { usableDatabase, withDatabase, databaseBit } from "../arguments/database.ts";
import { addCopyEffort } from "../effort.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { moveCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** MOVE key database */
export const move: WriteCommand = {
  kind: "write",
  name: "move",
  summary: "Moves a key to another database",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 3,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  databasesOf: (argv, selected) => selected | databaseBit(argv, 2),
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "db", type: "integer" }],
  needsLevel: DATABASES_LEVEL,
  wasNotForScripts: true,
  cost: moveCost,
  run: runMove,
};

function runMove(context: WriteContext): void {
  const { argv, keyspace, featureLevel, nowMs, reply } = context;
  const from = keyspace.database;
  const to = usableDatabase(argv, 2, featureLevel);
  if (typeof to === "string") return reply.error(to);
  if (to === from) return reply.error("ERR source and destination objects are the same");
  const ref = findKey(context, 1);
  const isMoved = withDatabase(keyspace, to, () => {
    if (ref === 0 || findKey(context, 1) !== 0) return false;
    const key = { buffer: argv.buffer, start: argv.starts[1], end: argv.ends[1] };
    addCopyEffort(keyspace.valueLength(ref));
    keyspace.moveTo(ref, key, nowMs);
    withDatabase(keyspace, from, () => context.changed(1, KeyEvent.Generic, "move_from"));
    context.changed(1, KeyEvent.Generic, "move_to");
    return true;
  });
  return reply.integer(isMoved ? 1 : 0);
}
