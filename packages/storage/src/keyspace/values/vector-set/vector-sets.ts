/**
 * Vector sets. Each has two trees: by name, and by ID, which is insertion order.
 *
 * An ID always refers to the same vector, because an element whose vector changes gets a new, higher ID. So an external index only has to
 * read the new IDs, and a lookup of a stale ID finds nothing.
 *
 * `open` selects a set, and later calls operate on it. `find`, `toId`, `seek` and `next` move to an element, whose location is valid until
 * the next change.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { startAt, lengthAt } from "../../pages/prefixed.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import type { TreeElement } from "../../pages/tree-walk.ts";
import type { Journal } from "../../journal.ts";
import { ENCODING_PAGED, type CollectionEntries } from "../collection-entries.ts";
import type { PagedValue } from "../paged-value.ts";
import { ValueType } from "../value-type.ts";
import { ROW_HEAD_BYTES, RowKey, rowIdAt, VectorRow, type StoredVector } from "./vector-row.ts";
import {
  VECTOR_SET_HEAD_BYTES,
  vectorBytes,
  VectorSetHead,
  type Quantization,
  type VectorForm,
} from "./vector-set-head.ts";
import { VectorSetTrees } from "./vector-set-trees.ts";

const TYPE_BYTE: number = (ENCODING_PAGED << 4) | ValueType.VectorSet;
const NO_BYTES = Buffer.alloc(0);
const NO_RANGE: ByteRange = { buffer: NO_BYTES, start: 0, end: 0 };

/** A listener for external indexes. They can discover new elements by their higher IDs, but must be notified of removals. */
export interface ElementListener {
  /** The element was removed, or its vector was replaced under a new ID. Not called when a whole set is deleted. */
  elementRemoved(uid: number, id: number): void;
  /** The keyspace was cleared, so `uid` values will be reused. */
  allRemoved(): void;
}

export class VectorSets implements VectorForm {
  changeListener: ElementListener | null = null;
  readonly paged: PagedValue;

  /** The ID and location of the current element. */
  id = 0;
  buffer: Buffer = NO_BYTES;
  vectorStart = 0;
  vectorEnd = 0;
  nameStart = 0;
  nameEnd = 0;
  /** An empty range means that the element has no attribute. */
  attributeStart = 0;
  attributeEnd = 0;

  readonly #entries: CollectionEntries;
  readonly #trees: VectorSetTrees;
  readonly #head: VectorSetHead = new VectorSetHead();
  readonly #walk: TreeCursor;
  readonly #names: TreeCursor;
  readonly #key: RowKey = new RowKey();
  readonly #row: VectorRow = new VectorRow();
  #vectorBytes = 0;
  #isBefore = false;
  readonly #journal: Journal;

  constructor(entries: CollectionEntries, journal: Journal) {
    this.#journal = journal;
    this.#entries = entries;
    this.#trees = new VectorSetTrees(entries);
    this.paged = this.#trees;
    this.#walk = new TreeCursor(entries.pages, this.#trees.rows.shape, this.#head.rows);
    this.#names = new TreeCursor(entries.pages, this.#trees.names.shape, this.#head.names);
  }

  open(ref: EntryRef): void {
    this.#head.read(this.#entries.live, ref);
    this.#vectorBytes = vectorBytes(this.#head);
  }

  /** Replaces the key's value with an empty set and opens it. The caller must add an element immediately. */
  make(key: ByteRange, form: VectorForm, nowMs: number): void {
    this.#head.begin(form);
    this.#head.ref = this.#entries.make(key, TYPE_BYTE, VECTOR_SET_HEAD_BYTES, nowMs);
    this.#head.write(this.#entries.live);
    this.#vectorBytes = vectorBytes(form);
  }

  get quantization(): Quantization {
    return this.#head.quantization;
  }

  get links(): number {
    return this.#head.links;
  }

  get dimensions(): number {
    return this.#head.dimensions;
  }

  get inputDimensions(): number {
    return this.#head.inputDimensions;
  }

  get count(): number {
    return this.#head.rows.count;
  }

  /** The number of elements with an attribute. */
  get attributes(): number {
    return this.#head.attributes;
  }

  /** Differs for every set, including copies. Values are reused only after the keyspace is cleared. */
  get uid(): number {
    return this.#head.uid;
  }

  /** The highest ID assigned so far. */
  get newestId(): number {
    return this.#head.newestId;
  }

  /** The Euclidean norm of the current vector before normalization. */
  get norm(): number {
    return this.buffer.readFloatLE(this.vectorStart - ROW_HEAD_BYTES);
  }

  /** The magnitude that 127 represents in 8-bit quantization. */
  get range(): number {
    return this.buffer.readFloatLE(this.vectorStart - ROW_HEAD_BYTES / 2);
  }

