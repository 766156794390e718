/**
 * Hashes. A small hash is packed into one byte string in insertion order, and a large (paged) one is a B+ tree ordered
 * by the hashes of its fields.
 *
 * `open` or `edit` selects a hash, and later calls operate on it. `find`, `next`, `seek` and `scan` move to a field,
 * whose location is valid until the next change.
 */
import { HAS_PAGES } from "../../entries/live-entries.ts";
import { NO_BYTES, type ByteRange, type EntryRef } from "../../entries/ports.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { PageTree } from "../../pages/page-tree.ts";
import {
  endAt,
  lengthAt,
  SHORT_BYTES_MAX,
  startAt,
  stringBytes,
  writeString,
} from "../../pages/prefixed.ts";
import { StringRows, type ElementSink } from "../../pages/string-rows.ts";
import { TreeCursor, TreeWalk, type TreeElement } from "../../pages/tree-walk.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { ENCODING_PACKED, type CollectionEntries } from "../collection-entries.ts";
import type { Calendar } from "../expiry/element-deadlines.ts";
import { ExpiringElements } from "../expiry/expiring-elements.ts";
import { ExpiringPages } from "../expiry/expiring-pages.ts";
import { scanByHash, HASH_PREFIX_BYTES, HashedKey, buildHashedTree } from "../hashed-tree.ts";
import { FirstFields, HASH_SHAPE, PACKED_HASH, PAGED_HASH } from "./first-fields.ts";
import type { MemberList } from "../member-list.ts";
import type { FieldsAndValues } from "../stream/row-writer.ts";

const NO_RANGE: ByteRange = { buffer: NO_BYTES, start: 0, end: 0 };

const packedRows = new StringRows(0);

export class Hashes {
  readonly paged: ExpiringPages;

  /** The location of the current field and its value. */
  buffer: Buffer = NO_BYTES;
  fieldStart = 0;
  fieldEnd = 0;
  valueStart = 0;
  valueEnd = 0;

  readonly #entries: CollectionEntries;
  readonly #tree: PageTree;
  readonly #name: HashedKey;
  readonly #firstFields: FirstFields;
  /** The open hash, or 0 if the key does not exist. */
  #ref: EntryRef = 0;
  #key: ByteRange = NO_RANGE;
  #nowMs = 0;
  #isPaged = false;
  readonly #expiry: ExpiringElements;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #walk: TreeWalk;

  /** For a packed hash: the offsets of the current and next fields, and the current rank. */
  #at = 0;
  #next = 0;
  #rank = -1;

