/** The commands that move members with their scores between sorted sets. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { LEVEL_0_5 } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import { formatScore } from "../../resp/double.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { integerAt } from "../arguments/integer.ts";
import { collectionAt, timeoutMsAt } from "../blocking-pops.ts";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, moveManyCost, READ_NS, SEEK_NS } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { secondsArgument } from "../timeout.ts";
import { SORTED_SET_QUEUE } from "../wait-queues.ts";
import { parseScores, type FindRange } from "./range/range-request.ts";

const MOVED_NS = 6 * SEEK_NS;
/** The memory of a member that is being moved, besides its bytes. */
const MOVED_BYTES = 200;
const TIMEOUT_AT = 4;

type Scored = readonly [member: Buffer, score: number];

/** Returns the members to move, in the order of the reply. `target` is 0 if the destination is missing. */
type Choice = (source: EntryRef, target: EntryRef) => readonly Scored[];

const destination = new ArgumentRange();

/** Moves members from the key at argument 1 to that at argument 2. `event` is that of the source. */
function moveMembers(context: WriteContext, event: string, choose: Choice): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { sortedSets } = keyspace;
  let source = findOfType(context, 1, ValueType.SortedSet);
  if (source === OTHER_TYPE) return;
  if (source === 0) return reply.nullArray();
  let target = findOfType(context, 2, ValueType.SortedSet);
  if (target === OTHER_TYPE) return;
  const members = choose(source, target);
  if (members.length === 0) return reply.nullArray();
  reply.array(members.length);
  for (const [member, score] of members) {
    reply.array(2);
    reply.bulk(member);
    reply.double(score);
  }
  if (source === target) return;
  for (const [member] of members) {
    sortedSets.find(source, member, 0, member.length);
    source = sortedSets.removeFound(source);
  }
  reportElementRemoval(context, 1, KeyEvent.SortedSet, event, source === 0);
  target = findKey(context, 2) || sortedSets.make(destination.set(argv, 2), nowMs);
  for (const [member, score] of members) {
    if (sortedSets.find(target, member, 0, member.length) !== score)
      target = sortedSets.put(target, score);
  }
  context.changed(2, KeyEvent.SortedSet, "zadd");
  context.effects?.add(["ZREM", argv.bytes(1), ...members.map(([member]) => member)]);
  context.effects?.add([
    "ZADD",
    argv.bytes(2),
    ...members.flatMap(([member, score]) => [formatScore(score), member]),
  ]);
}

interface Move {
  readonly event: "zpopmin" | "zpopmax" | "zremrangebyscore";
  /** Null for all members. */
  readonly range: FindRange | null;
  readonly most: number;
}

function parseMove(argv: Argv, isBlocking: boolean): Move | string {
  const isByScore = !isBlocking && argv.count >= 6 && argv.isWord(3, "BYSCORE");
  const isHighest = argv.isWord(3, "MAX");
  if (!isByScore && !isHighest && !argv.isWord(3, "MIN")) return SYNTAX_ERROR;
  const range = isByScore ? parseScores(argv, 4, 5) : null;
  if (typeof range === "string") return range;
  const event = isByScore ? "zremrangebyscore" : isHighest ? "zpopmax" : "zpopmin";
  const countAt = isByScore ? 6 : 4 + Number(isBlocking);
  if (argv.count === countAt) return { event, range, most: isByScore ? Infinity : 1 };
  if (argv.count !== countAt + 2 || !argv.isWord(countAt, "COUNT")) return SYNTAX_ERROR;
  const most = integerAt(argv, countAt + 1);
  return most > 0 ? { event, range, most } : "ERR count should be greater than 0";
}

