import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { drawRanks, randomRank } from "../random-ranks.ts";
import { tellRemoval } from "../removal-events.ts";
import { openSetToWrite, replyMembers } from "./open-set.ts";
import { popCost, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SPOP key [count] */
export const spop: WriteCommand = {
  kind: "write",
  name: "spop",
  summary: "Removes and returns random members of a set",
  complexity: "O(1) without `count`; otherwise O(N) for N members returned",
  since: "1.0.0",
  group: "set",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "set", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  arguments: [KEY, { name: "count", type: "integer", since: "3.2.0", flags: ["optional"] }],
  history: [["3.2.0", "Added the `count` argument."]],
  tips: ["nondeterministic_output"],
  cost: popCost(SEEK_NS),
  run: runSpop,
};

function runSpop(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count > 2) {
    popSeveral(context);
    return;
  }
  const set = openSetToWrite(context, 1);
  if (set === null) return;
  const { length } = set;
  if (length === 0) {
    reply.nullBulk();
    return;
  }
  context.keyspace.sets.deleteAt(randomRank(context, length), reply);
  tellRemoval(context, 1, KeyEvent.Set, "spop", context.keyspace.sets.isMissing);
}

function popSeveral(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  if (argv.count > 3) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const wanted = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (wanted === null || wanted < 0) {
    reply.error("ERR value is out of range, must be positive");
    return;
  }
  const set = openSetToWrite(context, 1);
  if (set === null) return;
  const { length } = set;
  const count = Math.min(Number(wanted), length);
  if (count === length) {
    replyMembers(context, set);
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], context.nowMs);
    if (length > 0) tellRemoval(context, 1, KeyEvent.Set, "spop", true);
    return;
  }
  reply.set(count);
  let removed = 0;
  drawRanks(context, { count, length }, (rank) => {
    // Those before it that are gone already do not count.
    keyspace.sets.deleteAt(rank - removed, reply);
    removed++;
  });
  if (count > 0) tellRemoval(context, 1, KeyEvent.Set, "spop", false);
}
