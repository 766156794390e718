/** BITCOUNT and BITPOS, which scan a range of a string. */
import { read } from "../builders.ts";
import type { Argv } from "../../resp/argv.ts";
import type { ReadCommand, KeyContext } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { spanEnd, spanStart, type Span } from "./bit-offset.ts";
import { countOnes, onesOf } from "./ones.ts";
import { bitScanCost } from "./costs.ts";
import { findBit } from "./first-bit.ts";

const UNIT = "[unit: BYTE | BIT]@7.0.0";

export const bitcount: ReadCommand = read("bitcount", "bitmap", {
  summary: "Returns the number of bits that are 1 in a string or in a part of it",
  complexity: "O(N) where N is the number of bytes scanned",
  since: "2.6.0",
  syntax: `key [range: start:integer end:integer ${UNIT}]`,
  history: [["7.0.0", "Added the `BIT` and `BYTE` range units."]],
  cost: bitScanCost(2),
  run(context) {
    const { keyspace, olderRedis, reply } = context;
    const span = readCountedSpan(context);
    if (typeof span === "string" && !olderRedis?.hasOlderParsers) return reply.error(span);
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    if (ref === 0) return reply.integer(0);
    if (typeof span === "string") return reply.error(span);
    const { first, last, inBits } = span;
    const total = keyspace.valueLength(ref) * (inBits ? 8 : 1);
    const from = spanStart(first, total);
    const to = spanEnd(last, total);
    const buffer = keyspace.valueBuffer(ref);
    const start = keyspace.valueStart(ref);
    if (from > to || (first < 0 && last < 0 && first > last)) reply.integer(0);
    else if (inBits) reply.integer(countBits(buffer, start, from, to));
    else reply.integer(countOnes(buffer, start + from, start + to + 1));
  },
});

/** Returns the range, or an error text. */
function readCountedSpan({ argv, olderRedis }: KeyContext): Span | string {
  if (argv.count === 2) return { first: 0, last: -1, inBits: false };
  if (argv.count === 3 || argv.count > 5) return SYNTAX_ERROR;
  const first = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  const last = parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (first === null || last === null) return NOT_AN_INTEGER;
  const inBits = argv.count === 5 && argv.isWord(4, "BIT");
  const isUnknownUnit = argv.count === 5 && !inBits && !argv.isWord(4, "BYTE");
  if (isUnknownUnit && !(olderRedis?.hasOlderParsers && last < first && first < 0))
    return SYNTAX_ERROR;
  return { first, last, inBits };
}

/** Counts the set bits from `from` to `to`, inclusive: whole bytes, minus the bits outside the range at both ends. */
function countBits(buffer: Uint8Array, start: number, from: number, to: number): number {
  const firstByte = start + Math.floor(from / 8);
  const lastByte = start + Math.floor(to / 8);
  const before = buffer[firstByte] >>> (8 - (from % 8));
  const behind = buffer[lastByte] & (0xff >>> ((to % 8) + 1));
  return countOnes(buffer, firstByte, lastByte + 1) - onesOf(before) - onesOf(behind);
}

export const bitpos: ReadCommand = read("bitpos", "bitmap", {
  summary: "Finds the first bit that is 0 or 1",
  complexity: "O(N) where N is the number of bytes scanned",
  since: "2.8.7",
  syntax: `key bit:integer [range: start:integer [end-unit-block: end:integer ${UNIT}]]`,
  history: [["7.0.0", "Added the `BIT` and `BYTE` range units."]],
  cost: bitScanCost(3),
  run(context) {
    const { argv, reply } = context;
    const bit = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
    if (bit === null) return reply.error(NOT_AN_INTEGER);
    if (bit !== 0 && bit !== 1) return reply.error("ERR The bit argument must be 1 or 0.");
    const span = readSearchedSpan(argv);
    if (typeof span === "string" && !context.olderRedis?.hasOlderParsers) return reply.error(span);
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    // A missing key counts as an endless string of zeros.
    if (ref === 0) reply.integer(bit === 1 ? -1 : 0);
    else if (typeof span === "string") reply.error(span);
    else searchString(context, ref, bit, span);
  },
});

/** Returns the range, or an error text. */
function readSearchedSpan(argv: Argv): Span | string {
  const { count } = argv;
  const first = count > 3 ? parseInteger(argv.buffer, argv.starts[3], argv.ends[3]) : 0;
  const inBits = count === 6 && argv.isWord(5, "BIT");
  const isWrong = count > 6 || (count === 6 && !inBits && !argv.isWord(5, "BYTE"));
  if (isWrong && (first !== null || count > 6)) return SYNTAX_ERROR;
  const last = count > 4 ? parseInteger(argv.buffer, argv.starts[4], argv.ends[4]) : -1;
  return first === null || last === null ? NOT_AN_INTEGER : { first, last, inBits };
}

function searchString(
  context: KeyContext,
  ref: number,
  bit: 0 | 1,
  { first, last, inBits }: Span,
): void {
  const { argv, keyspace, reply } = context;
  const bytes = keyspace.valueLength(ref);
  const unitBits = inBits ? 1 : 8;
  const from = spanStart(first, (bytes * 8) / unitBits) * unitBits;
  const to = (spanEnd(last, (bytes * 8) / unitBits) + 1) * unitBits - 1;
  if (from > to) return reply.integer(-1);
  const found = findBit(keyspace.valueBuffer(ref), keyspace.valueStart(ref), bit, from, to);
  // Without an explicit end, the string counts as padded with zeros.
  reply.integer(found === -1 && bit === 0 && argv.count <= 4 ? bytes * 8 : found);
}