  constructor(entries: CollectionEntries, calendar: Calendar) {
    this.#entries = entries;
    this.#tree = new PageTree(entries.pages, HASH_SHAPE);
    this.#firstFields = new FirstFields(entries);
    this.#walk = new TreeWalk(entries.pages, this.#tree.shape, this.#root);
    this.#name = new HashedKey(entries.live.hasher);
    this.paged = new ExpiringPages(entries, this.#tree, calendar);
    this.#expiry = new ExpiringElements(entries, this.paged, this.#tree, this.#root);
  }

  /** Opens a hash for reading. `ref` 0 stands for an empty hash. */
  open(ref: EntryRef, nowMs: number): void {
    this.#open(ref, nowMs);
    if (this.#expiry.hidden > 0) this.#entries.live.announceOverdue(ref, this.#expiry.hidden);
  }

  #open(ref: EntryRef, nowMs: number): void {
    this.#ref = ref;
    this.#nowMs = nowMs;
    const typeByte = ref === 0 ? 0 : this.#entries.live.store.entries.typeByte(ref);
    this.#isPaged = (typeByte & HAS_PAGES) !== 0;
    if (this.#isPaged) this.paged.plain.read(ref, 0, this.#root);
    this.#expiry.open(ref, typeByte, nowMs);
    this.begin();
  }

  /** Opens a hash for writing, and returns whether it has removed expired fields. If `ref` is 0, the first `put` creates the hash. */
  edit(key: ByteRange, ref: EntryRef, nowMs: number): boolean {
    this.#key = key;
    this.#open(ref, nowMs);
    if (this.#expiry.hidden === 0) return false;
    this.#open(this.#expiry.sweep(ref), nowMs);
    return true;
  }

  /**
   * Replaces the key's value with a bulk-loaded hash. The scores in `fields` are deadlines. Returns false without a change if the fields
   * are few enough to be packed.
   */
  build(key: ByteRange, fields: MemberList, nowMs: number): boolean {
    if (fields.count <= this.#entries.limits.hashPackedEntriesMax) return false;
    const ref = this.#entries.make(key, PAGED_HASH, TREE_ROOT_BYTES, nowMs);
    const root = buildHashedTree(this.#entries, this.#tree.shape, fields, () => fields.value);
    this.paged.plain.write(ref, 0, root);
    this.edit(key, ref, nowMs);
    for (let place = 0; place < fields.count; place += 1) {
      if (fields.seek(place).score > 0) this.setDeadline(fields, fields.score);
    }
    return true;
  }

  /** Whether the open key does not exist, either yet or any longer. */
  get isMissing(): boolean {
    return this.#ref === 0;
  }

  /** The name that OBJECT ENCODING reports. */
  encodingName(ref: EntryRef): string {
    return this.#entries.encoding(ref) === ENCODING_PACKED ? "listpack" : "hashtable";
  }

  /** The number of visible fields. It takes O(n) for a packed hash. */
  get length(): number {
    if (this.#isPaged) return this.#root.count - this.#expiry.hidden;
    const { entries } = this.#entries.live.store;
    if (this.#ref === 0) return 0;
    const buffer = entries.valueBuffer(this.#ref);
    const start = entries.valueStart(this.#ref);
    const end = start + entries.valueLength(this.#ref);
    let count = 0;
    for (let at = start; at < end; at = endAt(buffer, endAt(buffer, at))) count += 1;
    return count;
  }

  find(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#isPaged) {
      const name = this.#name.set(bytes, start, end);
      return (
        this.#tree.find(this.#root, name.buffer, name.start, name.end) &&
        !this.#expiry.hides(name.buffer, name.start, name.end) &&
        this.#stand(this.#tree.at)
      );
    }
    return this.#findPacked(bytes, start, end);
  }

  /** Skips fields without decoding them, because a packed hash may have several hundred. */
  #findPacked(bytes: Uint8Array, start: number, end: number): boolean {
    this.begin();
    if (this.#ref === 0) {
      this.#rank = 0;
      return false;
    }
    const { entries } = this.#entries.live.store;
    const { buffer } = this;
    const length = end - start;
    let at = this.#next;
    const last = at + entries.valueLength(this.#ref);
    let rank = 0;
    while (at < last) {
      const mark = buffer[at];
      const field = mark <= SHORT_BYTES_MAX ? at + 1 : startAt(buffer, at);
      const fieldEnd = mark <= SHORT_BYTES_MAX ? field + mark : endAt(buffer, at);
      if (fieldEnd - field === length && startsWith(buffer, field, bytes, start, end)) break;
      const valueMark = buffer[fieldEnd];
      at = valueMark <= SHORT_BYTES_MAX ? fieldEnd + 1 + valueMark : endAt(buffer, fieldEnd);
      rank += 1;
    }
    this.#next = at;
    this.#rank = rank - 1;
    return this.next();
  }

  /** Moves to before the first field. */
  begin(): void {
    this.#rank = -1;
    if (this.#isPaged) this.#walk.begin();
    if (this.#isPaged || this.#ref === 0) return;
    const { entries } = this.#entries.live.store;
    this.buffer = entries.valueBuffer(this.#ref);
    this.#next = entries.valueStart(this.#ref);
  }

  /** Advances to the next field. Returns false at the end. */
  next(): boolean {
    this.#rank += 1;
    if (this.#isPaged) {
      if (this.#expiry.hidden > 0) this.#expiry.passHidden(this.#walk, this.#rank);
      return this.#walk.next() && this.#stand(this.#walk);
    }
    if (this.#ref === 0) return false;
    const { entries } = this.#entries.live.store;
    const at = this.#next;
    if (at === entries.valueStart(this.#ref) + entries.valueLength(this.#ref)) return false;
    const { buffer } = this;
    this.#at = at;
    this.fieldStart = startAt(buffer, at);
    this.fieldEnd = this.fieldStart + lengthAt(buffer, at);
    this.valueStart = startAt(buffer, this.fieldEnd);
    this.valueEnd = this.valueStart + lengthAt(buffer, this.fieldEnd);
    this.#next = this.valueEnd;
    return true;
  }

  /** Emits all fields and values of a packed hash, or returns false for a large one. The caller passes `length` to avoid a recount. */
  readPacked(length: number, sink: ElementSink): boolean {
    if (this.#isPaged) return false;
    this.begin();
    packedRows.read(this.buffer, this.#next, 2 * length, sink);
    return true;
  }

  /** Moves to the field at this rank, which must exist. Ascending ranks are cheapest. */
  seek(rank: number): void {
    if (this.#isPaged) {
      this.#tree.seek(this.#root, this.#expiry.rankAmongAll(rank));
      this.#stand(this.#tree.at);
      return;
    }
    if (rank < this.#rank) this.begin();
    while (this.#rank < rank) this.next();
  }

  /** Visits some fields from the cursor, or all fields of a packed hash. Returns the next cursor, or 0 at the end. */
  scan(cursor: number, count: number, visit: () => void): number {
    if (this.#isPaged) {
      const elements = new TreeCursor(this.#entries.pages, this.#tree.shape, this.#root);
      return scanByHash(elements, cursor, count, () => {
        const { buffer, keyStart, keyEnd } = elements.at;
        if (this.#expiry.hides(buffer, keyStart, keyEnd)) return;
        this.#stand(elements.at);
        visit();
      });
    }
    for (this.begin(); this.next();) visit();
    return 0;
  }

  /** Creates the missing hash from some of the pairs at the indexes `[from, to)`, and returns their number. The caller puts the rest. */
  putFirst(source: FieldsAndValues, from: number, to: number): number {
    const count = this.#firstFields.choose(source, from, to);
    if (count > 0) this.#open(this.#firstFields.make(this.#key, source, this.#nowMs), this.#nowMs);
    return count;
  }

  /** Sets a field and returns true if it is new. An existing deadline is removed unless `keepsDeadline`. */
  put(field: ByteRange, value: ByteRange, keepsDeadline = false): boolean {
    if (!this.#isPaged) {
      const longest = Math.max(field.end - field.start, value.end - value.start);
      if (longest <= this.#entries.limits.hashPackedValueBytesMax) {
        return this.#putPacked(field, value);
      }
      this.#spread();
    }
    const isHidden = this.#expiry.hidden > 0 && !this.find(field.buffer, field.start, field.end);
    const name = this.#name.set(field.buffer, field.start, field.end);
    const isNew = this.#tree.put(this.#root, name, value) || isHidden;
    if (isNew || !keepsDeadline) this.#ref = this.#expiry.change(this.#ref, name, 0);
    this.paged.plain.write(this.#ref, 0, this.#root);
    return isNew;
  }

  /** Returns whether the field existed. Removing the last field removes the key. */
  delete(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.find(bytes, start, end)) return false;
    const { live } = this.#entries;
    if (this.#isPaged) {
      this.#tree.removeFound(this.#root);
      this.#ref = this.#expiry.change(this.#ref, this.#name, 0);
      this.paged.plain.write(this.#ref, 0, this.#root);
    } else {
      const offset = this.#at - live.store.entries.valueStart(this.#ref);
      this.#ref = live.splice(this.#ref, offset, this.#next - this.#at, 0);
    }
    this.#removeEmpty();
    return true;
  }

  /** The deadline in Unix ms of the field last passed to `find`, or 0 if it has none. */
  get deadlineMs(): number {
    return this.#expiry.deadlineOf(this.#name.buffer, this.#name.start, this.#name.end);
  }

  /** Like `deadlineMs`, for the field that `next` has moved to. */
  get currentDeadlineMs(): number {
    return this.#expiry.deadlineOf(this.buffer, this.fieldStart - HASH_PREFIX_BYTES, this.fieldEnd);
  }

  /** Whether a field of the open hash may have a deadline. */
  get isExpiring(): boolean {
    return this.#expiry.isOn;
  }

  /** Sets the deadline of an existing field, or removes it for 0. `timeMs` must be below 2^48. */
  setDeadline(field: ByteRange, timeMs: number): void {
    if (!this.#expiry.isOn && timeMs === 0) return;
    if (!this.#isPaged) this.#spread();
    const name = this.#name.set(field.buffer, field.start, field.end);
    this.#ref = this.#expiry.change(this.#ref, name, timeMs);
  }

  #putPacked(field: ByteRange, value: ByteRange): boolean {
    const { live, limits } = this.#entries;
    const { entries } = live.store;
    const valueBytes = stringBytes(value);
    if (this.find(field.buffer, field.start, field.end)) {
      const offset = this.fieldEnd - entries.valueStart(this.#ref);
      this.#ref = live.splice(this.#ref, offset, this.valueEnd - this.fieldEnd, valueBytes);
      writeString(entries.valueBuffer(this.#ref), entries.valueStart(this.#ref) + offset, value);
      return false;
    }
    const count = this.#rank + 1;
    const added = stringBytes(field) + valueBytes;
    let offset = 0;
    if (this.#ref === 0) {
      this.#ref = this.#entries.make(this.#key, PACKED_HASH, added, this.#nowMs);
    } else {
      offset = entries.valueLength(this.#ref);
      this.#ref = live.splice(this.#ref, offset, 0, added);
    }
    const buffer = entries.valueBuffer(this.#ref);
    writeString(buffer, writeString(buffer, entries.valueStart(this.#ref) + offset, field), value);
    if (count > limits.hashPackedEntriesMax) this.#spread();
    return true;
  }

  /** Converts the open hash to a tree. */
  #spread(): void {
    let packed = NO_BYTES;
    if (this.#ref === 0) {
      this.#ref = this.#entries.make(this.#key, PAGED_HASH, TREE_ROOT_BYTES, this.#nowMs);
    } else {
      packed = Buffer.from(this.#entries.bytesOf(this.#ref));
      this.#ref = this.#entries.reshape(this.#ref, PAGED_HASH, TREE_ROOT_BYTES);
    }
    this.#isPaged = true;
    this.#root.clear();
    const value = { buffer: packed, start: 0, end: 0 };
    for (let at = 0; at < packed.length; at = value.end) {
      const field = startAt(packed, at);
      const fieldEnd = field + lengthAt(packed, at);
      value.start = startAt(packed, fieldEnd);
      value.end = value.start + lengthAt(packed, fieldEnd);
      this.#tree.put(this.#root, this.#name.set(packed, field, fieldEnd), value);
    }
    this.paged.plain.write(this.#ref, 0, this.#root);
  }

  #removeEmpty(): void {
    const { entries } = this.#entries.live.store;
    if (this.#isPaged ? this.#root.count > 0 : entries.valueLength(this.#ref) > 0) return;
    this.#entries.remove(this.#ref);
    this.open(0, this.#nowMs);
  }

  #stand(at: TreeElement): true {
    this.buffer = at.buffer;
    this.fieldStart = at.keyStart + HASH_PREFIX_BYTES;
    this.fieldEnd = at.keyEnd;
    this.valueStart = at.valueStart;
    this.valueEnd = at.valueEnd;
    return true;
  }
}
