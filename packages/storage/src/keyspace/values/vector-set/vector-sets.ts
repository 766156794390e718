/**
 * Vector sets. Each has two trees: by name, and by ID, which is insertion order.
 *
 * An ID always refers to the same vector, because an element whose vector changes gets a new, higher ID. So an external index only has to
 * read the new IDs, and a lookup of a stale ID finds nothing.
 *
 * `open` selects a set and loads its head into this object. Later calls operate on that set. `find`, `toId`, `seek` and `next` move to an element, whose location is valid until
 * the next change.
 */
import { treeAssertion } from "../../entries/errors.ts";
import { wholeOf, NO_BYTES, type EntryRef, type ByteRange } from "../../entries/ports.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { checkTree } from "../../pages/whole-tree.ts";
import { TreeCursor, type TreeElement } from "../../pages/tree-walk.ts";
import { ENCODING_PAGED, TreesInValue, type CollectionEntries } from "../collection-entries.ts";
import {
  ROW_HEAD_BYTES,
  ROW_ID_BYTES,
  rowIdAt,
  Quantization,
  VECTOR_SET_HEAD_BYTES,
  vectorBytes,
  VectorSetHead,
  RowKey,
  VectorRow,
  type StoredVector,
  type VectorForm,
} from "./vector-set-format.ts";
import type { Journal } from "../../journal.ts";
import { ValueType } from "../value-type.ts";

const demand = treeAssertion("the pages of a vector set:");

const NAME_LEAF_BYTES = 1000;
/**
 * Leaves are large, because rows (elements with their vectors) are long and a nearest-neighbour search reads them
 * sequentially.
 */
const ROW_LEAF_BYTES = 8000;

/** Frees, copies, measures and validates the trees of vector sets. */
class VectorSetTrees extends TreesInValue {
  readonly names: PageTree;
  readonly rows: PageTree;
  readonly #entries: CollectionEntries;
  readonly #head: VectorSetHead = new VectorSetHead();

  constructor(entries: CollectionEntries) {
    const { pages } = entries;
    const names = new PageTree(pages, {
      element: "pair",
      valueBytes: ROW_ID_BYTES,
      leafBytesMax: NAME_LEAF_BYTES,
    });
    const rows = new PageTree(pages, {
      element: "pair",
      keyBytesMin: ROW_ID_BYTES,
      leafBytesMax: ROW_LEAF_BYTES,
    });
    super(entries, [names, rows]);
    this.#entries = entries;
    this.names = names;
    this.rows = rows;
  }

  /** Gives an imported or copied set a `uid` of its own: a page number, because those are never reused. */
  imported(ref: EntryRef): void {
    const { live } = this.#entries;
    const head = this.#head.read(live, ref);
    head.uid = head.rows.id;
    head.write(live);
  }

  override separate(ref: EntryRef): void {
    super.separate(ref);
    this.imported(ref);
  }

  override check(ref: EntryRef): number {
    const { live, pages } = this.#entries;
    demand(live.store.entries.valueLength(ref) === VECTOR_SET_HEAD_BYTES, "its head is cut");
    const head = this.#head.read(live, ref);
    demand(head.quantization <= Quantization.Bit && head.dimensions > 0, "its form is unknown");
    demand(head.names.count === head.rows.count && head.rows.count > 0, "it counts wrongly");
    const count =
      checkTree(pages, this.names.shape, head.names) + checkTree(pages, this.rows.shape, head.rows);
    this.#checkRows(head);
    return count;
  }

  /** Verifies that each row is complete and that its name maps to its ID. */
  #checkRows(head: VectorSetHead): void {
    const rows = new TreeCursor(this.#entries.pages, this.rows.shape, head.rows);
    const vector = ROW_HEAD_BYTES + vectorBytes(head);
    let attributes = 0;
    let id = 0;
    for (rows.toRank(0); rows.isAtElement; rows.next()) {
      const { buffer, keyStart, keyEnd, valueStart, valueEnd } = rows.at;
      demand(keyEnd - keyStart === ROW_ID_BYTES, "an id is cut");
      const name = valueStart + vector;
      demand(name < valueEnd && endAt(buffer, name) <= valueEnd, "an element is cut");
      const start = startAt(buffer, name);
      demand(
        this.names.find(head.names, buffer, start, start + lengthAt(buffer, name)) &&
          startsWith(this.names.at.buffer, this.names.at.valueStart, buffer, keyStart, keyEnd),
        "a name leads to another element",
      );
      if (endAt(buffer, name) < valueEnd) attributes += 1;
      id = rowIdAt(buffer, keyStart);
    }
    demand(id <= head.newestId && attributes === head.attributes, "it counts wrongly");
  }
}

