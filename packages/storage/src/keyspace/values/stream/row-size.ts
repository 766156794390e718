/**
 * The counters of a stream row, which allow trimming and counting without reading the row.
 *
 *   | entries u32 | deleted ones u32 | bytes u32 |
 *
 * The bytes are those that Redis' listpack of the same entries would take, without the two counts: they decide when the next
 * row begins.
 */
import type { ByteRange } from "../../entries/ports.ts";
import {
  LISTPACK_EMPTY_BYTES,
  listpackIntegerBytes,
  listpackStringBytes,
} from "./listpack-size.ts";
import type { FieldsAndValues } from "./row-writer.ts";
import { STREAM_ID_HALF_BYTES, type StreamId } from "./stream-id.ts";

export const ROW_SIZE_BYTES = 12;

export class RowSize implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(ROW_SIZE_BYTES);
  readonly start = 0;
  readonly end: number = ROW_SIZE_BYTES;
  entries = 0;
  deleted = 0;
  #bytes = 0;

  clear(): void {
    this.entries = 0;
    this.deleted = 0;
    this.#bytes = LISTPACK_EMPTY_BYTES;
  }

  read(buffer: Buffer, at: number): this {
    this.entries = buffer.readUInt32LE(at);
    this.deleted = buffer.readUInt32LE(at + 4);
    this.#bytes = buffer.readUInt32LE(at + 8);
    return this;
  }

  /** Serializes the fields into `buffer`. */
  write(): this {
    this.buffer.writeUInt32LE(this.entries, 0);
    this.buffer.writeUInt32LE(this.deleted, 4);
    this.buffer.writeUInt32LE(this.#bytes, 8);
    return this;
  }

  get listpackBytes(): number {
    return this.#bytes + listpackIntegerBytes(this.entries) + listpackIntegerBytes(this.deleted);
  }

  /** Accounts for the field names that start a row, and for their terminator. */
  addFields(source: FieldsAndValues, from: number, to: number): void {
    this.#bytes += listpackIntegerBytes((to - from) / 2) + listpackIntegerBytes(0);
    for (let place = from; place < to; place += 2) this.#addString(source, place);
  }

  addEntry(
    first: StreamId,
    id: StreamId,
    source: FieldsAndValues,
    { from, to, hasOwnFields }: { from: number; to: number; hasOwnFields: boolean },
  ): void {
    const fields = (to - from) / 2;
    this.entries += 1;
    this.#bytes +=
      listpackIntegerBytes(0) +
      listpackIntegerBytes(id.distanceFrom(first, 0)) +
      listpackIntegerBytes(id.distanceFrom(first, STREAM_ID_HALF_BYTES)) +
      listpackIntegerBytes(hasOwnFields ? 2 * fields + 4 : fields + 3);
    if (hasOwnFields) this.#bytes += listpackIntegerBytes(fields);
    for (let place = from; place < to; place += 2) {
      if (hasOwnFields) this.#addString(source, place);
      this.#addString(source, place + 1);
    }
  }

  #addString({ buffer, starts, ends }: FieldsAndValues, place: number): void {
    this.#bytes += listpackStringBytes(buffer, starts[place], ends[place]);
  }
}
