import { arg, block, KEY, keyAt, oneOf, optional, read, word } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { spanEnd, spanStart } from "./bit-offset.ts";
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
      block("index", arg("start", "integer"), arg("end", "integer"), {
        ...optional(oneOf("index_unit", word("BYTE"), word("BIT"))),
        since: "7.0.0",
      }),
    ),
  ],
  history: [["7.0.0", "Added the `BIT` and `BYTE` range units."]],
  cost: bitScanCost(2),
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    if (ref === 0) {
      reply.integer(0);
      return;
    }
    if (argv.count === 2) {
      const start = keyspace.valueStart(ref);
      reply.integer(countOnes(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref)));
    } else if (argv.count === 4 || argv.count === 5) countInSpan(context, ref);
    else reply.error(SYNTAX_ERROR);
  },
});

function countInSpan(context: KeyContext, ref: number): void {
  const { argv, keyspace, reply } = context;
  const first = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  const last = first === null ? null : parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (first === null || last === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  // Redis checks this before the unit, so an invalid unit is not reported here.
  if (first < 0 && last < 0 && first > last) {
    reply.integer(0);
    return;
  }
  const inBits = argv.count === 5 && argv.isWord(4, "BIT");
  if (argv.count === 5 && !inBits && !argv.isWord(4, "BYTE")) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const total = keyspace.valueLength(ref) * (inBits ? 8 : 1);
  const from = spanStart(first, total);
  const to = spanEnd(last, total);
  const buffer = keyspace.valueBuffer(ref);
  const start = keyspace.valueStart(ref);
  if (from > to) reply.integer(0);
  else if (inBits) reply.integer(countBits(buffer, start, from, to));
  else reply.integer(countOnes(buffer, start + from, start + to + 1));
}

/** Counts the set bits from `from` to `to`, inclusive: whole bytes, minus the bits outside the range at both ends. */
function countBits(buffer: Uint8Array, start: number, from: number, to: number): number {
  const firstByte = start + Math.floor(from / 8);
  const lastByte = start + Math.floor(to / 8);
  const before = buffer[firstByte] >>> (8 - (from % 8));
  const behind = buffer[lastByte] & (0xff >>> ((to % 8) + 1));
  return countOnes(buffer, firstByte, lastByte + 1) - onesOf(before) - onesOf(behind);
}
