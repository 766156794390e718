/**
 * What an index keeps of a document, so that it can remove the postings again and read fields without the keyspace:
 *
 *   | key length u32 | deadline f64 | key | field ... |
 *   field:  | number of values + 1, or 0 if it is missing, u32 | ( length u32 | value ) ... |
 */
import type { MapEntry } from "@ferrite/storage";
import type { Document, FieldValues } from "../commands/document-reader.ts";
import { byteString, writeByteString } from "../../engine/resp/byte-strings.ts";

const HEAD_BYTES = 12;
const COUNT_BYTES = 4;

export function encodeRecord(key: string, { values, deadlineMs }: Document): Buffer {
  let sizeBytes = HEAD_BYTES + key.length + values.length * COUNT_BYTES;
  for (const texts of values)
    for (const text of texts ?? []) sizeBytes += COUNT_BYTES + text.length;
  const record = Buffer.allocUnsafe(sizeBytes);
  record.writeUInt32LE(key.length, 0);
  record.writeDoubleLE(deadlineMs, COUNT_BYTES);
  writeByteString(key, record, HEAD_BYTES);
  let at = HEAD_BYTES + key.length;
  for (const texts of values) {
    at = record.writeUInt32LE(texts ? texts.length + 1 : 0, at);
    for (const text of texts ?? []) {
      at = record.writeUInt32LE(text.length, at);
      writeByteString(text, record, at);
      at += text.length;
    }
  }
  return record;
}

/** Decodes only what is asked for. It points into the memory of the indexes, and is valid until one of them changes. */
export class DocumentRecord {
  readonly #buffer: Buffer;
  readonly #start: number;
  readonly #keyEnd: number;
  readonly #end: number;
  readonly #fields: (readonly string[] | null | undefined)[] = [];
  /** The positions of the fields that have been reached so far. */
  readonly #starts: number[];

  constructor({ buffer, valueStart, valueEnd }: MapEntry) {
    this.#buffer = buffer;
    this.#start = valueStart;
    this.#keyEnd = valueStart + HEAD_BYTES + buffer.readUInt32LE(valueStart);
    this.#end = valueEnd;
    this.#starts = [this.#keyEnd];
  }

  get key(): string {
    return byteString(this.#buffer, this.#start + HEAD_BYTES, this.#keyEnd);
  }

  get deadlineMs(): number {
    return this.#buffer.readDoubleLE(this.#start + COUNT_BYTES);
  }

  /** The size of the fields. */
  get sizeBytes(): number {
    return this.#end - this.#keyEnd;
  }

  valuesOf(field: number): readonly string[] | null {
    const known = this.#fields[field];
    if (known !== undefined) return known;
    const starts = this.#starts;
    while (starts.length <= field) starts.push(this.#read(starts.at(-1)!, null));
    const at = starts[field];
    const texts = at === this.#end || this.#buffer.readUInt32LE(at) === 0 ? null : [];
    this.#read(at, texts);
    this.#fields[field] = texts;
    return texts;
  }

  allValues(fieldCount: number): FieldValues {
    return Array.from({ length: fieldCount }, (_, field) => this.valuesOf(field));
  }

  /** Adds the values of the field at `start` to `texts`, and returns the position of the next field. */
  #read(start: number, texts: string[] | null): number {
    if (start === this.#end) return start;
    const buffer = this.#buffer;
    let at = start + COUNT_BYTES;
    for (let left = buffer.readUInt32LE(start) - 1; left > 0; left--) {
      const from = at + COUNT_BYTES;
      at = from + buffer.readUInt32LE(at);
      texts?.push(byteString(buffer, from, at));
    }
    return at;
  }
}
