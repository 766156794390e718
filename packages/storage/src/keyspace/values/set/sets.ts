/** Sets. `open` returns a reader, and `edit` selects the set that `add` and `delete` modify. set-reader.ts describes the encodings. */
import { NARROW_CONTENT_BYTES_MAX } from "../../entries/entry-layout.ts";
import { NO_BYTES, type ByteRange, type EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import {
  endAt,
  lengthAt,
  passStrings,
  startAt,
  stringBytes,
  writeString,
} from "../../pages/prefixed.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { INTEGER_TEXT_BYTES_MAX } from "../canonical-integer.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import type { Calendar } from "../expiry/element-deadlines.ts";
import { ExpiringElements } from "../expiry/expiring-elements.ts";
import { ExpiringPages } from "../expiry/expiring-pages.ts";
import { HASH_PREFIX_BYTES, HashedKey, buildHashedTree } from "../hashed-tree.ts";
import {
  Int64,
  findInteger,
  widened,
  widthOf,
  writeInteger,
  findPacked,
  integerSetOf,
  layoutOf,
  PACKED_SET,
  PAGED_SET,
  SET_SHAPE,
  widthOfEncoding,
  SetReader,
  type SetLayout,
} from "./set-reader.ts";
import { MemberList } from "../member-list.ts";

export class Sets {
  readonly paged: ExpiringPages;
  readonly #entries: CollectionEntries;
  readonly #tree: PageTree;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #name: HashedKey;
  readonly #integer: Int64 = new Int64();
  readonly #probe: Int64 = new Int64();
  readonly #readers: SetReader[] = [];
  readonly #own: SetReader;
  readonly #expiry: ExpiringElements;

  /** The set being edited, or 0 if the key does not exist. */
  #ref: EntryRef = 0;
  #layout: SetLayout = "packed";
  #key: ByteRange = { buffer: NO_BYTES, start: 0, end: 0 };
  #nowMs = 0;

  constructor(entries: CollectionEntries, calendar: Calendar) {
    this.#entries = entries;
    this.#tree = new PageTree(entries.pages, SET_SHAPE);
    this.paged = new ExpiringPages(entries, this.#tree, calendar);
    this.#expiry = new ExpiringElements(entries, this.paged, this.#tree, this.#root);
    this.#name = new HashedKey(entries.live.hasher);
    this.#own = new SetReader(entries, this.paged);
  }

  /** Opens a set for reading; `ref` 0 stands for an empty set. Sets that are read at the same time need different `place` numbers. */
  open(ref: EntryRef, nowMs: number, place = 0): SetReader {
    while (this.#readers.length <= place)
      this.#readers.push(new SetReader(this.#entries, this.paged));
    return this.#readers[place].open(ref, nowMs);
  }

  /** Opens a set for writing, and returns whether it has removed expired members. If `ref` is 0, the first `add` creates the set. */
  edit(key: ByteRange, ref: EntryRef, nowMs: number): boolean {
    this.#key = key;
    this.#nowMs = nowMs;
    this.#ref = ref;
    const typeByte = ref === 0 ? 0 : this.#entries.live.store.entries.typeByte(ref);
    this.#layout = layoutOf(typeByte >>> 4);
    if (this.#layout === "tree") this.paged.plain.read(ref, 0, this.#root);
    this.#expiry.open(ref, typeByte, nowMs);
    if (this.#expiry.hidden === 0) return false;
    this.#ref = this.#expiry.sweep(ref);
    return true;
  }

  /** Reads the set that is being edited. The reader is valid until the next change. */
  get edited(): SetReader {
    return this.#own.open(this.#ref, this.#nowMs);
  }

  /** Whether the set that is being edited has this member. */
  find(bytes: Uint8Array, start: number, end: number): boolean {
    return this.edited.has(bytes, start, end);
  }

  /** The deadline in Unix ms of the member last passed to `find`, or 0 if it has none. */
  get deadlineMs(): number {
    return this.#own.deadlineMs;
  }

  /** Sets the deadline of an existing member, or removes it for 0. `timeMs` must be below 2^48. */
  setDeadline(member: ByteRange, timeMs: number): void {
    if (!this.#expiry.isOn && timeMs === 0) return;
    if (this.#layout === "integers") this.#relay(Infinity);
    if (this.#layout === "packed") this.#spread(Buffer.from(this.#entries.bytesOf(this.#ref)));
    const name = this.#name.set(member.buffer, member.start, member.end);
    this.#ref = this.#expiry.change(this.#ref, name, timeMs);
  }

  /** Creates an empty member list. Sorted sets and hashes use it too. */
  memberList(expected = 0): MemberList {
    return new MemberList(this.#entries.live.hasher, expected);
  }

  /** Replaces the key's value with a bulk-loaded set. The scores in `members` are deadlines. Returns false without a change if the members may fit a small encoding. */
  build(key: ByteRange, members: MemberList, nowMs: number): boolean {
    const entries = this.#entries;
    if (
      members.count <= Math.max(entries.limits.setPackedEntriesMax, entries.limits.setIntegersMax)
    )
      return false;
    const ref = entries.make(key, PAGED_SET, TREE_ROOT_BYTES, nowMs);
    const root = buildHashedTree(entries, SET_SHAPE, members, () => null);
    this.paged.plain.write(ref, 0, root);
    this.edit(key, ref, nowMs);
    this.takeDeadlines(members);
    return true;
  }

  /** Gives the members of the edited set their scores in `members` as deadlines. */
  takeDeadlines(members: MemberList): void {
    for (let place = 0; place < members.count; place += 1)
      if (members.seek(place).score > 0) this.setDeadline(members, members.score);
  }

  /** Whether the key being edited does not exist, either yet or any longer. */
  get isMissing(): boolean {
    return this.#ref === 0;
  }

  /** The name that OBJECT ENCODING reports. */
  encodingName(ref: EntryRef): string {
    return layoutOf(this.#entries.encoding(ref)) === "integers" ? "intset" : "hashtable";
  }

  /**
   * Replaces the value of the key being edited with the leading members that `add` would pack, and returns their number. The caller adds
   * the rest.
   */
  addFirst(members: MemberList): number {
    const { limits, live } = this.#entries;
    const most = Math.min(members.count, limits.setPackedEntriesMax);
    let count = 0;
    let bytes = 0;
    for (; count < most; count += 1) {
      const { buffer, start, end } = members.seek(count);
      if (count === 0 && this.#integer.read(buffer, start, end)) break;
      if (end - start > limits.setPackedValueBytesMax) break;
      // Scripts are charged for each write to a longer value, so those writes must not be merged.
      if (bytes + stringBytes(members) > NARROW_CONTENT_BYTES_MAX) break;
      bytes += stringBytes(members);
    }
    if (count === 0) return 0;
    this.#ref = this.#entries.make(this.#key, PACKED_SET, bytes, this.#nowMs);
    this.#layout = "packed";
    const { entries } = live.store;
    for (let place = 0, at = entries.valueStart(this.#ref); place < count; place += 1) {
      at = writeString(entries.valueBuffer(this.#ref), at, members.seek(place));
    }
    return count;
  }

  /** Returns true if the member is new. An existing member keeps its deadline. */
  add(member: ByteRange): boolean {
    if (this.#ref === 0) {
      this.#make(member);
      return true;
    }
    if (this.#layout === "integers") return this.#addInteger(member);
    if (this.#layout === "packed") return this.#addPacked(member);
    const name = this.#name.set(member.buffer, member.start, member.end);
    if (this.#expiry.hides(name.buffer, name.start, name.end)) {
      this.#entries.live.observer?.elementExpired?.(member.buffer, member.start, member.end);
      this.#ref = this.#expiry.change(this.#ref, name, 0);
      return true;
    }
    const isNew = this.#tree.put(this.#root, name, null);
    if (isNew) this.paged.plain.write(this.#ref, 0, this.#root);
    return isNew;
  }

  /** Returns whether the member existed. Removing the last member removes the key. */
  delete(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#ref === 0) return false;
    if (this.#layout === "tree") {
      const name = this.#name.set(bytes, start, end);
      if (this.#expiry.hides(name.buffer, name.start, name.end)) return false;
      if (!this.#tree.delete(this.#root, name.buffer, name.start, name.end)) return false;
      this.#ref = this.#expiry.change(this.#ref, name, 0);
      this.paged.plain.write(this.#ref, 0, this.#root);
      this.#removeEmpty();
      return true;
    }
    const { entries } = this.#entries.live.store;
    const row = entries.valueBuffer(this.#ref);
    const from = entries.valueStart(this.#ref);
    const to = from + entries.valueLength(this.#ref);
    if (this.#layout === "packed") {
      const at = findPacked(row, from, to, bytes, start, end);
      if (at >= 0) this.#cut(at - from, endAt(row, at) - at);
      return at >= 0;
    }
    const width = this.#width();
    if (!this.#integer.read(bytes, start, end)) return false;
    const place = findInteger(row, from, to, width, this.#integer, this.#probe);
    if (place >= 0) this.#cut(place * width, width);
    return place >= 0;
  }

  /** Emits and removes the member at this rank, which must exist. Returns the entry, or 0 if the set became empty and was deleted. */
  deleteAt(rank: number, sink?: ElementSink): EntryRef {
    if (this.#layout === "tree") {
      const { at } = this.#tree;
      this.#tree.seek(this.#root, this.#expiry.rankAmongAll(rank));
      const start = at.keyStart + HASH_PREFIX_BYTES;
      sink?.bulkRange(at.buffer, start, at.keyEnd);
      if (this.#expiry.isOn) this.#name.set(at.buffer, start, at.keyEnd);
      this.#tree.removeFound(this.#root);
      this.#ref = this.#expiry.change(this.#ref, this.#name, 0);
      this.paged.plain.write(this.#ref, 0, this.#root);
      this.#removeEmpty();
      return this.#ref;
    }
    const member = this.#own.open(this.#ref, this.#nowMs);
    member.seek(rank);
    sink?.bulkRange(member.buffer, member.start, member.end);
    if (this.#layout === "integers") {
      this.#cut(rank * this.#width(), this.#width());
      return this.#ref;
    }
    const { entries } = this.#entries.live.store;
    const row = entries.valueBuffer(this.#ref);
    const from = entries.valueStart(this.#ref);
    const at = passStrings(row, from, rank);
    this.#cut(at - from, endAt(row, at) - at);
    return this.#ref;
  }

  #width(): number {
    return widthOfEncoding(this.#entries.encoding(this.#ref));
  }

  #make(member: ByteRange): void {
    const { limits, live } = this.#entries;
    const { entries } = live.store;
    if (limits.setIntegersMax > 0 && this.#integer.read(member.buffer, member.start, member.end)) {
      const width = widthOf(this.#integer);
      this.#ref = this.#entries.make(this.#key, integerSetOf(width), width, this.#nowMs);
      this.#layout = "integers";
      const at = entries.valueStart(this.#ref);
      writeInteger(entries.valueBuffer(this.#ref), at, width, this.#integer);
      return;
    }
    const isShort = member.end - member.start <= limits.setPackedValueBytesMax;
    const bytes = isShort ? stringBytes(member) : TREE_ROOT_BYTES;
    this.#ref = this.#entries.make(this.#key, isShort ? PACKED_SET : PAGED_SET, bytes, this.#nowMs);
    this.#layout = isShort ? "packed" : "tree";
    if (isShort) {
      writeString(entries.valueBuffer(this.#ref), entries.valueStart(this.#ref), member);
      return;
    }
    this.#root.clear();
    this.#tree.put(this.#root, this.#name.set(member.buffer, member.start, member.end), null);
    this.paged.plain.write(this.#ref, 0, this.#root);
  }

  #addInteger(member: ByteRange): boolean {
    const { limits, live } = this.#entries;
    const { entries } = live.store;
    const integer = this.#integer;
    if (!integer.read(member.buffer, member.start, member.end)) {
      this.#relay(member.end - member.start);
      return this.add(member);
    }
    let row = entries.valueBuffer(this.#ref);
    let from = entries.valueStart(this.#ref);
    const length = entries.valueLength(this.#ref);
    let width = this.#width();
    let place = findInteger(row, from, from + length, width, integer, this.#probe);
    if (place >= 0) return false;
    if (length / width >= limits.setIntegersMax) {
      this.#relay(member.end - member.start);
      return this.add(member);
    }
    place = -1 - place;
    const needed = widthOf(integer);
    if (needed > width) {
      const wide = widened(row.subarray(from, from + length), width, needed, this.#probe);
      this.#replace(integerSetOf(needed), wide);
      width = needed;
    }
    this.#ref = live.splice(this.#ref, place * width, 0, width);
    row = entries.valueBuffer(this.#ref);
    from = entries.valueStart(this.#ref);
    writeInteger(row, from + place * width, width, integer);
    return true;
  }

  #addPacked(member: ByteRange): boolean {
    const { live, limits } = this.#entries;
    const { entries } = live.store;
    const row = entries.valueBuffer(this.#ref);
    const from = entries.valueStart(this.#ref);
    const length = entries.valueLength(this.#ref);
    const to = from + length;
    if (findPacked(row, from, to, member.buffer, member.start, member.end) >= 0) return false;
    let count = 1;
    for (let at = from; at < to; at = endAt(row, at)) count += 1;
    if (
      count > limits.setPackedEntriesMax ||
      member.end - member.start > limits.setPackedValueBytesMax
    ) {
      this.#spread(Buffer.from(row.subarray(from, to)));
      return this.add(member);
    }
    this.#ref = live.splice(this.#ref, length, 0, stringBytes(member));
    writeString(entries.valueBuffer(this.#ref), entries.valueStart(this.#ref) + length, member);
    return true;
  }

  /** Converts an intset to the packed encoding if another member of `nextLength` bytes fits there, and otherwise to a tree. */
  #relay(nextLength: number): void {
    const reader = this.#own.open(this.#ref, this.#nowMs);
    const { limits } = this.#entries;
    const count = reader.length;
    const texts = Buffer.allocUnsafeSlow(count * (INTEGER_TEXT_BYTES_MAX + 1));
    let end = 0;
    while (reader.next()) end = writeString(texts, end, reader);
    const packed = texts.subarray(0, end);
    if (count >= limits.setPackedEntriesMax || nextLength > limits.setPackedValueBytesMax)
      this.#spread(packed);
    else {
      this.#replace(PACKED_SET, packed);
      this.#layout = "packed";
    }
  }

  /** Converts the set to a tree of the members in `packed`. */
  #spread(packed: Buffer): void {
    this.#root.clear();
    for (let at = 0; at < packed.length; at = endAt(packed, at)) {
      const start = startAt(packed, at);
      this.#tree.put(this.#root, this.#name.set(packed, start, start + lengthAt(packed, at)), null);
    }
    this.#ref = this.#entries.reshape(this.#ref, PAGED_SET, TREE_ROOT_BYTES);
    this.#layout = "tree";
    this.paged.plain.write(this.#ref, 0, this.#root);
  }

  #replace(typeByte: number, value: Buffer): void {
    const { entries } = this.#entries.live.store;
    this.#ref = this.#entries.reshape(this.#ref, typeByte, value.length);
    entries.writeValue(this.#ref, value, 0, value.length);
  }

  #cut(offset: number, bytes: number): void {
    this.#ref = this.#entries.live.splice(this.#ref, offset, bytes, 0);
    this.#removeEmpty();
  }

  #removeEmpty(): void {
    const { entries } = this.#entries.live.store;
    const isEmpty =
      this.#layout === "tree" ? this.#root.count === 0 : entries.valueLength(this.#ref) === 0;
    if (!isEmpty) return;
    this.#entries.remove(this.#ref);
    this.#ref = 0;
  }
}
