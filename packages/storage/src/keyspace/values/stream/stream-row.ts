/**
 * A row of a stream: entries one behind the other, up to the limits at which Redis begins a new node. Fields are written once
 * when an entry has those of the first one, and of an id only what differs from that of the first.
 *
 *   | number of fields | field ... | entry ...
 *   | number of fields | field ... | 255 | stem ... | entry ...                                  a stem for each field, which may be empty
 *
 *   entry: | head | low bytes of the time | low bytes of the number | value ...                 the row's fields
 *          | head | ...                                             | fields | field, value ... fields of its own
 *          | head | ...                                             |                           deleted
 *
 * head = kind * 81 + bytes of the time * 9 + bytes of the number. Numbers of fields are written like lengths (`prefixed.ts`).
 * Values that are short texts of digits are packed (`digits.ts`), and so are those of the row's fields that have digits behind the stem of the
 * first entry's value (`stemmed-digits.ts`). Deleted entries keep their ids, because Redis trims by the last id of a node, deleted or not.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import { wordsOf } from "../../entries/words.ts";
import { DIGITS_TEXT_BYTES_MAX, halvesInUse, unpackHalves } from "../../pages/digits.ts";
import { DIGITS_MARK_MIN, endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { isStemmed, STEM_BYTES_MAX } from "../../pages/stemmed-digits.ts";
import { STREAM_ID_BYTES, STREAM_ID_HALF_BYTES, StreamId } from "./stream-id.ts";

export const KIND_SHARED = 0;
export const KIND_OWN = 1;
export const KIND_DELETED = 2;
/** Heads of one kind. */
export const KIND_STEP = 81;
export const TIME_STEP = 9;
/** No head is as high. */
export const STEMS_MARK = 255;

const NO_BYTES = Buffer.alloc(0);
const HEAD_DELETED_MIN = KIND_DELETED * KIND_STEP;
/** By head: the bytes of the id that follow it. */
const ID_BYTES = Uint8Array.from({ length: 256 }, (_, head) => {
  const lengths = head % KIND_STEP;
  return Math.floor(lengths / TIME_STEP) + (lengths % TIME_STEP);
});

/** Walks over a row. Valid until the next change. */
export class RowReader {
  /** Of the entry on which it stands. */
  readonly id: StreamId = new StreamId();
  /** Where the entry begins in the row. */
  offset = 0;
  isDeleted = false;
  fieldCount = 0;
  /** Where the field and the value lie to which `nextField` went. */
  buffer: Buffer = NO_BYTES;
  fieldStart = 0;
  fieldEnd = 0;
  /** Another one when the value was packed. */
  valueBuffer: Buffer = NO_BYTES;
  valueStart = 0;
  valueEnd = 0;

  /** The id of the first entry that the row had. */
  readonly first: StreamId = new StreamId();
  #start = 0;
  #end = 0;
  #fields = 0;
  #fieldsCount = 0;
  /** 0: the row has none. */
  #stems = 0;
  /** What was not read yet of the entry: strings from here on. */
  #at = 0;
  #stringsLeft = 0;
  /** The next of the row's fields, or 0 when the entry has its own. */
  #sharedField = 0;
  /** The stem of that field, or 0. */
  #stem = 0;
  readonly #text: Buffer = Buffer.alloc(STEM_BYTES_MAX + DIGITS_TEXT_BYTES_MAX);
  readonly #textWords: DataView = wordsOf(this.#text);

  /** Before the first entry of the row `buffer[start, end)`, which stands under the id at `idStart` of the same buffer. */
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

  /** To the next entry, deleted or not; false behind the last one. */
  next(): boolean {
    const at = this.#behind();
    if (at >= this.#end) return false;
    this.#read(at);
    return true;
  }

  /** Passes the deleted entries that come next, without reading them. It stands on none then, as after `open`. */
  passDeleted(): void {
    const { buffer } = this;
    const end = this.#end;
    let at = this.#behind();
    while (at < end && buffer[at] >= HEAD_DELETED_MIN) at += 1 + ID_BYTES[buffer[at]];
    this.#standBefore(at);
  }

  /** The same for entries that come before the id, deleted or not; for none when the row does not begin before it. */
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

  /** To the entry at this offset. */
  standAt(offset: number): void {
    this.#read(this.#start + offset);
  }

  /** Before it, as after `open`. */
  passTo(offset: number): void {
    this.#standBefore(this.#start + offset);
  }

  /** Where the entry ends in the row; before the first one, where that begins. */
  get endOffset(): number {
    return this.#behind() - this.#start;
  }

  /** To the next field and its value: as often as `fieldCount` says. */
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
 * Whether the entry at `entry` comes before an id that is higher than the first of its row, and would be written with so many bytes.
 * What is written with fewer bytes is lower.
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
