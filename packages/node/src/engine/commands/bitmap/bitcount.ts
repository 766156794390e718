import { arg, block, KEY, keyAt, oneOf, optional, read, word } from "../builders.ts";
import type { Argv } from "../../resp/argv.ts";
import type { ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { spanEnd, spanStart, type Span } from "./bit-offset.ts";
import { countOnes, onesOf } from "./ones.ts";
import { bitScanCost } from "./costs.ts";

/** BITCOUNT key [start end [BYTE | BIT]] */
export const bitcount: ReadCommand = read("bitcount", "bitmap", {
  summary: "Returns the number of bits that are 1 in a string or in a part of it",
  complexity: "O(N) where N is the number of bytes scanned",
  since: "2.6.0",
  arity: -2,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    optional(
      block("range", arg("start", "integer"), arg("end", "integer"), {
        ...optional(oneOf("unit", word("BYTE"), word("BIT"))),
        since: "7.0.0",
      }),
    ),
  ],
  history: [["7.0.0", "Added the `BIT` and `BYTE` range units."]],
  cost: bitScanCost(2),
  run(context) {
    const { argv, keyspace, olderRedis, reply } = context;
    const span = readSpan(argv);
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
function readSpan(argv: Argv): Span | string {
  if (argv.count === 2) return { first: 0, last: -1, inBits: false };
  if (argv.count === 3 || argv.count > 5) return SYNTAX_ERROR;
  const first = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  const last = parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (first === null || last === null) return NOT_AN_INTEGER;
  const inBits = argv.count === 5 && argv.isWord(4, "BIT");
  if (argv.count === 5 && !inBits && !argv.isWord(4, "BYTE")) return SYNTAX_ERROR;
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
