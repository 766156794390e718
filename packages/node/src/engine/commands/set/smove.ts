import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ValueType } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { tellRemoval } from "../removal-events.ts";
import { seekCost } from "../costs.ts";
import { keyAt } from "../key-specs.ts";

/** SMOVE source destination member */
export const smove: WriteCommand = {
  kind: "write",
  name: "smove",
  summary: "Moves a member from one set to another",
  complexity: "O(1)",
  since: "1.0.0",
  group: "set",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "set", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  arguments: [
    { name: "source", type: "key", keySpecIndex: 0 },
    { name: "destination", type: "key", keySpecIndex: 1 },
    { name: "member", type: "string" },
  ],
  cost: seekCost,
  run: runSmove,
};

const source = new ArgumentRange();
const destination = new ArgumentRange();
const member = new ArgumentRange();

function runSmove(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { sets } = keyspace;
  const from = findOfType(context, 1, ValueType.Set);
  if (from === 0) reply.integer(0);
  if (from === 0 || from === OTHER_TYPE) return;
  const to = findOfType(context, 2, ValueType.Set);
  if (to === OTHER_TYPE) return;
  if (from === to) {
    reply.integer(sets.open(from).has(argv.buffer, argv.starts[3], argv.ends[3]) ? 1 : 0);
    return;
  }
  sets.edit(source.set(argv, 1), from, nowMs);
  if (!sets.delete(argv.buffer, argv.starts[3], argv.ends[3])) {
    reply.integer(0);
    return;
  }
  tellRemoval(context, 1, KeyEvent.Set, "srem", sets.isMissing);
  // The other set may have moved meanwhile.
  const { buffer, start, end } = destination.set(argv, 2);
  sets.edit(destination, keyspace.find(buffer, start, end, nowMs), nowMs);
  if (sets.add(member.set(argv, 3))) context.changed(2, KeyEvent.Set, "sadd");
  reply.integer(1);
}
