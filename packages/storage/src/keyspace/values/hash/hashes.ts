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
import { FieldDeadlines } from "./field-deadlines.ts";
import { scanByHash, HASH_PREFIX_BYTES, HashedKey, buildHashedTree } from "../hashed-tree.ts";
import {
  FirstFields,
  EXPIRING_HASH,
  HASH_SHAPE,
  HashPages,
  PACKED_HASH,
  PAGED_HASH,
} from "./hash-pages.ts";
import type { MemberList } from "../member-list.ts";
import type { FieldsAndValues } from "../stream/row-writer.ts";

/** The most expired fields that one write removes from a hash, about 1 ms of work. */
export const SWEPT_FIELDS_MAX = 200;

const PASSED_HASHES_MAX = 1000;

const NO_RANGE: ByteRange = { buffer: NO_BYTES, start: 0, end: 0 };

const packedRows = new StringRows(0);

export class Hashes {
  readonly paged: HashPages;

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
  readonly #deadlines: FieldDeadlines;
  #isExpiring = false;
  /** The number of expired fields that are not yet removed, which are hidden from commands. Their ranks are computed on demand. */
  #hidden = 0;
  #hiddenRanks: Float64Array | null = null;
  #hiddenPassed = 0;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #walk: TreeWalk;

  /** For a packed hash: the offsets of the current and next fields, and the current rank. */
  #at = 0;
  #next = 0;
  #rank = -1;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.#tree = new PageTree(entries.pages, HASH_SHAPE);
    this.#firstFields = new FirstFields(entries);
    this.#walk = new TreeWalk(entries.pages, this.#tree.shape, this.#root);
    this.#name = new HashedKey(entries.live.hasher);
    this.paged = new HashPages(entries, this.#tree);
    this.#deadlines = new FieldDeadlines(entries, this.paged.expiring, this.paged.calendar);
  }

