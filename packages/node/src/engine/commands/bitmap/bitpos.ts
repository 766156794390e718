import { arg, block, KEY, keyAt, oneOf, optional, read, word } from "../builders.ts";
import type { Argv } from "../../resp/argv.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { spanEnd, spanStart, type Span } from "./bit-offset.ts";
import { findBit } from "./first-bit.ts";
import { bitScanCost } from "./costs.ts";

/** BITPOS key bit [start [end [BYTE | BIT]]] */
export const bitpos: ReadCommand = read("bitpos", "bitmap", {
  summary: "Finds the first bit that is 0 or 1",
  complexity: "O(N) where N is the number of bytes scanned",
  since: "2.8.7",
  arity: -3,
  flags: ["readonly"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    arg("bit", "integer"),
    optional(
      block(
        "range",
        arg("start", "integer"),
        optional(
          block("end-unit-block", arg("end", "integer"), {
            ...optional(oneOf("unit", word("BYTE"), word("BIT"))),
            since: "7.0.0",
          }),
        ),
      ),
    ),
  ],
  history: [["7.0.0", "Added the `BIT` and `BYTE` range units."]],
  cost: bitScanCost(3),
  run(context) {
    const { argv, reply } = context;
    const bit = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
    if (bit === null) {
      reply.error(NOT_AN_INTEGER);
      return;
    }
    if (bit !== 0 && bit !== 1) {
      reply.error("ERR The bit argument must be 1 or 0.");
      return;
    }
    const span = readSpan(argv);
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
function readSpan(argv: Argv): Span | string {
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
  if (from > to) {
    reply.integer(-1);
    return;
  }
  const found = findBit(keyspace.valueBuffer(ref), keyspace.valueStart(ref), bit, from, to);
  // Without an explicit end, the string counts as padded with zeros.
  reply.integer(found === -1 && bit === 0 && argv.count <= 4 ? bytes * 8 : found);
}
