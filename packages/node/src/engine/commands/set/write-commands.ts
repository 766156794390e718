/** The commands that add, remove and move the members of a set. */
import { ValueType } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { parseInteger } from "../arguments/integer.ts";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { popCost, SEEK_NS, seekCost } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { FIRST_MEMBERS_MIN, firstMembers } from "../first-members.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findOfType, OTHER_TYPE } from "../lookup.ts";
import { drawRanks, randomRank } from "../random-ranks.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { editSet, openSetToPop, openSetToWrite, replyMembers } from "./open-set.ts";
import { chargeDeadlines } from "../element-expiry/element-kind.ts";

const SET = { group: "set", since: "1.0.0" } as const;

export const sadd: WriteCommand = write("sadd", SET, {
  summary: "Adds members to a set",
  complexity: "O(1) for each member",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: "key member...",
  history: [["2.4.0", "Accepts multiple members."]],
  cost: seekCost,
  run(context) {
    if (!openSetToWrite(context)) return;
    const { argv, keyspace, reply } = context;
    let added = 0;
    if (keyspace.sets.isMissing && argv.count - 2 >= FIRST_MEMBERS_MIN) {
      const most = keyspace.limits.setPackedEntriesMax;
      added = keyspace.sets.addFirst(firstMembers(context, { first: 2, step: 1 }, most));
    }
    for (let index = 2 + added; index < argv.count; index++) {
      if (keyspace.sets.add(member.set(argv, index))) added++;
    }
    if (added > 0) context.changed(1, KeyEvent.Set, "sadd");
    reply.integer(added);
  },
});

const member = new ArgumentRange();

export const srem: WriteCommand = write("srem", SET, {
  summary: "Removes members from a set",
  complexity: "O(N) where N is the number of members given",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key member...",
  history: [["2.4.0", "Accepts multiple members."]],
  cost: seekCost,
  run(context) {
    if (!openSetToWrite(context)) return;
    const { argv, keyspace, reply } = context;
    let removed = 0;
    for (let index = 2; index < argv.count; index++) {
      if (keyspace.sets.delete(argv.buffer, argv.starts[index], argv.ends[index])) removed++;
    }
    if (removed > 0)
      reportElementRemoval(context, 1, KeyEvent.Set, "srem", keyspace.sets.isMissing);
    reply.integer(removed);
  },
});

export const spop: WriteCommand = write("spop", SET, {
  summary: "Removes and returns random members of a set",
  complexity: "O(1) without `count`; otherwise O(N) for N members returned",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
  syntax: "key [count:integer]@3.2.0",
  history: [["3.2.0", "Added the `count` argument."]],
  tips: ["nondeterministic_output"],
  cost: popCost(SEEK_NS),
  run(context) {
    const { argv, reply } = context;
    if (argv.count > 2) return popSeveral(context);
    const set = openSetToPop(context, 1);
    if (set === null) return;
    const { length } = set;
    if (length === 0) return reply.nullBulk();
    popRanks(context, (pop) => pop(randomRank(context, length)));
    reportElementRemoval(context, 1, KeyEvent.Set, "spop", context.keyspace.sets.isMissing);
  },
});

/** Removes the members of the open set whose ranks `draw` names, and replies with them. */
function popRanks(
  { argv, keyspace, reply, effects }: WriteContext,
  draw: (pop: (rank: number) => void) => void,
): void {
  const members: Buffer[] = [];
  const sink = effects && {
    bulkRange(buffer: Buffer, start: number, end: number): void {
      reply.bulkRange(buffer, start, end);
      members.push(Buffer.from(buffer.subarray(start, end)));
    },
  };
  draw((rank) => keyspace.sets.deleteAt(rank, sink ?? reply));
  if (members.length > 0) effects?.add(["SREM", argv.bytes(1), ...members]);
}

function popSeveral(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  if (argv.count > 3) return reply.error(SYNTAX_ERROR);
  const wanted = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (wanted === null || wanted < 0)
    return reply.error("ERR value is out of range, must be positive");
  const set = openSetToPop(context, Number(wanted));
  if (set === null) return;
  const { length } = set;
  const count = Math.min(Number(wanted), length);
  if (count === length) {
    replyMembers(context, set);
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], context.nowMs);
    if (length === 0) return;
    context.effects?.add(["UNLINK", argv.bytes(1)]);
    reportElementRemoval(context, 1, KeyEvent.Set, "spop", true);
    return;
  }
  reply.set(count);
  let removed = 0;
  // Ranks come in ascending order, and each removal shifts the later ones down.
  popRanks(context, (pop) =>
    drawRanks(context, { count, length }, (rank) => pop(rank - removed++)),
  );
  if (count > 0) reportElementRemoval(context, 1, KeyEvent.Set, "spop", false);
}

export const smove: WriteCommand = write("smove", SET, {
  summary: "Moves a member from one set to another",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  syntax: "source:key destination:key member",
  cost: seekCost,
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const { sets, deadlines } = keyspace;
    const from = findOfType(context, 1, ValueType.Set);
    if (from === 0) reply.integer(0);
    if (from === 0 || from === OTHER_TYPE) return;
    const to = findOfType(context, 2, ValueType.Set);
    if (to === OTHER_TYPE) return;
    const { buffer, start, end } = member.set(argv, 3);
    if (from === to) return reply.integer(Number(sets.open(from, nowMs).has(buffer, start, end)));
    const isExpiring = deadlines.areIn(from);
    if (isExpiring) for (const index of [1, 2]) chargeDeadlines(context, index, 1);
    editSet(context, 1, from);
    const deadlineMs = isExpiring && sets.find(buffer, start, end) ? sets.deadlineMs : 0;
    if (!sets.delete(buffer, start, end)) return reply.integer(0);
    reportElementRemoval(context, 1, KeyEvent.Set, "srem", sets.isMissing);
    // The removal may have moved the destination's entry, so look it up again.
    editSet(context, 2, findKey(context, 2));
    if (sets.add(member)) {
      sets.setDeadline(member, deadlineMs);
      context.changed(2, KeyEvent.Set, "sadd");
    }
    reply.integer(1);
  },
});
