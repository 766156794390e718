/** The commands on the length and the parts of a string. */
import { parseInteger, parseSmallInteger, integerAt } from "../arguments/integer.ts";
import { keyAt, read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand, KeyContext } from "../command.ts";
import { NOT_AN_INTEGER, STRING_TOO_LONG } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { appendCost, growthCost } from "./costs.ts";
import {
  findString,
  findStringToRead,
  NOT_A_STRING,
  openRange,
  storeArgument,
  STRING_BYTES_MAX,
  FIXED_STRING_LIMIT,
} from "./value.ts";

export const strlen: ReadCommand = read("strlen", "string", {
  summary: "Returns the length of a string in bytes",
  since: "2.2.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const ref = findStringToRead(context, 1);
    if (ref === NOT_A_STRING) return;
    context.reply.integer(ref === 0 ? 0 : context.keyspace.valueLength(ref));
  },
});

export const getrange: ReadCommand = read("getrange", "string", {
  summary: "Returns a part of a string",
  complexity: "O(N) where N is the number of bytes returned",
  since: "2.4.0",
  syntax: "key start:integer end:integer",
  cost: basicCost,
  run: getRange,
});

/** SUBSTR key start end: the name GETRANGE had before Redis 2.0 */
export const substr: ReadCommand = read("substr", "string", {
  summary: "Returns a part of a string",
  complexity: "O(N) where N is the number of bytes returned",
  since: "1.0.0",
  syntax: "key start:integer end:integer",
  deprecatedSince: "2.0.0",
  replacedBy: "`GETRANGE`",
  cost: basicCost,
  run: getRange,
});

export const setrange: WriteCommand = write("setrange", "string", {
  summary: "Overwrites a part of a string",
  differs: FIXED_STRING_LIMIT,
  complexity: "O(M) where M is the number of bytes given",
  since: "2.2.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key offset:integer value",
  grows: { lengthOf: (argv) => parseSmallInteger(argv.buffer, argv.starts[2], argv.ends[2]) },
  cost: growthCost((argv) => integerAt(argv, 2)),
  run(context) {
    const { argv, keyspace, reply } = context;
    const parsed = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
    if (parsed === null) return reply.error(NOT_AN_INTEGER);
    if (parsed < 0) return reply.error("ERR offset is out of range");
    const ref = findString(context, 1);
    if (ref === NOT_A_STRING) return;
    const oldLength = ref === 0 ? 0 : keyspace.valueLength(ref);
    const added = argv.length(3);
    if (added === 0) return reply.integer(oldLength);
    const offset = Number(parsed);
    if (offset + added > STRING_BYTES_MAX) return reply.error(STRING_TOO_LONG);
    const length = Math.max(oldLength, offset + added);
    const entry = openRange(context, ref, offset, offset + added);
    const at = keyspace.valueStart(entry) + offset;
    keyspace.valueBuffer(entry).set(argv.bytes(3), at);
    context.changed(1, KeyEvent.String, "setrange");
    reply.integer(length);
  },
});

export const append: WriteCommand = write("append", "string", {
  summary: "Appends bytes to a string",
  differs: FIXED_STRING_LIMIT,
  complexity: "O(1) amortized",
  since: "2.0.0",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: "key value",
  cost: appendCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = findString(context, 1);
    if (ref === NOT_A_STRING) return;
    const added = argv.length(2);
    if (ref === 0) {
      storeArgument(context, { key: 1, value: 2 }, 0);
      context.changed(1, KeyEvent.String, "append");
      reply.integer(added);
      return;
    }
    const oldLength = keyspace.valueLength(ref);
    const length = oldLength + added;
    if (length > STRING_BYTES_MAX) return reply.error(STRING_TOO_LONG);
    if (added > 0) {
      const entry = openRange(context, ref, oldLength, length);
      keyspace.valueBuffer(entry).set(argv.bytes(2), keyspace.valueStart(entry) + oldLength);
    }
    context.changed(1, KeyEvent.String, "append");
    reply.integer(length);
  },
});

/** Replies with the bytes between the inclusive offsets in arguments 2 and 3. Negative offsets count from the end. */
function getRange(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const first = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  const last = first === null ? null : parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (first === null || last === null) return reply.error(NOT_AN_INTEGER);
  const ref = findStringToRead(context, 1);
  if (ref === NOT_A_STRING) return;
  if (ref === 0) return reply.bulkText("");
  const length = keyspace.valueLength(ref);
  const { from, to } = clampRange(first, last, length);
  const start = keyspace.valueStart(ref);
  if (from >= to) reply.bulkText("");
  else reply.bulkRange(keyspace.valueBuffer(ref), start + from, start + to);
}

/** Converts inclusive, possibly negative offsets to a half-open range within `length` bytes. */
function clampRange(
  first: number | bigint,
  last: number | bigint,
  length: number,
): { readonly from: number; readonly to: number } {
  if (first < 0 && last < 0 && first > last) return { from: 0, to: 0 };
  // Rounding offsets beyond 2^53 is harmless, because they stay outside any string.
  const start = Number(first);
  const end = Number(last);
  const from = Math.max(0, start < 0 ? length + start : start);
  const inclusive = Math.max(0, end < 0 ? length + end : end);
  return { from, to: Math.min(length, inclusive + 1) };
}
