/** The commands that describe, sample and list a vector set. */
import { read, type SharedFacts } from "../builders.ts";
import type { ReadCommand, KeyContext } from "../command.ts";
import { openSetToRead, quantizationName } from "./found-set.ts";
import type { Argv } from "../../resp/argv.ts";
import { parseInteger } from "../arguments/integer.ts";
import { drawRanks, randomRank, REPEATED_DRAWS_MAX } from "../random-ranks.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { basicCost, drawCost } from "../costs.ts";
import type { ByteRange } from "@ferrite/storage";

const DESCRIPTION = {
  group: "vector-set",
  since: "8.0.0",
  flags: ["fast"],
  syntax: "key",
} satisfies SharedFacts;

export const vcard: ReadCommand = read("vcard", DESCRIPTION, {
  summary: "Returns the number of elements of a vector set",
  cost: basicCost,
  run(context) {
    const found = openSetToRead(context);
    if (found === "refused") return;
    context.reply.integer(found === "open" ? context.keyspace.vectorSets.count : 0);
  },
});

export const vdim: ReadCommand = read("vdim", DESCRIPTION, {
  summary: "Returns the dimension of the vectors in a vector set",
  cost: basicCost,
  run(context) {
    const found = openSetToRead(context);
    if (found === "absent") context.reply.error("ERR key does not exist");
    if (found === "open") context.reply.integer(context.keyspace.vectorSets.dimensions);
  },
});

export const vinfo: ReadCommand = read("vinfo", DESCRIPTION, {
  summary: "Returns information about a vector set",
  differs: "`max-level` is 0: the value itself has no graph",
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const found = openSetToRead(context);
    if (found === "absent") reply.nullArray();
    if (found !== "open") return;
    const set = keyspace.vectorSets;
    const numbers: readonly (readonly [string, number])[] = [
      ["hnsw-m", set.links],
      ["vector-dim", set.dimensions],
      ["projection-input-dim", set.inputDimensions],
      ["size", set.count],
      ["max-level", 0],
      ["attributes-count", set.attributes],
      ["vset-uid", set.uid],
      ["hnsw-max-node-uid", set.newestId],
    ];
    reply.map(numbers.length + 1);
    reply.simple("quant-type");
    reply.simple(quantizationName(set.quantization));
    for (const [name, value] of numbers) {
      reply.simple(name);
      reply.integer(value);
    }
  },
});

export const vrandmember: ReadCommand = read("vrandmember", "vector-set", {
  summary: "Returns random elements of a vector set",
  differs: "a count below -1,048,576 is rejected to limit the size of the reply",
  complexity: "O(log(N)) for each element returned",
  since: "8.0.0",
  syntax: "key [count:integer]",
  tips: ["nondeterministic_output"],
  cost: drawCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { vectorSets } = keyspace;
    if (argv.count > 2) return replySeveral(context);
    const found = openSetToRead(context);
    if (found === "absent") reply.nullBulk();
    if (found !== "open") return;
    vectorSets.seek(randomRank(context, vectorSets.count));
    reply.bulkRange(vectorSets.buffer, vectorSets.nameStart, vectorSets.nameEnd);
  },
});

/** Returns an error text for invalid arguments. */
function readCount(argv: Argv): number | string {
  if (argv.count > 3) return wrongArityText(vrandmember);
  const count = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (count === null) return "ERR COUNT value is not an integer";
  return count < -REPEATED_DRAWS_MAX ? "ERR value is out of range" : Number(count);
}

/** A positive count returns distinct elements. A negative one returns `-count` elements, with repetitions. */
function replySeveral(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const { vectorSets } = keyspace;
  const count = readCount(argv);
  if (typeof count === "string") return reply.error(count);
  const found = count === 0 ? "absent" : openSetToRead(context);
  if (found === "absent") reply.array(0);
  if (found !== "open") return;
  const length = vectorSets.count;
  reply.array(count < 0 ? -count : Math.min(count, length));
  drawRanks(context, { count, length }, (rank) => {
    vectorSets.seek(rank);
    reply.bulkRange(vectorSets.buffer, vectorSets.nameStart, vectorSets.nameEnd);
  });
}

export const vrange: ReadCommand = read("vrange", "vector-set", {
  summary: "Returns elements of a vector set in lexicographical order",
  complexity: "O(log(N) + M): N elements, of which M are returned",
  since: "8.4.0",
  syntax: "key start end [count:integer]",
  cost: basicCost,
  run(context) {
    const { argv, reply } = context;
    const range = readRange(argv);
    if (typeof range === "string") return reply.error(range);
    const found = openSetToRead(context);
    if (found === "absent") reply.array(0);
    if (found !== "open") return;
    const names = namesIn(context, range);
    reply.array(names.length);
    for (const name of names) reply.bulk(name);
  },
});

/** "least" and "greatest" are `-` and `+`, and have no bytes. */
interface Bound extends ByteRange {
  readonly buffer: Buffer;
  readonly kind: "least" | "greatest" | "with" | "without";
}

const NAME_NS = 500;
const NAME_BYTES = 128;

interface NameRange {
  readonly start: Bound;
  readonly end: Bound;
  readonly count: number;
}

/** Returns an error text for invalid arguments. */
function readRange(argv: Argv): NameRange | string {
  if (argv.count > 5) return wrongArityText(vrange);
  const count = argv.count < 5 ? -1 : parseInteger(argv.buffer, argv.starts[4], argv.ends[4]);
  if (count === null) return "ERR invalid COUNT value";
  const start = readBound(argv, 2);
  if (start === null) return "ERR invalid start range format";
  const end = readBound(argv, 3);
  if (end === null) return "ERR invalid end range format";
  if (start.kind === "greatest" || end.kind === "least") {
    return "ERR '-' can only be used as first argument, '+' only as second";
  }
  return { start, end, count: count < 0 ? Infinity : Number(count) };
}

function readBound(argv: Argv, index: number): Bound | null {
  const { buffer } = argv;
  const end = argv.ends[index];
  const text = argv.latin1(index);
  if (text === "-" || text === "+") {
    return { buffer, start: end, end, kind: text === "-" ? "least" : "greatest" };
  }
  if (text.length < 2 || (text[0] !== "[" && text[0] !== "(")) return null;
  const start = argv.starts[index] + 1;
  return { buffer, start, end, kind: text[0] === "[" ? "with" : "without" };
}

function namesIn(
  { keyspace, budget }: KeyContext,
  { start, end, count }: NameRange,
): readonly Buffer[] {
  const names: Buffer[] = [];
  keyspace.vectorSets.visitNames(start, (buffer, nameStart, nameEnd) => {
    if (names.length >= count) return false;
    if (end.kind !== "greatest") {
      const order = buffer.compare(end.buffer, end.start, end.end, nameStart, nameEnd);
      if (order > 0 || (order === 0 && end.kind === "without")) return false;
    }
    const isStart =
      start.kind === "without" &&
      buffer.compare(start.buffer, start.start, start.end, nameStart, nameEnd) === 0;
    // The tree cannot count the names of a range in advance.
    budget?.require(NAME_NS, NAME_BYTES);
    if (!isStart) names.push(buffer.subarray(nameStart, nameEnd));
    return true;
  });
  return names;
}