  find(name: Uint8Array, start: number, end: number): boolean {
    const { names } = this.#trees;
    if (!names.find(this.#head.names, name, start, end)) return false;
    return this.toId(rowIdAt(names.at.buffer, names.at.valueStart));
  }

  toId(id: number): boolean {
    const { rows } = this.#trees;
    const { buffer, start, end } = this.#key.set(id);
    return rows.find(this.#head.rows, buffer, start, end) && this.#stand(rows.at);
  }

  /** Moves to the element at this rank in insertion order. It must exist. */
  seek(rank: number): void {
    this.#trees.rows.seek(this.#head.rows, rank);
    this.#stand(this.#trees.rows.at);
  }

  /** Moves to before the first element with an ID of at least `fromId`. */
  begin(fromId = 0): void {
    const { buffer, start, end } = this.#key.set(fromId);
    this.#walk.toKey(buffer, start, end);
    this.#isBefore = true;
  }

  /** Advances in insertion order. Returns false at the end. */
  next(): boolean {
    if (!this.#isBefore) this.#walk.next();
    this.#isBefore = false;
    return this.#walk.isAtElement && this.#stand(this.#walk.at);
  }

  /** Visits the names at or after `from` in byte order, until `visit` returns false. */
  visitNames(
    from: ByteRange,
    visit: (buffer: Buffer, start: number, end: number) => boolean,
  ): void {
    const names = this.#names;
    names.toKey(from.buffer, from.start, from.end);
    while (names.isAtElement && visit(names.at.buffer, names.at.keyStart, names.at.keyEnd)) {
      names.next();
    }
  }

  /** Sets an element's vector and attribute, and returns true if it is new. A null attribute keeps the existing one. */
  put(name: ByteRange, vector: StoredVector, attribute: ByteRange | null): boolean {
    const head = this.#head;
    const { names, rows } = this.#trees;
    const isNew = !this.find(name.buffer, name.start, name.end);
    let kept = attribute ?? NO_RANGE;
    if (!isNew) {
      if (attribute === null) kept = this.#copyAttribute();
      if (this.attributeStart < this.attributeEnd) head.attributes -= 1;
      rows.removeFound(head.rows);
      this.#reportRemoval(head.uid, this.id);
    }
    if (kept.start < kept.end) head.attributes += 1;
    head.newestId += 1;
    const key = this.#key.set(head.newestId);
    rows.put(head.rows, key, this.#row.set(vector, name, kept));
    names.put(head.names, name, key);
    // The numbers of tree pages are never reused, so the first root's number is a unique ID.
    if (head.uid === 0) head.uid = head.rows.id;
    head.write(this.#entries.live);
    return isNew;
  }

  /** Replaces the attribute of the element last found. An empty range removes it. */
  setAttribute(attribute: ByteRange): void {
    const head = this.#head;
    const length = this.attributeEnd - this.attributeStart;
    if (length > 0) head.attributes -= 1;
    if (attribute.start < attribute.end) head.attributes += 1;
    const { rows } = this.#trees;
    const offset = this.attributeStart - rows.at.valueStart;
    rows.spliceValue(head.rows, offset, length, attribute);
    head.write(this.#entries.live);
  }

  /** Returns whether the element existed. Removing the last element removes the key. */
  delete(name: Uint8Array, start: number, end: number): boolean {
    if (!this.find(name, start, end)) return false;
    const head = this.#head;
    if (this.attributeStart < this.attributeEnd) head.attributes -= 1;
    this.#trees.rows.removeFound(head.rows);
    this.#reportRemoval(head.uid, this.id);
    this.#trees.names.delete(head.names, name, start, end);
    head.write(this.#entries.live);
    if (head.rows.count === 0) this.#entries.remove(head.ref);
    return true;
  }

  #reportRemoval(uid: number, id: number): void {
    const listener = this.changeListener;
    if (listener !== null) this.#journal.afterCommit(() => listener.elementRemoved(uid, id));
  }

  #copyAttribute(): ByteRange {
    const buffer = Buffer.from(this.buffer.subarray(this.attributeStart, this.attributeEnd));
    return { buffer, start: 0, end: buffer.length };
  }

  #stand(at: TreeElement): true {
    const { buffer } = at;
    this.buffer = buffer;
    this.id = rowIdAt(buffer, at.keyStart);
    this.vectorStart = at.valueStart + ROW_HEAD_BYTES;
    this.vectorEnd = this.vectorStart + this.#vectorBytes;
    this.nameStart = startAt(buffer, this.vectorEnd);
    this.nameEnd = this.nameStart + lengthAt(buffer, this.vectorEnd);
    this.attributeStart = this.nameEnd;
    this.attributeEnd = at.valueEnd;
    return true;
  }
}
