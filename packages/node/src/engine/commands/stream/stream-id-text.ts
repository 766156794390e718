/** Formats stream IDs as `<milliseconds>-<sequence>`. */
import type { StreamId } from "@ferrite/storage";
import type { Reply } from "../../resp/reply.ts";

/** Two 20-digit numbers and the dash. */
const TEXT_BYTES_MAX = 41;
const DASH = 0x2d;
const DIGIT_0 = 0x30;
const TWO_32 = 0x100000000;
/** A number whose high word is below this is exact as a double. */
const SAFE_HIGH_MAX = 0x200000;
const HALF_BYTES = 8;
/** A number is written in two parts, and the second has this many digits. */
const BACK_DIGITS = 8;
const BACK = 100_000_000;

const text = Buffer.alloc(TEXT_BYTES_MAX);

export function replyId(reply: Reply, id: StreamId): void {
  reply.bulkRange(text, 0, writeId(id));
}

export function idText(id: StreamId): string {
  return text.toString("latin1", 0, writeId(id));
}

function writeId(id: StreamId): number {
  const dash = writeHalf(id.buffer, 0, 0);
  text[dash] = DASH;
  return writeHalf(id.buffer, HALF_BYTES, dash + 1);
}

/** Writes 64 bits as a decimal number and returns where it ends. */
function writeHalf(buffer: Buffer, from: number, at: number): number {
  const high = buffer.readUInt32BE(from);
  if (high >= SAFE_HIGH_MAX) {
    return at + text.write(buffer.readBigUInt64BE(from).toString(), at, "latin1");
  }
  const value = high * TWO_32 + buffer.readUInt32BE(from + 4);
  const front = Math.floor(value / BACK);
  if (front === 0) return writeFront(value, at);
  return writeDigits(value - front * BACK, BACK_DIGITS, writeFront(front, at));
}

function writeFront(value: number, at: number): number {
  let digits = 1;
  for (let limit = 10; value >= limit; limit *= 10) digits += 1;
  return writeDigits(value, digits, at);
}

/** Uses only 32-bit integers, which V8 divides much faster than doubles. */
function writeDigits(value: number, digits: number, at: number): number {
  let rest = value | 0;
  for (let place = at + digits - 1; place >= at; place -= 1) {
    const next = (rest / 10) | 0;
    text[place] = DIGIT_0 + rest - next * 10;
    rest = next;
  }
  return at + digits;
}
