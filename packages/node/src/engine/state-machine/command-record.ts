/**
 * Parses the command in a batch record. The client's node has already decoded these bytes, but the parser still never reads outside the
 * record and rejects anything that is not a command.
 */
import { DATABASES } from "@ferrite/storage";
import type { Argv } from "../resp/argv.ts";
import { NO_VERSION_MARK } from "../replay/older-redis.ts";

const STAR = 0x2a;
const DOLLAR = 0x24;
const CARRIAGE_RETURN = 0x0d;

/** Puts the arguments into `argv`; false when the record is not exactly one multibulk command. */
export function readCommandRecord(buffer: Buffer, start: number, end: number, argv: Argv): boolean {
  return readCommand(buffer, start, end, argv) === end;
}

/** Parses a command that may end before `end`. Returns the offset after it, or -1. */
export function readCommand(buffer: Buffer, start: number, end: number, argv: Argv): number {
  argv.reset(buffer);
  if (end - start < 4 || buffer[start] !== STAR) return -1;
  let at = start + 1;
  let count = 0;
  for (; at < end && buffer[at] !== CARRIAGE_RETURN; at++) count = count * 10 + (buffer[at] - 0x30);
  at += 2;
  // The smallest argument is "$0\r\n\r\n", so a count that cannot fit is rejected before the loop.
  if (!(count > 0 && count <= (end - at) / 6)) return -1;
  for (let index = 0; index < count; index++) {
    if (at >= end || buffer[at] !== DOLLAR) return -1;
    at++;
    let length = 0;
    for (; at < end && buffer[at] !== CARRIAGE_RETURN; at++)
      length = length * 10 + (buffer[at] - 0x30);
    at += 2;
    if (!(length >= 0 && at + length + 2 <= end)) return -1;
    argv.push(at, at + length);
    at += length + 2;
  }
  return at;
}

/**
 * Marks are optional prefixes that the client's node puts before the command; clients cannot send them. This one comes
 * first, for a database other than 0, and the next byte is the database.
 */
const DATABASE_MARK = 4;
const DATABASE_MARK_BYTES = 2;

export function inDatabase(database: number, record: Buffer): Buffer {
  return database === 0 ? record : Buffer.concat([Buffer.of(DATABASE_MARK, database), record]);
}

export function databaseOfRecord(buffer: Uint8Array, start: number, end: number): number {
  const isMarked = buffer[start] === DATABASE_MARK && end - start > DATABASE_MARK_BYTES;
  return isMarked ? buffer[start + 1] % DATABASES : 0;
}

export function databaseMarkEnd(buffer: Uint8Array, start: number): number {
  return buffer[start] === DATABASE_MARK ? start + DATABASE_MARK_BYTES : start;
}

/** After the database mark, at the feature levels 10 and 11: a Redis version, as u16 (replay/older-redis.ts). */
const VERSION_MARK = 5;
const VERSION_MARK_BYTES = 3;

export function versionMarkAt(buffer: Buffer, start: number, end: number): number {
  const isMarked = buffer[start] === VERSION_MARK && end - start > VERSION_MARK_BYTES;
  return isMarked ? buffer.readUInt16LE(start + 1) : NO_VERSION_MARK;
}

export function versionMarkEnd(buffer: Uint8Array, start: number): number {
  return buffer[start] === VERSION_MARK ? start + VERSION_MARK_BYTES : start;
}

export function hasNoMarks(record: Buffer, start: number): boolean {
  return record[start] === STAR;
}

/** The offset of the command, after all marks. */
export function commandStart(record: Buffer, start: number, end: number): number {
  if (hasNoMarks(record, start)) return start;
  const at = versionMarkEnd(record, databaseMarkEnd(record, start));
  const renamesAt = audienceEnd(record, isWithoutMemory(record, at) ? at + 1 : at, end);
  return renamesEnd(record, renamesAt, end);
}

/** The last mark of a script, from feature level 12: a u32 length, and the text of scripts/script-renames.ts. */
const RENAMES_MARK = 6;
const RENAMES_HEADER_BYTES = 5;

export function renamesMark(renames: string): Buffer {
  const mark = Buffer.allocUnsafe(RENAMES_HEADER_BYTES + renames.length);
  mark[0] = RENAMES_MARK;
  mark.write(renames, mark.writeUInt32LE(renames.length, 1), "latin1");
  return mark;
}

/** The offset after the mark, or `start` if there is no complete mark. */
export function renamesEnd(buffer: Buffer, start: number, end: number): number {
  if (end - start < RENAMES_HEADER_BYTES || buffer[start] !== RENAMES_MARK) return start;
  const behind = start + RENAMES_HEADER_BYTES + buffer.readUInt32LE(start + 1);
  return behind <= end ? behind : start;
}

/** The text of the mark `buffer[start, end)`, which may be empty. */
export function renamesIn(buffer: Buffer, start: number, end: number): string {
  return start === end ? "" : buffer.toString("latin1", start + RENAMES_HEADER_BYTES, end);
}

/** Marks a command that arrived while the client's node was out of memory (see WriteContext). Clients cannot send marks. */
const NO_MEMORY_MARK = 2;

export function withoutMemory(command: Buffer): Buffer {
  return Buffer.concat([Buffer.of(NO_MEMORY_MARK), command]);
}

export function isWithoutMemory(buffer: Uint8Array, start: number): boolean {
  return buffer[start] === NO_MEMORY_MARK;
}

/**
 * Below feature level 12, this marks a command that may publish. It gives the subscriber counts on the client's node for arguments
 * that name a channel.
 *
 *    0  u8   3           4  per channel: u32 argument index, u32 PUBLISH receivers, u32 SPUBLISH receivers
 *    1  u8   zero
 *    2  u16  channels       the command follows the last channel
 *
 * It follows the out-of-memory mark, if there is one. Numbers are little-endian.
 */
const AUDIENCE_MARK = 3;
export const AUDIENCE_HEADER_BYTES = 4;
export const SUBSCRIBED_CHANNEL_BYTES = 12;

/** The offset after the audience mark, or `start` if there is no complete mark. */
export function audienceEnd(buffer: Buffer, start: number, end: number): number {
  if (end - start < AUDIENCE_HEADER_BYTES || buffer[start] !== AUDIENCE_MARK) return start;
  const channels = buffer.readUInt16LE(start + 2);
  const behind = start + AUDIENCE_HEADER_BYTES + channels * SUBSCRIBED_CHANNEL_BYTES;
  return behind <= end ? behind : start;
}
