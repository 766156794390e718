/** The documents of one index. Each has an ID that is local to this node, and a record. */
import { OrderedMaps, type MapEntry, type OrderedMap } from "@ferrite/storage";
import { scoreAt } from "../../engine/commands/geo/cells.ts";
import type { IndexDefinition, IndexField } from "../../engine/search/index-definition.ts";
import { tagsOf } from "../../engine/search/terms.ts";
import { InvalidDocument, parsePosition, type Document } from "../commands/document-reader.ts";
import { DocumentRecord, encodeRecord } from "./document-record.ts";
import { DocumentWords } from "./document-words.ts";
import { FieldVectors, type VectorPorts } from "./field-vectors.ts";
import { idAt, idKey, Postings, type IdRun } from "./postings.ts";

const LEAF_BYTES = 1000;

type IndexedValues = Pick<Document, "values" | "deadlineMs">;

export class IndexContents {
  readonly definition: IndexDefinition;
  readonly text: DocumentWords;
  /** The tags, numbers and positions, by field position. */
  readonly postings: readonly Postings[];
  readonly vectors: ReadonlyMap<number, FieldVectors>;
  lastFailure: { readonly key: string; readonly reason: string } | null = null;
  /** The factor of each document's score, by ID. It is NaN for an ID that is not in use. */
  factors: Float32Array = new Float32Array(0);
  /** See `WordCounts`. */
  lengths: Uint32Array = new Uint32Array(0);
  frequencyMaxima: Uint32Array = new Uint32Array(0);
  totalLength = 0;
  readonly #maps: OrderedMaps;
  /** The ID of each document, by key. */
  readonly ids: OrderedMap;
  readonly #records: OrderedMap;
  /** The reason for each key that could not be indexed. */
  readonly failed: OrderedMap;
  readonly words: Postings;
  readonly stems: Postings;
  readonly #deadlines: Postings;
  readonly #freeIds: number[] = [];

