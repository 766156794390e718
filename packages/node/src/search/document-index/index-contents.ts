/**
 * The documents of one index. Each has an ID that is local to this node, and a record from which its postings can be removed again:
 *
 *   | key length u32 | deadline f64 | key | field values as JSON |
 */
import { OrderedMaps, type OrderedMap } from "@ferrite/storage";
import { byteString, writeByteString } from "../../engine/resp/byte-strings.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import { stopWordsOf } from "../../engine/search/terms.ts";
import { InvalidDocument, type Document, type FieldValues } from "./document-reader.ts";
import { FieldVectors, type VectorPorts } from "./field-vectors.ts";
import { idKey, Postings, termsOf, type IdRun } from "./postings.ts";

const RECORD_HEAD_BYTES = 12;
const LEAF_BYTES = 1000;

export interface DocumentRecord {
  readonly values: FieldValues;
  readonly deadlineMs: number;
  readonly sizeBytes: number;
}

export class IndexContents {
  readonly definition: IndexDefinition;
  readonly stopWords: ReadonlySet<string>;
  /** Indexed by field position. */
  readonly postings: readonly Postings[];
  readonly vectors: ReadonlyMap<number, FieldVectors>;
  lastFailure: { readonly key: string; readonly reason: string } | null = null;
  readonly #maps = new OrderedMaps();
  readonly #ids: OrderedMap = this.#maps.newMap({ element: "pair", leafBytesMax: LEAF_BYTES });
  readonly #records: OrderedMap = this.#maps.newMap({ element: "pair", leafBytesMax: LEAF_BYTES });
  readonly #failed: OrderedMap = this.#maps.newMap({ element: "key", leafBytesMax: LEAF_BYTES });
  readonly #deadlines = new Postings(this.#maps);
  readonly #freeIds: number[] = [];

  constructor(definition: IndexDefinition, ports: VectorPorts) {
    this.definition = definition;
    this.stopWords = stopWordsOf(definition);
    this.postings = definition.fields.map(() => new Postings(this.#maps));
    this.vectors = new Map(
      definition.fields.flatMap((field, position) =>
        field.type === "VECTOR" ? [[position, new FieldVectors(field, this.#maps, ports)]] : [],
      ),
    );
  }

  get documentCount(): number {
    return this.#records.size;
  }

  get failureCount(): number {
    return this.#failed.size;
  }

  /** Excludes the memory of the vector thread. */
  get usedBytes(): number {
    return this.#maps.dataBytes;
  }

  all(): IdRun {
    return { map: this.#records, start: 0, end: this.documentCount };
  }

  /** The documents of which the key or a field may have expired. */
  due(nowMs: number): IdRun {
    return this.#deadlines.between(0, nowMs);
  }

  keyOf(id: number): string | null {
    const entry = this.#records.get(idKey(id));
    if (entry === null) return null;
    const start = entry.valueStart + RECORD_HEAD_BYTES;
    return byteString(entry.buffer, start, start + entry.buffer.readUInt32LE(entry.valueStart));
  }

  recordOf(id: number): DocumentRecord {
    const { buffer, valueStart, valueEnd } = this.#records.get(idKey(id))!;
    const start = valueStart + RECORD_HEAD_BYTES + buffer.readUInt32LE(valueStart);
    return {
      values: JSON.parse(byteString(buffer, start, valueEnd)) as FieldValues,
      deadlineMs: buffer.readDoubleLE(valueStart + 4),
      sizeBytes: valueEnd - start,
    };
  }

  /** Null removes the key. */
  update(key: string, read: Document | InvalidDocument | null): void {
    const isInvalid = read instanceof InvalidDocument;
    if (isInvalid) {
      this.#failed.set(key);
      this.lastFailure = { key, reason: read.message };
    } else this.#failed.delete(key);
    const after = isInvalid ? null : read;
    const known = this.#ids.get(key);
    if (known === null && after === null) return;
    const id = known?.buffer.readUInt32BE(known.valueStart) ?? this.#newId(key);
    this.#updateFields(id, known === null ? null : this.recordOf(id), after);
    if (after !== null) return this.#records.set(idKey(id), encodeRecord(key, after));
    this.#records.delete(idKey(id));
    this.#ids.delete(key);
    if (this.documentCount === 0) this.#freeIds.length = 0;
    else this.#freeIds.push(id);
  }

  close(): void {
    for (const vectors of this.vectors.values()) vectors.close();
  }

  /** If no ID is free, exactly the IDs below the document count are in use. */
  #newId(key: string): number {
    const id = this.#freeIds.pop() ?? this.documentCount;
    this.#ids.set(key, Buffer.from(idKey(id), "latin1"));
    return id;
  }

  #updateFields(id: number, before: DocumentRecord | null, after: Document | null): void {
    this.#deadlines.update(id, deadlinesOf(before), deadlinesOf(after));
    for (const [position, field] of this.definition.fields.entries()) {
      if (field.type === "VECTOR") {
        this.vectors.get(position)!.update(id, after?.vectors.get(position));
        continue;
      }
      const old = before?.values[position] ?? [];
      const now = after?.values[position] ?? [];
      const isSame = old.length === now.length && old.every((value, at) => value === now[at]);
      if (isSame || !field.isIndexed) continue;
      const [oldTerms, newTerms] = [old, now].map((values) =>
        field.type === "NUMERIC" ? values.map(Number) : termsOf(field, values, this.stopWords),
      );
      this.postings[position].update(id, oldTerms, newTerms);
    }
  }
}

function deadlinesOf(document: { readonly deadlineMs: number } | null): number[] {
  return document === null || document.deadlineMs === 0 ? [] : [document.deadlineMs];
}

function encodeRecord(key: string, { values, deadlineMs }: Document): Buffer {
  const text = key + JSON.stringify(values);
  const record = Buffer.allocUnsafe(RECORD_HEAD_BYTES + text.length);
  record.writeUInt32LE(key.length, 0);
  record.writeDoubleLE(deadlineMs, 4);
  writeByteString(text, record, RECORD_HEAD_BYTES);
  return record;
}
