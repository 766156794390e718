import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { spanEnd, spanStart } from "./bit-span.ts";
import { findBit } from "./first-bit.ts";
import { bitScanCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** BITPOS key bit [start [end [BYTE | BIT]]] */
export const bitpos: ReadCommand = {
  kind: "read",
  name: "bitpos",
  summary: "Finds the first bit that is 0 or 1",
  complexity: "O(N) where N is the number of bytes scanned",
  since: "2.8.7",
  group: "bitmap",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "bitmap", "slow"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    { name: "bit", type: "integer" },
    {
      name: "index",
      type: "block",
      flags: ["optional"],
      arguments: [
        { name: "start", type: "integer" },
        {
          name: "end_index",
          type: "block",
          flags: ["optional"],
          arguments: [
            { name: "end", type: "integer" },
            {
              name: "index_unit",
              type: "oneof",
              since: "7.0.0",
              flags: ["optional"],
              arguments: [
                { name: "byte", type: "pure-token", token: "BYTE" },
                { name: "bit", type: "pure-token", token: "BIT" },
              ],
            },
          ],
        },
      ],
    },
  ],
  history: [["7.0.0", "Added the `BIT` and `BYTE` range units."]],
  cost: bitScanCost(3),
  run: runBitpos,
};

function runBitpos(context: KeyContext): void {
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
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  // What is not there is as good as zeros without end.
  if (ref === 0) reply.integer(bit === 1 ? -1 : 0);
  else searchString(context, ref, bit);
}

function searchString(context: KeyContext, ref: number, bit: 0 | 1): void {
  const { argv, keyspace, reply } = context;
  const { count } = argv;
  const first = count > 3 ? parseInteger(argv.buffer, argv.starts[3], argv.ends[3]) : 0;
  const inBits = count === 6 && argv.isWord(5, "BIT");
  const isWrong = count > 6 || (count === 6 && !inBits && !argv.isWord(5, "BYTE"));
  if (isWrong && (first !== null || count > 6)) {
    reply.error(SYNTAX_ERROR);
    return;
  }
  const last = count > 4 ? parseInteger(argv.buffer, argv.starts[4], argv.ends[4]) : -1;
  if (first === null || last === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  const bytes = keyspace.valueLength(ref);
  const unitBits = inBits ? 1 : 8;
  const from = spanStart(first, (bytes * 8) / unitBits) * unitBits;
  const to = (spanEnd(last, (bytes * 8) / unitBits) + 1) * unitBits - 1;
  if (from > to) {
    reply.integer(-1);
    return;
  }
  const found = findBit(keyspace.valueBuffer(ref), keyspace.valueStart(ref), bit, from, to);
  // Zeros follow a string whose end was not named.
  reply.integer(found === -1 && bit === 0 && count <= 4 ? bytes * 8 : found);
}
