import type { ByteRange } from "@ferrite/storage";
import { keyAt, keyRange, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { combineBits, type BitOperation } from "./combined-bits.ts";
import { bitopCost } from "./costs.ts";
import { hasRedis8Options } from "../../replay/level-rules.ts";

const OPERATIONS = ["and", "or", "xor", "not"] as const;
const ALL_OPERATIONS = [...OPERATIONS, "diff", "diff1", "andor", "one"] as const;
/** These combine the first source with the union of the others. */
const AGAINST_OTHERS: ReadonlySet<BitOperation> = new Set(["diff", "diff1", "andor"]);
const NO_BYTES: ByteRange = { buffer: Buffer.alloc(0), start: 0, end: 0 };

export const bitop: WriteCommand = write("bitop", "bitmap", {
  summary: "Combines strings bit by bit with AND, OR, XOR or NOT and stores the result",
  complexity: "O(N) where N is the number of bytes in the longest string",
  since: "2.6.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(2, "OW", "update"), keyRange(3, -1, "RO", "access")],
  syntax: "<operation: AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey:key key...",
  grows: "byCopies",
  cost: bitopCost,
  run: runBitop,
});

function runBitop(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const operation = readOperation(context);
  if (operation === null) return reply.error(SYNTAX_ERROR);
  if (operation === "not" && argv.count !== 4)
    return reply.error("ERR BITOP NOT must be called with a single source key.");
  if (AGAINST_OTHERS.has(operation) && argv.count === 4)
    return reply.error(
      `ERR BITOP ${operation.toUpperCase()} must be called with at least two source keys.`,
    );
  const sources: number[] = [];
  let length = 0;
  for (let index = 3; index < argv.count; index++) {
    const ref = findStringToRead(context, index);
    if (ref === NOT_A_STRING) return;
    sources.push(ref);
    if (ref !== 0) length = Math.max(length, keyspace.valueLength(ref));
  }
  const key = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
  if (length === 0) {
    if (keyspace.remove(key.buffer, key.start, key.end, nowMs)) {
      context.changed(2, KeyEvent.Generic, "del");
    }
  } else {
    const ranges = sources.map((ref) => (ref === 0 ? NO_BYTES : rangeOf(context, ref)));
    combineBits(ranges, operation, length, () => {
      const unwritten = { ...NO_BYTES, end: length };
      return rangeOf(context, keyspace.setString(key, unwritten, { expireAtMs: 0, nowMs }));
    });
    context.changed(2, KeyEvent.String, "set");
  }
  reply.integer(length);
}

function readOperation({ argv, featureLevel }: WriteContext): BitOperation | null {
  const known: readonly BitOperation[] = hasRedis8Options(featureLevel)
    ? ALL_OPERATIONS
    : OPERATIONS;
  return known.find((name) => argv.isWord(1, name.toUpperCase())) ?? null;
}

function rangeOf({ keyspace }: WriteContext, ref: number): ByteRange {
  const start = keyspace.valueStart(ref);
  return { buffer: keyspace.valueBuffer(ref), start, end: start + keyspace.valueLength(ref) };
}
