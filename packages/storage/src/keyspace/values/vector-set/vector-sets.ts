/**
 * Elements with vectors and attributes, in the order in which they came. Always in two trees: by name, and by id.
 *
 * An id stands for one vector for good: an element that gets another one gets another id, too, which is higher than all before
 * it. So whoever keeps an index of them has to read what is new alone, and finds that what is gone is gone.
 *
 * A set is opened, and what follows is about that one until the next is opened. `find`, `toId`, `seek` and `next` lead to an
 * element; where it lies can be read until something changes.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { startAt, lengthAt } from "../../pages/prefixed.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import type { TreeElement } from "../../pages/tree-walk.ts";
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

/** Who keeps an index of elements. What is new has higher ids; of what goes it has to hear. */
export interface ElementHearer {
  /** The element `id` of the set `uid` is gone, or has another vector under another id. Not told when a whole set goes. */
  elementRemoved(uid: number, id: number): void;
  /** All keys are gone, and sets get their numbers anew. */
  allRemoved(): void;
}

export class VectorSets implements VectorForm {
  hearer: ElementHearer | null = null;
  readonly paged: PagedValue;

  /** The element to which the last call has led, and where it lies. */
  id = 0;
  buffer: Buffer = NO_BYTES;
  vectorStart = 0;
  vectorEnd = 0;
  nameStart = 0;
  nameEnd = 0;
  /** Where both are the same it has none. */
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

  constructor(entries: CollectionEntries) {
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

  /** Makes a set without elements in the place of what the key has, and opens it. One has to follow at once. */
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

  /** Elements. */
  get count(): number {
    return this.#head.rows.count;
  }

  /** Those that have an attribute. */
  get attributes(): number {
    return this.#head.attributes;
  }

  /** Another one for each set that is made, also by copying; only when all keys are removed at once do they begin anew. */
  get uid(): number {
    return this.#head.uid;
  }

  /** The highest id that was given. */
  get newestId(): number {
    return this.#head.newestId;
  }

  /** The length that the vector had in space before it was brought to 1. */
  get norm(): number {
    return this.buffer.readFloatLE(this.vectorStart - ROW_HEAD_BYTES);
  }

  /** What the largest number of eight bits, 127, stands for. */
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

  /** To the element of this rank by age, which has to be there. */
  seek(rank: number): void {
    this.#trees.rows.seek(this.#head.rows, rank);
    this.#stand(this.#trees.rows.at);
  }

  /** Puts it before the first element, or the first that has this id or a higher one. */
  begin(fromId = 0): void {
    const { buffer, start, end } = this.#key.set(fromId);
    this.#walk.toKey(buffer, start, end);
    this.#isBefore = true;
  }

  /** To the next element by age, or false behind the last one. */
  next(): boolean {
    if (!this.#isBefore) this.#walk.next();
    this.#isBefore = false;
    return this.#walk.isAtElement && this.#stand(this.#walk.at);
  }

  /** Visits names in the order of their bytes, from the first that is `from` or comes behind it, until `visit` says false. */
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

  /** Gives an element a vector, and an attribute unless that is null: then it keeps what it has. True when it is new. */
  put(name: ByteRange, vector: StoredVector, attribute: ByteRange | null): boolean {
    const head = this.#head;
    const { names, rows } = this.#trees;
    const isNew = !this.find(name.buffer, name.start, name.end);
    let kept = attribute ?? NO_RANGE;
    if (!isNew) {
      if (attribute === null) kept = this.#copyAttribute();
      if (this.attributeStart < this.attributeEnd) head.attributes -= 1;
      rows.removeFound(head.rows);
      this.hearer?.elementRemoved(head.uid, this.id);
    }
    if (kept.start < kept.end) head.attributes += 1;
    head.newestId += 1;
    const key = this.#key.set(head.newestId);
    rows.put(head.rows, key, this.#row.set(vector, name, kept));
    names.put(head.names, name, key);
    // Numbers of pages are given once.
    if (head.uid === 0) head.uid = head.rows.id;
    head.write(this.#entries.live);
    return isNew;
  }

  /** Gives the element that `find` has led to another attribute; an empty one takes it away. */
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

  /** Removes an element; true when it was there. With the last one goes the key. */
  delete(name: Uint8Array, start: number, end: number): boolean {
    if (!this.find(name, start, end)) return false;
    const head = this.#head;
    if (this.attributeStart < this.attributeEnd) head.attributes -= 1;
    this.#trees.rows.removeFound(head.rows);
    this.hearer?.elementRemoved(head.uid, this.id);
    this.#trees.names.delete(head.names, name, start, end);
    head.write(this.#entries.live);
    if (head.rows.count === 0) this.#entries.remove(head.ref);
    return true;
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