const TYPE_BYTE: number = (ENCODING_PAGED << 4) | ValueType.VectorSet;

const NO_RANGE: ByteRange = { buffer: NO_BYTES, start: 0, end: 0 };

/** A listener for external indexes. They can discover new elements by their higher IDs, but must be notified of removals. */
export interface ElementListener {
  /** The element was removed, or its vector was replaced under a new ID. Not called when a whole set is deleted. */
  elementRemoved(uid: number, id: number): void;
  /** The keyspace was cleared, so `uid` values will be reused. */
  allRemoved(): void;
}

export class VectorSets extends VectorSetHead {
  changeListener: ElementListener | null = null;
  readonly paged: VectorSetTrees;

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
  readonly #walk: TreeCursor;
  readonly #names: TreeCursor;
  readonly #key: RowKey = new RowKey();
  readonly #row: VectorRow = new VectorRow();
  #vectorBytes = 0;
  #isBefore = false;
  readonly #journal: Journal;

  constructor(entries: CollectionEntries, journal: Journal) {
    super();
    this.#journal = journal;
    this.#entries = entries;
    this.paged = new VectorSetTrees(entries);
    this.#walk = new TreeCursor(entries.pages, this.paged.rows.shape, this.rows);
    this.#names = new TreeCursor(entries.pages, this.paged.names.shape, this.names);
  }

  open(ref: EntryRef): void {
    this.read(this.#entries.live, ref);
    this.#vectorBytes = vectorBytes(this);
  }

  /** Replaces the key's value with an empty set and opens it. The caller must add an element immediately. */
  make(key: ByteRange, form: VectorForm, nowMs: number): void {
    this.clear(form);
    this.ref = this.#entries.make(key, TYPE_BYTE, VECTOR_SET_HEAD_BYTES, nowMs);
    this.write(this.#entries.live);
    this.#vectorBytes = vectorBytes(form);
  }

  get count(): number {
    return this.rows.count;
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
    const { names } = this.paged;
    if (!names.find(this.names, name, start, end)) return false;
    return this.toId(rowIdAt(names.at.buffer, names.at.valueStart));
  }

  toId(id: number): boolean {
    const { rows } = this.paged;
    const { buffer, start, end } = this.#key.set(id);
    return rows.find(this.rows, buffer, start, end) && this.#stand(rows.at);
  }

  /** Moves to the element at this rank in insertion order. It must exist. */
  seek(rank: number): void {
    this.paged.rows.seek(this.rows, rank);
    this.#stand(this.paged.rows.at);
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
    const { names, rows } = this.paged;
    const isNew = !this.find(name.buffer, name.start, name.end);
    let kept = attribute ?? NO_RANGE;
    if (!isNew) {
      if (attribute === null) kept = this.#copyAttribute();
      if (this.attributeStart < this.attributeEnd) this.attributes -= 1;
      rows.removeFound(this.rows);
      this.#reportRemoval(this.uid, this.id);
    }
    if (kept.start < kept.end) this.attributes += 1;
    this.newestId += 1;
    const key = this.#key.set(this.newestId);
    rows.put(this.rows, key, this.#row.set(vector, name, kept));
    names.put(this.names, name, key);
    // The numbers of tree pages are never reused, so the first root's number is a unique ID.
    if (this.uid === 0) this.uid = this.rows.id;
    this.write(this.#entries.live);
    return isNew;
  }

  /** Replaces the attribute of the element last found. An empty range removes it. */
  setAttribute(attribute: ByteRange): void {
    const length = this.attributeEnd - this.attributeStart;
    if (length > 0) this.attributes -= 1;
    if (attribute.start < attribute.end) this.attributes += 1;
    const { rows } = this.paged;
    const offset = this.attributeStart - rows.at.valueStart;
    rows.spliceValue(this.rows, offset, length, attribute);
    this.write(this.#entries.live);
  }

  /** Returns whether the element existed. Removing the last element removes the key. */
  delete(name: Uint8Array, start: number, end: number): boolean {
    if (!this.find(name, start, end)) return false;
    if (this.attributeStart < this.attributeEnd) this.attributes -= 1;
    this.paged.rows.removeFound(this.rows);
    this.#reportRemoval(this.uid, this.id);
    this.paged.names.delete(this.names, name, start, end);
    this.write(this.#entries.live);
    if (this.rows.count === 0) this.#entries.remove(this.ref);
    return true;
  }

  #reportRemoval(uid: number, id: number): void {
    const listener = this.changeListener;
    if (listener !== null) this.#journal.afterCommit(() => listener.elementRemoved(uid, id));
  }

  #copyAttribute(): ByteRange {
    return wholeOf(Buffer.from(this.buffer.subarray(this.attributeStart, this.attributeEnd)));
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