  /** A small index lives in the memory of `host`, so that a thousand of them take little. */
  constructor(definition: IndexDefinition, ports: VectorPorts, host: OrderedMaps) {
    this.#maps = new OrderedMaps(host);
    this.ids = this.#maps.newMap({ element: "pair", leafBytesMax: LEAF_BYTES });
    this.#records = this.#maps.newMap({ element: "pair", leafBytesMax: LEAF_BYTES });
    this.failed = this.#maps.newMap({ element: "pair", leafBytesMax: LEAF_BYTES });
    this.words = new Postings(this.#maps, "pair");
    this.stems = new Postings(this.#maps, "pair");
    this.#deadlines = new Postings(this.#maps);
    this.definition = definition;
    this.text = new DocumentWords(definition);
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

  /** Excludes the memory of the vector thread. */
  get usedBytes(): number {
    return this.#maps.dataBytes + 3 * this.factors.byteLength;
  }

  get postingCount(): number {
    return this.postings.reduce((sum, { size }) => sum + size, this.words.size + this.stems.size);
  }

  allIds(): Uint32Array {
    const { factors } = this;
    const ids = new Uint32Array(this.documentCount);
    for (let id = 0, count = 0; count < ids.length; id++) {
      if (!Number.isNaN(factors[id])) ids[count++] = id;
    }
    return ids;
  }

  isInUse(id: number): boolean {
    return id < this.factors.length && !Number.isNaN(this.factors[id]);
  }

  /** Visits the documents in key order for as long as `visit` returns true. It must not use any map of the index. */
  walkByKey(visit: (id: number, key: MapEntry) => boolean): void {
    let entry = this.ids.at(0);
    while (entry !== null && visit(idAt(entry.buffer, entry.valueStart), entry))
      entry = this.ids.next();
  }

  idOfKey(key: string): number | null {
    const entry = this.ids.get(key);
    return entry && idAt(entry.buffer, entry.valueStart);
  }

  /** The documents of which the key or a field may have expired. */
  due(nowMs: number): IdRun {
    return this.#deadlines.between(0, nowMs);
  }

  recordOf(id: number): DocumentRecord {
    return new DocumentRecord(this.#records.get(idKey(id))!);
  }

  /** Null removes the key. */
  update(key: string, read: Document | InvalidDocument | null): void {
    const isInvalid = read instanceof InvalidDocument;
    if (isInvalid) {
      this.failed.set(key, Buffer.from(read.message, "latin1"));
      this.lastFailure = { key, reason: read.message };
    } else this.failed.delete(key);
    const after = isInvalid ? null : read;
    const known = this.idOfKey(key);
    if (known === null && after === null) return;
    const id = known ?? this.#newId(key);
    const old = known === null ? null : this.recordOf(id);
    const { length } = this.definition.fields;
    const before = old && { values: old.allValues(length), deadlineMs: old.deadlineMs };
    this.#updateFields(id, before, after);
    this.factors[id] = after?.factor ?? NaN;
    if (after !== null) return this.#records.set(idKey(id), encodeRecord(key, after));
    this.#records.delete(idKey(id));
    this.ids.delete(key);
    this.#freeIds.push(id);
    if (this.documentCount > 0) return;
    this.#freeIds.length = 0;
    this.#resize(0);
  }

  close(): void {
    for (const vectors of this.vectors.values()) vectors.close();
    this.#maps.close();
  }

  /** If no ID is free, exactly the IDs below the document count are in use. */
  #newId(key: string): number {
    const id = this.#freeIds.pop() ?? this.documentCount;
    this.ids.set(key, Buffer.from(idKey(id), "latin1"));
    if (id === this.factors.length) this.#resize(id + (id >>> 2) + 16);
    return id;
  }

  #resize(length: number): void {
    const { factors, lengths, frequencyMaxima } = this;
    this.factors = new Float32Array(length).fill(NaN);
    this.lengths = new Uint32Array(length);
    this.frequencyMaxima = new Uint32Array(length);
    if (length === 0) return;
    this.factors.set(factors);
    this.lengths.set(lengths);
    this.frequencyMaxima.set(frequencyMaxima);
  }

  #updateFields(id: number, before: IndexedValues | null, after: Document | null): void {
    this.#deadlines.update(id, deadlinesOf(before), deadlinesOf(after));
    let isTextChanged = false;
    for (const [position, field] of this.definition.fields.entries()) {
      if (field.type === "VECTOR") {
        this.vectors.get(position)!.update(id, after?.vectors.get(position));
        continue;
      }
      const old = before?.values[position] ?? [];
      const now = after?.values[position] ?? [];
      const isSame = old.length === now.length && old.every((value, at) => value === now[at]);
      if (isSame) continue;
      if (field.type === "TEXT") isTextChanged = true;
      else this.postings[position].update(id, termsOf(field, old), termsOf(field, now));
    }
    if (!isTextChanged) return;
    const [old, now] = [before, after].map((document) => this.text.count(document?.values ?? []));
    this.words.updatePairs(id, old.words, now.words);
    this.stems.updatePairs(id, old.stems, now.stems);
    this.totalLength += now.length - old.length;
    this.lengths[id] = now.length;
    this.frequencyMaxima[id] = now.frequencyMax;
  }
}

/** Returns the terms under which the values of a TAG, NUMERIC or GEO field are indexed. */
export function termsOf(field: IndexField, values: readonly string[]): (string | number)[] {
  if (!field.isIndexed) return [];
  if (field.type === "TAG") return values.flatMap((value) => tagsOf(value, field));
  return values.map((value) =>
    field.type === "GEO" ? scoreAt(parsePosition(value)!) : Number(value),
  );
}

function deadlinesOf(document: { readonly deadlineMs: number } | null): number[] {
  return document === null || document.deadlineMs === 0 ? [] : [document.deadlineMs];
}
