/** Parses stream IDs in all forms that Redis accepts. */
import type { StreamId } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { INT64_MIN, parseSmallInteger } from "../arguments/integer.ts";

export const INVALID_ID = "ERR Invalid stream ID specified as stream command argument";

const TEXT_BYTES_MAX = 127;
const DASH = 0x2d;
const PLUS = 0x2b;
const STAR = 0x2a;
const OPEN = 0x28;
const HALF_BYTES = 8;
const UINT64_MAX = 0xffff_ffff_ffff_ffffn;
/** Allows leading whitespace, as strtoull does. */
const DIGITS = /^[\t-\r ]*[+-]?\d+$/;
/** A negative number in canonical form. */
const NEGATIVE = /^-[1-9]\d*$/;

/** The meaning of an ID without a sequence number: the first or the last entry of its millisecond. */
type Missing = "first" | "last";

/** Parses argument `index` into `id`. Returns false after an error reply. */
export function parseId({ argv, reply }: KeyContext, index: number, id: StreamId): boolean {
  const isId = readId(argv.buffer, argv.starts[index], argv.ends[index], id);
  if (!isId) reply.error(INVALID_ID);
  return isId;
}

/** Parses `-`, `+`, an ID, or `(` and an exclusive ID into an inclusive bound. */
export function parseRangeStart(context: KeyContext, index: number, id: StreamId): boolean {
  return parseEnd(context, index, id, "first");
}

export function parseRangeEnd(context: KeyContext, index: number, id: StreamId): boolean {
  return parseEnd(context, index, id, "last");
}

/** Parses the ID of a new entry. Returns "time" for `<milliseconds>-*`, and null if the ID is invalid. */
export function readNewId(
  buffer: Buffer,
  start: number,
  end: number,
  id: StreamId,
): "id" | "time" | null {
  const textEnd = endOfText(buffer, start, end);
  const isTime = buffer[textEnd - 1] === STAR && buffer[textEnd - 2] === DASH;
  if (!isTime || textEnd - start <= 2) return readId(buffer, start, end, id) ? "id" : null;
  if (findByte(buffer, start, textEnd, DASH) < textEnd - 2) return null;
  return readId(buffer, start, textEnd - 2, id) ? "time" : null;
}

/** Parses an explicit ID; `-` and `+` are rejected. */
export function readId(
  buffer: Buffer,
  start: number,
  end: number,
  id: StreamId,
  missing: Missing = "first",
): boolean {
  if (end - start > TEXT_BYTES_MAX) return false;
  const textEnd = endOfText(buffer, start, end);
  const dash = findByte(buffer, start, textEnd, DASH);
  if (dash === textEnd) {
    if (missing === "last") id.toLast();
    else id.toFirst();
    return readHalf(buffer, start, textEnd, id, 0);
  }
  const isTime = readHalf(buffer, start, dash, id, 0);
  return isTime && readHalf(buffer, dash + 1, textEnd, id, HALF_BYTES);
}

function parseEnd(context: KeyContext, index: number, id: StreamId, missing: Missing): boolean {
  const { argv, reply } = context;
  const { buffer } = argv;
  const start = argv.starts[index];
  const end = argv.ends[index];
  const isOpen = end - start > 1 && buffer[start] === OPEN;
  if (!isOpen && readEdge(buffer, start, end, id)) return true;
  if (!readId(buffer, isOpen ? start + 1 : start, end, id, missing)) {
    reply.error(INVALID_ID);
    return false;
  }
  if (!isOpen || (missing === "first" ? id.increment() : id.decrement())) return true;
  reply.error(`ERR invalid ${missing === "first" ? "start" : "end"} ID for the interval`);
  return false;
}

/** Parses `-` and `+`. */
export function readEdge(buffer: Buffer, start: number, end: number, id: StreamId): boolean {
  if (end - start !== 1) return false;
  if (buffer[start] === DASH) id.toFirst();
  else if (buffer[start] === PLUS) id.toLast();
  else return false;
  return true;
}

/** Redis reads ids as C strings, which end at a zero byte. */
function endOfText(buffer: Buffer, start: number, end: number): number {
  return findByte(buffer, start, end, 0);
}

/** Returns `end` if the byte is missing. */
function findByte(buffer: Buffer, start: number, end: number, byte: number): number {
  let at = start;
  while (at < end && buffer[at] !== byte) at += 1;
  return at;
}

/** Parses an unsigned 64-bit number. Like Redis, it falls back to the rules of strtoull. */
function readHalf(buffer: Buffer, start: number, end: number, id: StreamId, at: number): boolean {
  const small = parseSmallInteger(buffer, start, end);
  if (!Number.isNaN(small)) {
    if (small < 0) return false;
    id.setHalf(at, small);
    return true;
  }
  // `>` and `$` come here with every read of a stream.
  if (end - start <= 1) return false;
  const text = buffer.toString("latin1", start, end);
  if (!DIGITS.test(text)) return false;
  const value = BigInt(text);
  if (NEGATIVE.test(text) && value >= INT64_MIN) return false;
  if (value > UINT64_MAX || value < -UINT64_MAX) return false;
  id.buffer.writeBigUInt64BE(BigInt.asUintN(64, value), at);
  return true;
}

/** Validates the IDs in the arguments `[first, end)`, so that an invalid one changes nothing. Leaves the last one in `id`. */
export function areIds(context: KeyContext, first: number, end: number, id: StreamId): boolean {
  for (let index = first; index < end; index++) if (!parseId(context, index, id)) return false;
  return true;
}
