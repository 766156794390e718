/** The commands that read one set. */
import { ValueType } from "@ferrite/storage";
import { scanCollection, COLLECTION_SCAN } from "../collection-scan.ts";
import { keyAt, read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { basicCost, costPerElement, drawCost, seekCost, WALK_NS } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { drawRanks, randomRank, readRandomCount } from "../random-ranks.ts";
import { openSetToRead, replyMembers } from "./open-set.ts";

export const scard: ReadCommand = read("scard", "set", {
  summary: "Returns the number of members of a set",
  since: "1.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const set = openSetToRead(context, 1);
    if (set !== null) context.reply.integer(set.length);
  },
});

export const sismember: ReadCommand = read("sismember", "set", {
  summary: "Checks whether a set has a member",
  since: "1.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key member",
  cost: seekCost,
  run(context) {
    const { argv, reply } = context;
    const set = openSetToRead(context, 1);
    if (set !== null) reply.integer(set.has(argv.buffer, argv.starts[2], argv.ends[2]) ? 1 : 0);
  },
});

export const smismember: ReadCommand = read("smismember", "set", {
  summary: "Checks whether each of several members belongs to a set",
  complexity: "O(N) where N is the number of members given",
  since: "6.2.0",
  flags: ["fast"],
  syntax: "key member...",
  cost: seekCost,
  run(context) {
    const { argv, reply } = context;
    const set = openSetToRead(context, 1);
    if (set === null) return;
    reply.array(argv.count - 2);
    for (let index = 2; index < argv.count; index++) {
      reply.integer(set.has(argv.buffer, argv.starts[index], argv.ends[index]) ? 1 : 0);
    }
  },
});

export const smembers: ReadCommand = read("smembers", "set", {
  summary: "Lists the members of a set",
  complexity: "O(N) where N is the number of members of the set",
  since: "1.0.0",
  syntax: "key",
  tips: ["nondeterministic_output_order"],
  cost: costPerElement(WALK_NS),
  run(context) {
    const set = openSetToRead(context, 1);
    if (set !== null) replyMembers(context, set);
  },
});

export const sscan: ReadCommand = read("sscan", "set", {
  summary: "Iterates over the members of a set with a cursor",
  ...COLLECTION_SCAN,
  complexity: "O(1) per call, O(N) for the whole set",
  run(context) {
    scanCollection(context, ValueType.Set, (ref, { cursor, count }, add) => {
      const set = context.keyspace.sets.open(ref, context.nowMs);
      return set.scan(cursor, count, () => add(set.buffer, set.start, set.end));
    });
  },
});

export const srandmember: ReadCommand = read("srandmember", "set", {
  summary: "Returns random members of a set",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(1) without `count`; otherwise O(N) for N members returned",
  since: "1.0.0",
  syntax: "key [count:integer]@2.6.0",
  history: [["2.6.0", "Added the `count` argument."]],
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run(context) {
    const { argv, reply } = context;
    if (argv.count > 2) return replyRandomMembers(context);
    const set = openSetToRead(context, 1);
    if (set === null) return;
    if (set.length === 0) reply.nullBulk();
    else {
      set.seek(randomRank(context, set.length));
      reply.bulkRange(set.buffer, set.start, set.end);
    }
  },
});

/** A positive count returns distinct members. A negative one returns `-count` members, with repetitions. */
function replyRandomMembers(context: KeyContext): void {
  const { argv, reply } = context;
  if (argv.count > 3) return reply.error(SYNTAX_ERROR);
  const wanted = readRandomCount(context, 2);
  const set = wanted === null ? null : openSetToRead(context, 1);
  if (set === null) return;
  const count = Number(wanted);
  const { length } = set;
  reply.array(length === 0 ? 0 : count < 0 ? -count : Math.min(count, length));
  drawRanks(context, { count, length }, (rank) => {
    set.seek(rank);
    reply.bulkRange(set.buffer, set.start, set.end);
  });
}