/** @throws OverBudget before any change */
function moveByRank(context: WriteContext, { event, range, most }: Move): void {
  const { keyspace, budget } = context;
  moveMembers(context, event, (source) => {
    const length = keyspace.sortedSets.length(source);
    const { from, to } = range?.(keyspace, source, false) ?? { from: 0, to: length };
    const count = Math.min(to - from, most);
    if (count <= 0) return [];
    if (most === Infinity) budget?.require(count * MOVED_NS, 0);
    const isReverse = event === "zpopmax";
    const walk = keyspace.sortedSets.walk(source, isReverse ? to - 1 : from, count, isReverse);
    const members: Scored[] = [];
    while (walk.next()) {
      const bytes = walk.end - walk.start;
      budget?.require(4 * bytes * READ_NS, MOVED_BYTES + 4 * bytes);
      members.push([Buffer.from(walk.buffer.subarray(walk.start, walk.end)), walk.score]);
    }
    return members;
  });
}

const FACTS = {
  group: "sorted-set",
  since: "8.12.0",
  needsLevel: LEVEL_0_5,
  complexity: "O(log(N)*M) for M members moved between sorted sets of N",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "RW", "access", "delete"), keyAt(2, "RW", "insert")],
  cost: moveManyCost(MOVED_NS),
} satisfies SharedFacts;

export const zmove: WriteCommand = write("zmove", FACTS, {
  summary: "Moves the lowest or highest members, or a range of scores, to another sorted set",
  syntax:
    "source:key destination:key <which: MIN | MAX | BYSCORE <range: min:double max:double>> [COUNT count:integer]",
  run(context) {
    const move = parseMove(context.argv, false);
    if (typeof move === "string") context.reply.error(move);
    else moveByRank(context, move);
  },
});

export const bzmove: WriteCommand = write("bzmove", FACTS, {
  summary: "Moves the lowest or highest members to another sorted set, blocking until there is one",
  flags: ["denyoom", "blocking"],
  syntax: "source:key destination:key <which: MIN | MAX> timeout:double [COUNT count:integer]",
  run(context) {
    const { argv, line, reply } = context;
    const move = parseMove(argv, true);
    if (typeof move === "string") return reply.error(move);
    const timeout = secondsArgument(argv, TIMEOUT_AT, context.featureLevel);
    if (typeof timeout === "string") return reply.error(timeout);
    const source = findOfType(context, 1, ValueType.SortedSet);
    if (source === OTHER_TYPE) return undefined;
    if (line === undefined || (source !== 0 && !line.isTaken(1, SORTED_SET_QUEUE)))
      return moveByRank(context, move);
    return line.join({ first: 1, count: 1, queue: SORTED_SET_QUEUE });
  },
  waits: {
    timeoutMsOf: (argv) => timeoutMsAt(argv, TIMEOUT_AT),
    stock(context, index) {
      const ref = collectionAt(context, index, ValueType.SortedSet);
      return ref === 0 ? 0 : context.keyspace.sortedSets.length(ref);
    },
    // The request was validated when the client blocked.
    serve: (context) => moveByRank(context, parseMove(context.argv, true) as Move),
  },
});

export const zmovemember: WriteCommand = write("zmovemember", FACTS, {
  summary: "Moves the given members to another sorted set",
  syntax:
    "source:key destination:key [condition: NX | XX] MEMBERS <members: nummembers:integer member...>",
  cost: costPerArgument(MOVED_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const condition = ["NX", "XX"].find((word) => argv.isWord(3, word));
    const first = condition === undefined ? 5 : 6;
    if (!argv.isWord(first - 2, "MEMBERS")) return reply.error(SYNTAX_ERROR);
    const count = integerAt(argv, first - 1);
    if (!(count > 0)) return reply.error("ERR nummembers should be greater than 0");
    if (count !== argv.count - first) return reply.error("ERR wrong number of arguments");
    return moveMembers(context, "zrem", (source, target) => {
      const members = keyspace.sets.memberList(count);
      const chosen: Scored[] = [];
      for (let index = first; index < argv.count; index++) {
        const member = argv.bytes(index);
        const scoreIn = (ref: EntryRef): number =>
          ref === 0 ? NaN : keyspace.sortedSets.find(ref, member, 0, member.length);
        const score = scoreIn(source);
        const isAllowed =
          condition === undefined || Number.isNaN(scoreIn(target)) === (condition === "NX");
        if (Number.isNaN(score) || !isAllowed) continue;
        if (members.add({ buffer: member, start: 0, end: member.length }))
          chosen.push([member, score]);
      }
      return chosen;
    });
  },
});
