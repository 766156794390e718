/**
 * A row holds consecutive stream entries, up to the limits at which Redis starts a new node. Entries with the same field names as the first
 * one omit them, and each ID stores only the bytes that differ from the first ID.
 *
 *   | number of fields | field ... | entry ...
 *   | number of fields | field ... | 255 | stem ... | entry ...                                  a stem for each field, which may be empty
 *
 *   entry: | head | low bytes of the time | low bytes of the number | value ...                 the row's fields
 *          | head | ...                                             | fields | field, value ... fields of its own
 *          | head | ...                                             |                           deleted
 *
 * A stem is a prefix that the values of a field share, such as "job:" in "job:1041".
 *
 * head = kind * 81 + time bytes * 9 + sequence number bytes. Field counts are encoded like lengths (`prefixed.ts`). Short digit strings are
 * packed (`digits.ts`), as are values of shared fields that consist of the first entry's stem and digits (`digits.ts`). Deleted
 * entries keep their IDs, because Redis trims by the last ID of a node even if it is deleted.
 */
import { copyBytes, wordsOf } from "../../entries/copy-bytes.ts";
import {
  DIGITS_TEXT_BYTES_MAX,
  halvesInUse,
  unpackHalves,
  isStemmed,
  STEM_BYTES_MAX,
} from "../../pages/digits.ts";
import { DIGITS_MARK_MIN, endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { STREAM_ID_BYTES, STREAM_ID_HALF_BYTES, StreamId } from "./stream-id.ts";

export const KIND_SHARED = 0;
export const KIND_OWN = 1;
export const KIND_DELETED = 2;
/** The number of head values per kind. */
export const KIND_STEP = 81;
export const TIME_STEP = 9;
/** Higher than any head, so it cannot be mistaken for an entry. */
export const STEMS_MARK = 255;

const NO_BYTES = Buffer.alloc(0);
const HEAD_DELETED_MIN = KIND_DELETED * KIND_STEP;
/** The number of ID bytes that follow each head value. */
const ID_BYTES = Uint8Array.from({ length: 256 }, (_, head) => {
  const lengths = head % KIND_STEP;
  return Math.floor(lengths / TIME_STEP) + (lengths % TIME_STEP);
});

/** Iterates over a row. It is valid until the next change. */
export class RowReader {
  /** The ID of the current entry. */
  readonly id: StreamId = new StreamId();
  /** Where the entry begins in the row. */
  offset = 0;
  isDeleted = false;
  fieldCount = 0;
  /** The location of the field and value that `nextField` read. */
  buffer: Buffer = NO_BYTES;
  fieldStart = 0;
  fieldEnd = 0;
  /** Differs from `buffer` if the value had to be unpacked. */
  valueBuffer: Buffer = NO_BYTES;
  valueStart = 0;
  valueEnd = 0;

  /** The ID with which the row began. */
  readonly first: StreamId = new StreamId();
  #start = 0;
  #end = 0;
  #fields = 0;
  #fieldsCount = 0;
  /** The offset of the stems, or 0 if the row has none. */
  #stems = 0;
  /** The offset and number of the current entry's unread strings. */
  #at = 0;
  #stringsLeft = 0;
  /** The offset of the next shared field name, or 0 if the entry has its own fields. */
  #sharedField = 0;
  /** The offset of that field's stem, or 0. */
  #stem = 0;
  readonly #text: Buffer = Buffer.alloc(STEM_BYTES_MAX + DIGITS_TEXT_BYTES_MAX);
  readonly #textWords: DataView = wordsOf(this.#text);

  /** Moves to before the first entry of the row `buffer[start, end)`, whose key is at `idStart` in the same buffer. */
  open(buffer: Buffer, idStart: number, start: number, end: number): void {
    this.first.copy(buffer, idStart);
    this.buffer = buffer;
    this.#start = start;
    this.#end = end;
    this.#fieldsCount = lengthAt(buffer, start);
    this.#fields = startAt(buffer, start);
    this.#at = this.#fields;
    this.#stringsLeft = this.#fieldsCount;
    const behindFields = this.#behind();
    const hasStems = behindFields < end && buffer[behindFields] === STEMS_MARK;
    this.#stems = hasStems ? behindFields + 1 : 0;
    if (hasStems) this.#at = this.#stems;
    else this.#standBefore(behindFields);
  }

  /** Advances to the next entry, including deleted ones. Returns false at the end. */
  next(): boolean {
    const at = this.#behind();
    if (at >= this.#end) return false;
    this.#read(at);
    return true;
  }

  /** Skips consecutive deleted entries without decoding them. There is no current entry until the following `next`. */
  passDeleted(): void {
    const { buffer } = this;
    const end = this.#end;
    let at = this.#behind();
    while (at < end && buffer[at] >= HEAD_DELETED_MIN) at += 1 + ID_BYTES[buffer[at]];
    this.#standBefore(at);
  }

  /** Like `passDeleted`, but skips all entries before `id`. It skips nothing unless the row begins before `id`. */
  passBefore(id: StreamId): void {
    if (id.compare(this.first) <= 0) return;
    const { buffer } = this;
    const end = this.#end;
    const timeBytes = id.timeBytesBeside(this.first);
    const { numberBytes } = id;
    let at = this.#behind();
    while (at < end && isBefore(buffer, at, id.buffer, timeBytes, numberBytes)) {
      at = this.#behindEntry(at);
    }
    this.#standBefore(at);
  }

  /** Skips the rest of the row without decoding it, and appends the offsets of the entries that are not deleted. */
  collectOffsets(offsets: number[]): void {
    for (let at = this.#behind(); at < this.#end; at = this.#behindEntry(at)) {
      if (this.buffer[at] < HEAD_DELETED_MIN) offsets.push(at - this.#start);
    }
    this.#standBefore(this.#end);
  }

  /** Reads the entry at this offset. */
  standAt(offset: number): void {
    this.#read(this.#start + offset);
  }

  /** Moves to before the entry at this offset. */
  passTo(offset: number): void {
    this.#standBefore(this.#start + offset);
  }

  /** The end offset of the current entry in the row. Without a current entry, it is the offset of the next one. */
  get endOffset(): number {
    return this.#behind() - this.#start;
  }

  /** Reads the next field and value. Call it at most `fieldCount` times per entry. */
  nextField(): void {
    const { buffer } = this;
    const field = this.#sharedField === 0 ? this.#at : this.#sharedField;
    this.fieldStart = startAt(buffer, field);
    this.fieldEnd = this.fieldStart + lengthAt(buffer, field);
    if (this.#sharedField === 0) {
      this.#at = this.fieldEnd;
      this.#stringsLeft -= 1;
    } else {
      this.#sharedField = this.fieldEnd;
    }
    this.#readValue();
    this.#stringsLeft -= 1;
  }

  #readValue(): void {
    const { buffer } = this;
    const mark = buffer[this.#at];
    const start = startAt(buffer, this.#at);
    const end = start + lengthAt(buffer, this.#at);
    this.#at = end;
    const stem = this.#stem;
    const stemBytes = stem === 0 ? 0 : buffer[stem];
    if (stem !== 0) this.#stem = stem + 1 + stemBytes;
    if (mark < DIGITS_MARK_MIN) {
      this.valueBuffer = buffer;
      this.valueStart = start;
      this.valueEnd = end;
      return;
    }
    const marks = isStemmed(buffer, start) ? 1 : 0;
    const before = marks * stemBytes;
    const digits = halvesInUse(buffer, start, end) - marks;
    copyBytes(buffer, stem + 1, stem + 1 + before, this.#text, 0);
    unpackHalves(buffer, start, marks, digits, this.#textWords, before);
    this.valueBuffer = this.#text;
    this.valueStart = 0;
    this.valueEnd = before + digits;
  }

  #behind(): number {
    const { buffer } = this;
    let at = this.#at;
    for (let left = this.#stringsLeft; left > 0; left -= 1) at = endAt(buffer, at);
    return at;
  }

  #standBefore(at: number): void {
    this.#at = at;
    this.#stringsLeft = 0;
  }

  #behindEntry(entry: number): number {
    const { buffer } = this;
    const head = buffer[entry];
    let at = entry + 1 + ID_BYTES[head];
    if (head >= HEAD_DELETED_MIN) return at;
    let left = this.#fieldsCount;
    if (head >= KIND_OWN * KIND_STEP) {
      left = 2 * lengthAt(buffer, at);
      at = startAt(buffer, at);
    }
    for (; left > 0; left -= 1) at = endAt(buffer, at);
    return at;
  }

  #read(at: number): void {
    const { buffer } = this;
    const head = buffer[at];
    const kind = Math.floor(head / KIND_STEP);
    const lengths = head - kind * KIND_STEP;
    const timeBytes = Math.floor(lengths / TIME_STEP);
    const behindId = this.#readId(at + 1, timeBytes, lengths - timeBytes * TIME_STEP);
    this.offset = at - this.#start;
    this.isDeleted = kind === KIND_DELETED;
    this.#at = behindId;
    this.#sharedField = 0;
    this.#stem = kind === KIND_SHARED ? this.#stems : 0;
    if (kind === KIND_SHARED) {
      this.fieldCount = this.#fieldsCount;
      this.#sharedField = this.#fields;
      this.#stringsLeft = this.#fieldsCount;
    } else if (kind === KIND_OWN) {
      this.fieldCount = lengthAt(buffer, behindId);
      this.#at = startAt(buffer, behindId);
      this.#stringsLeft = 2 * this.fieldCount;
    } else {
      this.fieldCount = 0;
      this.#stringsLeft = 0;
    }
  }

  #readId(from: number, timeBytes: number, numberBytes: number): number {
    const { buffer } = this;
    const id = this.id.buffer;
    const first = this.first.buffer;
    let at = from;
    for (let place = 0; place < STREAM_ID_HALF_BYTES; place += 1) {
      id[place] = place < STREAM_ID_HALF_BYTES - timeBytes ? first[place] : buffer[at++];
    }
    for (let place = STREAM_ID_HALF_BYTES; place < STREAM_ID_BYTES; place += 1) {
      id[place] = place < STREAM_ID_BYTES - numberBytes ? 0 : buffer[at++];
    }
    return at;
  }
}

/**
 * Whether the entry at `entry` precedes `id`, which must be above the row's first ID. The last two arguments are the encoded lengths of
 * that ID's parts. A part with a shorter encoding is lower.
 */
function isBefore(
  buffer: Uint8Array,
  entry: number,
  id: Uint8Array,
  idTimeBytes: number,
  idNumberBytes: number,
): boolean {
  const head = buffer[entry];
  const numberBytes = head % TIME_STEP;
  const timeBytes = ID_BYTES[head] - numberBytes;
  if (timeBytes < idTimeBytes) return true;
  let at = entry + 1;
  for (let place = STREAM_ID_HALF_BYTES - timeBytes; place < STREAM_ID_HALF_BYTES; place += 1) {
    if (buffer[at] !== id[place]) return buffer[at] < id[place];
    at += 1;
  }
  if (numberBytes < idNumberBytes) return true;
  for (let place = STREAM_ID_BYTES - numberBytes; place < STREAM_ID_BYTES; place += 1) {
    if (buffer[at] !== id[place]) return buffer[at] < id[place];
    at += 1;
  }
  return false;
}
