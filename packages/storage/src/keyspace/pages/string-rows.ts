/**
 * Hands on strings that lie one behind the other (prefixed.ts). A reply is given short ones as the bulk strings of RESP, in one loop that
 * writes into its memory: that takes half the time of a call for each.
 */
import { copyBytes } from "../entries/copy-bytes.ts";
import { copyWords, wordsOf } from "../entries/words.ts";
import { DIGITS_TEXT_BYTES_MAX, halvesInUse, unpackHalves } from "./digits.ts";
import { DIGITS_MARK_MIN, DIGITS_MARKED_BYTES, endAt, startAt } from "./prefixed.ts";
import { isStemmed, STEM_BYTES_MAX } from "./stemmed-digits.ts";

/** Takes elements one by one. A reply is one. Their bytes are theirs only during the call. */
export interface ElementSink {
  bulkRange(buffer: Buffer, start: number, end: number): void;
  /** Of one that keeps RESP: its memory, which a call of `bulkRange` may exchange. */
  readonly room?: DataView;
  /** How much of `room` is written. Who writes behind that says so here. */
  writtenBytes?: number;
}

/** Its length has two digits. */
const SHORT_BULK_BYTES_MAX = 99;
/** With `$`, its length and two line ends. */
const SHORT_BULK_ROOM_BYTES = SHORT_BULK_BYTES_MAX + 7;
/** Fewer are not worth a view. */
const STRINGS_MIN = 3;
const LINE_FEED = 0x0a;
/** As a word of two bytes, lowest byte first. */
const LINE_END = 0x0a0d;
/** By length: the first four bytes in front of a string. Behind one digit that is all, behind two a line feed follows. */
const HEADS: Int32Array = Int32Array.from({ length: SHORT_BULK_BYTES_MAX + 1 }, (_, length) =>
  Buffer.from(`$${length}\r\n`).readInt32LE(),
);

export class StringRows {
  readonly #skippedBytes: number;
  /** The stem, and behind it room for digits. */
  readonly #stemmed: Buffer = Buffer.alloc(STEM_BYTES_MAX + DIGITS_TEXT_BYTES_MAX);
  readonly #stemmedWords: DataView = wordsOf(this.#stemmed);
  #stemBytes = 0;
  /** Where the string begins at which `#writeBulks` has stopped. */
  #next = 0;

  /** `skippedBytes`: what each string begins with and is not handed on, as the score of a member. */
  constructor(skippedBytes: number) {
    this.#skippedBytes = skippedBytes;
  }

  /** What the stemmed ones begin with from now on (stemmed-digits.ts). */
  useStem(buffer: Buffer, start: number, end: number): void {
    this.#stemBytes = end - start;
    copyBytes(buffer, start, end, this.#stemmed, 0);
  }

  /** Hands on `count` strings from `start` on, of memory that stays. */
  read(buffer: Buffer, start: number, count: number, sink: ElementSink): void {
    const keepsResp = sink.room !== undefined;
    let at = start;
    for (let left = count; left > 0; left -= 1) {
      if (keepsResp && left >= STRINGS_MIN) {
        left = this.#writeBulks(buffer, at, left, sink);
        if (left === 0) return;
        at = this.#next;
      }
      at = this.#readOne(buffer, at, sink);
    }
  }

  /** Returns where the next one begins. */
  #readOne(buffer: Buffer, at: number, sink: ElementSink): number {
    const start = startAt(buffer, at);
    const end = endAt(buffer, at);
    if (buffer[at] < DIGITS_MARK_MIN) {
      sink.bulkRange(buffer, start + this.#skippedBytes, end);
      return end;
    }
    const stemBytes = this.#stemBytes;
    const marks = isStemmed(buffer, start) ? 1 : 0;
    const digits = halvesInUse(buffer, start, end) - marks;
    unpackHalves(buffer, start, marks, digits, this.#stemmedWords, stemBytes);
    sink.bulkRange(this.#stemmed, marks === 1 ? 0 : stemBytes, stemBytes + digits);
    return end;
  }

  /** Until one is long, or the sink has to grow. Returns how many are left. */
  #writeBulks(buffer: Buffer, start: number, count: number, sink: ElementSink): number {
    const source = wordsOf(buffer);
    const room = sink.room!;
    const lastBegin = (room.byteLength - SHORT_BULK_ROOM_BYTES) | 0;
    const skippedBytes = this.#skippedBytes;
    const stem = this.#stemmedWords;
    const stemBytes = this.#stemBytes;
    let at = start | 0;
    let to = sink.writtenBytes!;
    let left = count | 0;
    for (; left > 0 && to <= lastBegin; left -= 1) {
      const mark = buffer[at];
      const from = at + 1;
      let length = mark - skippedBytes;
      if (length <= SHORT_BULK_BYTES_MAX) {
        to = writeHead(room, to, length);
        copyWords(source, from + skippedBytes, length, room, to);
        at = from + mark;
      } else if (mark >= DIGITS_MARK_MIN) {
        at = from + DIGITS_MARKED_BYTES[mark - DIGITS_MARK_MIN];
        const marks = isStemmed(buffer, from) ? 1 : 0;
        const digits = halvesInUse(buffer, from, at) - marks;
        const before = marks === 1 ? stemBytes : 0;
        length = before + digits;
        to = writeHead(room, to, length);
        copyWords(stem, 0, before, room, to);
        unpackHalves(buffer, from, marks, digits, room, to + before);
      } else break;
      room.setInt16(to + length, LINE_END, true);
      to += length + 2;
    }
    sink.writtenBytes = to;
    this.#next = at;
    return left;
  }
}

/** Returns where the bytes of the string go. */
function writeHead(room: DataView, at: number, length: number): number {
  room.setInt32(at, HEADS[length], true);
  if (length < 10) return at + 4;
  room.setUint8(at + 4, LINE_FEED);
  return at + 5;
}
