/**
 * Passes a sequence of length-prefixed strings (prefixed.ts) to a sink. For a reply, one loop writes short strings as RESP bulk strings
 * directly into its buffer, which takes half the time of a call per string.
 */
import { copyBytes, copyWords, wordsOf } from "../entries/copy-bytes.ts";
import {
  DIGITS_TEXT_BYTES_MAX,
  halvesInUse,
  unpackHalves,
  isStemmed,
  STEM_BYTES_MAX,
} from "./digits.ts";
import { DIGITS_MARK_MIN, DIGITS_MARKED_BYTES, endAt, startAt } from "./prefixed.ts";

/** Receives elements one by one, as a reply does. The bytes are valid only during the call. */
export interface ElementSink {
  bulkRange(buffer: Buffer, start: number, end: number): void;
  /** The output buffer of a sink that stores RESP. A call of `bulkRange` may replace it. */
  readonly room?: DataView;
  /** The number of bytes used in `room`. Code that appends directly must update it. */
  writtenBytes?: number;
}

/** The longest string whose length has two digits. */
const SHORT_BULK_BYTES_MAX = 99;
/** Includes `$`, the length and two CRLFs. */
const SHORT_BULK_ROOM_BYTES = SHORT_BULK_BYTES_MAX + 7;
/** For fewer strings, looking up a view costs more than it saves. */
const STRINGS_MIN = 3;
const LINE_FEED = 0x0a;
/** CRLF as a little-endian 16-bit word. */
const LINE_END = 0x0a0d;
/** The first four header bytes for each length. A two-digit length needs a line feed after them. */
const HEADS: Int32Array = Int32Array.from({ length: SHORT_BULK_BYTES_MAX + 1 }, (_, length) =>
  Buffer.from(`$${length}\r\n`).readInt32LE(),
);

export class StringRows {
  readonly #skippedBytes: number;
  /**
   * The stem (the prefix that a list's elements share, see digits.ts), followed by space for an element's
   * digits.
   */
  readonly #stemmed: Buffer = Buffer.alloc(STEM_BYTES_MAX + DIGITS_TEXT_BYTES_MAX);
  readonly #stemmedWords: DataView = wordsOf(this.#stemmed);
  #stemBytes = 0;
  /** The offset of the string at which `#writeBulks` stopped. */
  #next = 0;

  /** `skippedBytes` is the length of a prefix to omit from each string, such as a member's score. */
  constructor(skippedBytes: number) {
    this.#skippedBytes = skippedBytes;
  }

  /** Sets the stem for subsequent reads (digits.ts). */
  useStem(buffer: Buffer, start: number, end: number): void {
    this.#stemBytes = end - start;
    copyBytes(buffer, start, end, this.#stemmed, 0);
  }

  /** Emits `count` strings from `start`. The buffer must be long-lived, because its view is cached. */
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

  /** Returns the offset of the next string. */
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

  /** Writes until a string is too long or the sink has to grow. Returns the number of strings left. */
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
