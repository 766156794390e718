/**
 * Reads one whole command out of a batch. The bytes were decoded once at the edge of some node, so every length is there; all
 * the same nothing outside the record is ever touched and anything else than a command is refused.
 */
import { DATABASES } from "@ferrite/storage";
import type { Argv } from "../resp/argv.ts";
import { REDIS_7_0 } from "../resp/redis-versions.ts";

const STAR = 0x2a;
const DOLLAR = 0x24;
const CARRIAGE_RETURN = 0x0d;

/** Puts the arguments into `argv`; false when the record is not exactly one multibulk command. */
export function readCommandRecord(buffer: Buffer, start: number, end: number, argv: Argv): boolean {
  return readCommand(buffer, start, end, argv) === end;
}

/** The same for a command with which the record only begins: where it ends, or -1. */
export function readCommand(buffer: Buffer, start: number, end: number, argv: Argv): number {
  argv.reset(buffer);
  if (end - start < 4 || buffer[start] !== STAR) return -1;
  let at = start + 1;
  let count = 0;
  for (; at < end && buffer[at] !== CARRIAGE_RETURN; at++) count = count * 10 + (buffer[at] - 0x30);
  at += 2;
  // The smallest argument is "$0\r\n\r\n": a count that can not fit is refused before the loop.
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

/** Before a command that is about another database than 0, and before its other marks. Behind it: which. No client can say that. */
const DATABASE_MARK = 4;
const DATABASE_MARK_BYTES = 2;

export function inDatabase(database: number, record: Buffer): Buffer {
  return database === 0 ? record : Buffer.concat([Buffer.of(DATABASE_MARK, database), record]);
}

/** In which database the record runs. */
export function databaseOfRecord(buffer: Uint8Array, start: number, end: number): number {
  const isMarked = buffer[start] === DATABASE_MARK && end - start > DATABASE_MARK_BYTES;
  return isMarked ? buffer[start + 1] % DATABASES : 0;
}

export function databaseMarkEnd(buffer: Uint8Array, start: number): number {
  return buffer[start] === DATABASE_MARK ? start + DATABASE_MARK_BYTES : start;
}

/** After the database mark, from feature level 10: the Redis version that the client's node announces, as u16. Without it, 7.0. */
const VERSION_MARK = 5;
const VERSION_MARK_BYTES = 3;

export function withRedisVersion(version: number, record: Buffer): Buffer {
  if (version === REDIS_7_0) return record;
  return Buffer.concat([Buffer.of(VERSION_MARK, version & 0xff, version >>> 8), record]);
}

export function redisVersionAt(buffer: Buffer, start: number, end: number): number {
  const isMarked = buffer[start] === VERSION_MARK && end - start > VERSION_MARK_BYTES;
  return isMarked ? buffer.readUInt16LE(start + 1) : REDIS_7_0;
}

export function versionMarkEnd(buffer: Uint8Array, start: number): number {
  return buffer[start] === VERSION_MARK ? start + VERSION_MARK_BYTES : start;
}

export function hasNoMarks(record: Buffer, start: number): boolean {
  return record[start] === STAR;
}

/** Where the command begins, behind all that a node has said of it. */
export function commandStart(record: Buffer, start: number, end: number): number {
  if (hasNoMarks(record, start)) return start;
  const at = versionMarkEnd(record, databaseMarkEnd(record, start));
  return audienceEnd(record, isWithoutMemory(record, at) ? at + 1 : at, end);
}

/** Before a command that came when the node that took it had no memory left (see WriteContext). No client can say that. */
const NO_MEMORY_MARK = 2;

export function withoutMemory(command: Buffer): Buffer {
  return Buffer.concat([Buffer.of(NO_MEMORY_MARK), command]);
}

export function isWithoutMemory(buffer: Uint8Array, start: number): boolean {
  return buffer[start] === NO_MEMORY_MARK;
}

/**
 * Before a command that may publish: who listens, at the node that took it, to channels that are arguments of it. No client can say that.
 *
 *    0  u8   3           4  of each channel: u32 which argument, u32 receivers of PUBLISH, u32 those of SPUBLISH
 *    1  u8   zero
 *    2  u16  channels       behind the last: the command
 *
 * It stands behind the mark for lack of memory, if there is one. Numbers are little-endian.
 */
const AUDIENCE_MARK = 3;
export const AUDIENCE_HEADER_BYTES = 4;
export const HEARD_CHANNEL_BYTES = 12;

export interface HeardChannel {
  readonly argument: number;
  readonly receivers: number;
  readonly shardReceivers: number;
}

export function withAudience(channels: readonly HeardChannel[], command: Buffer): Buffer {
  const header = Buffer.alloc(AUDIENCE_HEADER_BYTES + channels.length * HEARD_CHANNEL_BYTES);
  header[0] = AUDIENCE_MARK;
  let at = header.writeUInt16LE(channels.length, 2);
  for (const { argument, receivers, shardReceivers } of channels) {
    at = header.writeUInt32LE(argument, at);
    at = header.writeUInt32LE(receivers, at);
    at = header.writeUInt32LE(shardReceivers, at);
  }
  return Buffer.concat([header, command]);
}

/** Where the command begins behind its audience; `start` when there is none that is whole. */
export function audienceEnd(buffer: Buffer, start: number, end: number): number {
  if (end - start < AUDIENCE_HEADER_BYTES || buffer[start] !== AUDIENCE_MARK) return start;
  const channels = buffer.readUInt16LE(start + 2);
  const behind = start + AUDIENCE_HEADER_BYTES + channels * HEARD_CHANNEL_BYTES;
  return behind <= end ? behind : start;
}