  /** Opens a hash for reading. `ref` 0 stands for an empty hash. */
  open(ref: EntryRef, nowMs: number): void {
    this.#open(ref, nowMs);
    if (this.#hidden > 0) this.#entries.live.announceOverdue(ref, this.#hidden);
  }

  #open(ref: EntryRef, nowMs: number): void {
    this.#ref = ref;
    // The time of a read may have fractional milliseconds, but deadlines are integers.
    this.#nowMs = Math.floor(nowMs);
    const typeByte = ref === 0 ? 0 : this.#entries.live.store.entries.typeByte(ref);
    this.#isPaged = (typeByte & HAS_PAGES) !== 0;
    this.#isExpiring = typeByte === EXPIRING_HASH;
    this.#hidden = 0;
    if (this.#isPaged) this.paged.plain.read(ref, 0, this.#root);
    if (this.#isExpiring) this.#hidden = this.#deadlines.open(ref).expired(this.#nowMs);
    this.#hiddenRanks = null;
    this.begin();
  }

  /** Opens a hash for writing, removes some expired fields and returns their number. If `ref` is 0, the first `put` creates the hash. */
  edit(key: ByteRange, ref: EntryRef, nowMs: number): number {
    this.#key = key;
    this.#open(ref, nowMs);
    return this.#hidden > 0 ? this.#sweep() : 0;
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
    if (this.#isPaged) return this.#root.count - this.#hidden;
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
        !this.#isHidden(name.buffer, name.start, name.end) &&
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
    this.#hiddenPassed = 0;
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
      if (this.#hidden > 0) this.#passHidden();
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
      this.#tree.seek(this.#root, this.#hidden === 0 ? rank : this.#rankWithHidden(rank));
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
        if (this.#isHidden(buffer, keyStart, keyEnd)) return;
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
    const isHidden = this.#hidden > 0 && !this.find(field.buffer, field.start, field.end);
    const name = this.#name.set(field.buffer, field.start, field.end);
    const isNew = this.#tree.put(this.#root, name, value) || isHidden;
    if (this.#isExpiring && (isNew || !keepsDeadline)) this.#changeDeadline(0);
    this.paged.plain.write(this.#ref, 0, this.#root);
    return isNew;
  }

  /** Returns whether the field existed. Removing the last field removes the key. */
  delete(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.find(bytes, start, end)) return false;
    const { live } = this.#entries;
    if (this.#isPaged) {
      this.#tree.removeFound(this.#root);
      if (this.#isExpiring) this.#changeDeadline(0);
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
    if (!this.#isExpiring) return 0;
    return this.#deadlines.of(this.#name.buffer, this.#name.start, this.#name.end);
  }

  /** Like `deadlineMs`, for the field that `next` has moved to. */
  get currentDeadlineMs(): number {
    if (!this.#isExpiring) return 0;
    return this.#deadlines.of(this.buffer, this.fieldStart - HASH_PREFIX_BYTES, this.fieldEnd);
  }

  /** Whether a field of the open hash may have a deadline. */
  get isExpiring(): boolean {
    return this.#isExpiring;
  }

  /** Sets the deadline of an existing field, or removes it for 0. `timeMs` must be below 2^48. */
  setDeadline(field: ByteRange, timeMs: number): void {
    if (!this.#isExpiring && timeMs === 0) return;
    if (!this.#isPaged) this.#spread();
    if (!this.#isExpiring) {
      const length = TREE_ROOT_BYTES * 3;
      this.#ref = this.#entries.reshape(this.#ref, EXPIRING_HASH, length);
      const { entries } = this.#entries.live.store;
      const start = entries.valueStart(this.#ref);
      entries.valueBuffer(this.#ref).fill(0, start + TREE_ROOT_BYTES, start + length);
      this.#deadlines.open(this.#ref);
      this.#isExpiring = true;
    }
    this.#name.set(field.buffer, field.start, field.end);
    this.#changeDeadline(timeMs);
  }

  /** Whether this hash has expiring fields. `ref` may be 0, or of any type. */
  hasDeadlines(ref: EntryRef): boolean {
    return ref !== 0 && this.#entries.live.store.entries.typeByte(ref) === EXPIRING_HASH;
  }

  /** Whether any hash in the keyspace has expiring fields. */
  get haveDeadlines(): boolean {
    return !this.paged.calendar.isEmpty;
  }

  /**
   * Visits hashes with their numbers of expired fields until the total reaches `limit`. Returns the total. The hashes that `isKept`
   * accepts are passed over, up to a limit, after which the next call continues.
   */
  visitDue(
    nowMs: number,
    limit: number,
    visit: (ref: EntryRef, fields: number) => void,
    isKept?: (ref: EntryRef) => boolean,
  ): number {
    let fields = 0;
    let kept = 0;
    this.paged.calendar.visitDue(Math.floor(nowMs), isKept !== undefined, (ref) => {
      if (isKept?.(ref) === true) return ++kept < PASSED_HASHES_MAX;
      this.#open(ref, nowMs);
      fields += this.#hidden;
      visit(ref, this.#hidden);
      return fields < limit;
    });
    return fields;
  }

  /** Removes up to `SWEPT_FIELDS_MAX` expired fields and returns their number. `ref` may be of any type. */
  sweep(ref: EntryRef, nowMs: number): number {
    if (!this.hasDeadlines(ref)) return 0;
    this.#open(ref, nowMs);
    return this.#hidden > 0 ? this.#sweep() : 0;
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

  /** Changes the deadline of the field in `#name`. When the last deadline goes, the hash reverts to the plain tree encoding. */
  #changeDeadline(timeMs: number): void {
    this.#deadlines.change(this.#ref, this.#name, timeMs);
    this.#hideExpired();
  }

  #sweep(): number {
    const count = Math.min(this.#hidden, SWEPT_FIELDS_MAX);
    this.#deadlines.takeFirst(this.#ref, count, ({ buffer, start, end }) => {
      this.#entries.live.observer?.fieldExpired?.(buffer, start + HASH_PREFIX_BYTES, end);
      this.#tree.delete(this.#root, buffer, start, end);
    });
    this.#hideExpired();
    this.paged.plain.write(this.#ref, 0, this.#root);
    this.#removeEmpty();
    return count;
  }

  #hideExpired(): void {
    this.#hidden = this.#deadlines.expired(this.#nowMs);
    this.#hiddenRanks = null;
    if (this.#deadlines.count > 0) return;
    this.#ref = this.#entries.reshape(this.#ref, PAGED_HASH, TREE_ROOT_BYTES);
    this.#isExpiring = false;
  }

  /** Whether a field has expired. `name` is its key in the tree. */
  #isHidden(name: Uint8Array, start: number, end: number): boolean {
    if (this.#hidden === 0) return false;
    const deadlineMs = this.#deadlines.of(name, start, end);
    return deadlineMs !== 0 && deadlineMs < this.#nowMs;
  }

  #ranksOfHidden(): Float64Array {
    this.#hiddenRanks ??= this.#deadlines.ranksOfFirst(this.#hidden, (name) => {
      this.#tree.find(this.#root, name.buffer, name.start, name.end);
      return this.#tree.at.rank;
    });
    return this.#hiddenRanks;
  }

  /** Skips the expired fields before the next visible one. */
  #passHidden(): void {
    const ranks = this.#ranksOfHidden();
    while (ranks[this.#hiddenPassed] === this.#rank + this.#hiddenPassed) {
      this.#hiddenPassed += 1;
      this.#walk.next();
    }
  }

  /** Converts a rank among the visible fields to a rank among all fields. */
  #rankWithHidden(rank: number): number {
    let result = rank;
    for (const hidden of this.#ranksOfHidden()) {
      if (hidden > result) break;
      result += 1;
    }
    return result;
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
