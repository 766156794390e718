import type { ByteRange } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { arg, KEY, optional, read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { parseInteger } from "../arguments/integer.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { openSetToRead } from "./found-set.ts";
import { basicCost } from "../costs.ts";

/** VRANGE key start end [count] */
export const vrange: ReadCommand = read("vrange", "vector-set", {
  summary: "Returns elements of a vector set in lexicographical order",
  complexity: "O(log(N) + M): N elements, of which M are returned",
  since: "8.4.0",
  arity: -4,
  flags: ["readonly"],
  keySpecs: READ_KEY,
  arguments: [KEY, arg("start", "string"), arg("end", "string"), optional(arg("count", "integer"))],
  cost: basicCost,
  run(context) {
    const { argv, reply } = context;
    const range = readRange(argv);
    if (typeof range === "string") {
      reply.error(range);
      return;
    }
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
