/** Sorted sets. A small one is packed in score order. A large one has two trees: by member hash, and by score and member. */
import { NARROW_CONTENT_BYTES_MAX } from "../../entries/entry-layout.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import {
  prefixBytes,
  writeString,
  countStrings,
  endAt,
  passStrings,
  startAt,
  stringBytes,
} from "../../pages/prefixed.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import {
  ENCODING_PACKED,
  ENCODING_PAGED,
  type CollectionEntries,
  type PagedValue,
} from "../collection-entries.ts";
import {
  ScoredMember,
  isAboveMin,
  isBelowMax,
  isNeverMet,
  type LexBound,
  type LexRange,
  type RankRange,
} from "./scored-member.ts";
import type { MemberList } from "../member-list.ts";
import {
  PagedSortedSets,
  SORTED_SET_ROOTS_BYTES,
  type MemberVisitor,
} from "./paged-sorted-sets.ts";
import { SCORE_BYTES, readScore } from "../score-bytes.ts";
import { SortedSetWalk, type ScoresReader, type RowOf } from "./sorted-set-walk.ts";
import { ValueType } from "../value-type.ts";
import { copyBytes } from "../../entries/copy-bytes.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { KeySearch } from "../../pages/key-search.ts";

const PACKED_TYPE_BYTE: number = (ENCODING_PACKED << 4) | ValueType.SortedSet;
const PAGED_TYPE_BYTE: number = (ENCODING_PAGED << 4) | ValueType.SortedSet;

export class SortedSets {
  readonly paged: PagedValue;
  readonly #entries: CollectionEntries;
  readonly #packed: PackedSortedSets;
  readonly #large: PagedSortedSets;
  readonly #member: ScoredMember = new ScoredMember();
  /** The member last passed to `find`, and its score or NaN. */
  #bytes: Uint8Array = Buffer.alloc(0);
  #start = 0;
  #end = 0;
  #score = NaN;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.#packed = new PackedSortedSets(entries);
    this.#large = new PagedSortedSets(entries);
    this.paged = this.#large.trees;
  }

  /** Replaces the key's value with an empty sorted set. The caller must add a member immediately. */
  make(key: ByteRange, nowMs: number): EntryRef {
    return this.#entries.make(key, PACKED_TYPE_BYTE, 0, nowMs);
  }

  /** Replaces the key's value with a bulk-loaded set. Returns false without a change if the members are few enough to be packed. */
  build(key: ByteRange, members: MemberList, nowMs: number): boolean {
    if (members.count <= this.#entries.limits.sortedSetPackedEntriesMax) return false;
    const ref = this.#entries.make(key, PAGED_TYPE_BYTE, SORTED_SET_ROOTS_BYTES, nowMs);
    this.#large.build(ref, members);
    return true;
  }

  /** Replaces the key's value with a packed set. Returns 0 without a change if there are no members, or if they do not fit. */
  pack(key: ByteRange, members: MemberList, nowMs: number): EntryRef {
    const { limits, live } = this.#entries;
    if (members.count === 0 || members.count > limits.sortedSetPackedEntriesMax) return 0;
    let bytes = 0;
    for (let place = 0; place < members.count; place += 1) {
      const { start, end } = members.seek(place);
      if (end - start > limits.sortedSetPackedValueBytesMax) return 0;
      bytes += prefixBytes(SCORE_BYTES + end - start) + SCORE_BYTES + end - start;
    }
    // Scripts are charged for each write to a longer value, so those writes must not be merged.
    if (bytes > NARROW_CONTENT_BYTES_MAX) return 0;
    const ref = this.#entries.make(key, PACKED_TYPE_BYTE, bytes, nowMs);
    const { entries } = live.store;
    members.sortByScore();
    for (let place = 0, at = entries.valueStart(ref); place < members.count; place += 1) {
      const { score, buffer, start, end } = members.seek(place);
      at = writeString(entries.valueBuffer(ref), at, this.#member.set(score, buffer, start, end));
    }
    return ref;
  }

  isPacked(ref: EntryRef): boolean {
    return this.#entries.encoding(ref) === ENCODING_PACKED;
  }

  /** The name that OBJECT ENCODING reports. */
  encodingName(ref: EntryRef): string {
    return this.isPacked(ref) ? "listpack" : "skiplist";
  }

  length(ref: EntryRef): number {
    return this.isPacked(ref) ? this.#packed.length(ref) : this.#large.length(ref);
  }

  /** Returns a member's score, or NaN. It also selects the member for `put`, `removeFound` and `rankOfFound`. */
  find(ref: EntryRef, bytes: Uint8Array, start: number, end: number): number {
    this.#bytes = bytes;
    this.#start = start;
    this.#end = end;
    const room = this.isPacked(ref) ? this.#packed : this.#large;
    this.#score = room.find(ref, bytes, start, end);
    return this.#score;
  }

  /** Adds or updates the member last passed to `find`. */
  put(ref: EntryRef, score: number): EntryRef {
    const member = this.#member.set(score, this.#bytes, this.#start, this.#end);
    const isNew = Number.isNaN(this.#score);
    if (!this.isPacked(ref)) {
      if (isNew) this.#large.add(ref, member);
      else this.#large.change(ref, this.#score, member);
      return ref;
    }
    if (!isNew) return this.#packed.change(ref, member);
    const { limits } = this.#entries;
    if (
      this.#packed.rank < limits.sortedSetPackedEntriesMax &&
      this.#end - this.#start <= limits.sortedSetPackedValueBytesMax
    ) {
      return this.#packed.add(ref, member);
    }
    const promoted = this.#promote(ref);
    this.#large.find(promoted, this.#bytes, this.#start, this.#end);
    this.#large.add(promoted, member);
    return promoted;
  }

  /** Removes the member last found. Returns the entry, or 0 if the set became empty and was deleted. */
  removeFound(ref: EntryRef): EntryRef {
    return this.isPacked(ref)
      ? this.#packed.removeFound(ref)
      : this.#large.removeFound(ref, this.#score);
  }

  rankOfFound(ref: EntryRef): number {
    if (this.isPacked(ref)) return this.#packed.rank;
    const member = this.#member.set(this.#score, this.#bytes, this.#start, this.#end);
    return this.#large.rankOf(ref, member);
  }

  /** Counts the members with a lower score or, with `isBehind`, a lower or equal score. */
  rankOfScore(ref: EntryRef, score: number, isBehind: boolean): number {
    if (score === (isBehind ? Infinity : -Infinity)) return isBehind ? this.length(ref) : 0;
    return this.#rankOf(ref, this.#member.setBound(score, isBehind));
  }

  /** Finds a lexicographic range, assuming equal scores. `isReverse` means that the caller iterates backwards. */
  lexRange(ref: EntryRef, range: LexRange, isReverse: boolean): RankRange {
    if (this.isPacked(ref)) return this.#packed.lexRange(ref, range, isReverse);
    const walk = this.walk(ref, 0, 1, false);
    walk.next();
    const { score } = walk;
    return {
      from: this.#rankOfBound(ref, score, range.min, range.min.isExclusive),
      to: this.#rankOfBound(ref, score, range.max, !range.max.isExclusive),
    };
  }

  /** The ranks must exist. Returns the entry, or 0 if the set became empty and was deleted. */
  removeRange(ref: EntryRef, range: RankRange): EntryRef {
    return this.isPacked(ref)
      ? this.#packed.removeRange(ref, range)
      : this.#large.removeRange(ref, range);
  }

  /** Emits and removes the member at this rank, and returns its score. It must not be the only member. The entry may move. */
  takeAt(ref: EntryRef, rank: number, sink: ElementSink): number {
    if (!this.isPacked(ref)) return this.#large.takeAt(ref, rank, sink);
    const walk = this.walk(ref, rank, 1, false);
    walk.next();
    const { score } = walk;
    sink.bulkRange(walk.buffer, walk.start, walk.end);
    this.#packed.removeRange(ref, { from: rank, to: rank + 1 });
    return score;
  }

  /** Iterates over `count` existing members starting at `rank`. */
  walk(ref: EntryRef, rank: number, count: number, isReverse: boolean): SortedSetWalk {
    const room = this.isPacked(ref) ? this.#packed : this.#large;
    return new SortedSetWalk(room.rows(ref), rank, count, isReverse);
  }

  /** Iterates in hash order, for merging with another set. Returns null for a packed set. */
  walkByHash(ref: EntryRef): ScoresReader | null {
    return this.isPacked(ref) ? null : this.#large.walkByHash(ref);
  }

  /** Visits some members from the cursor, or all members of a packed set. Returns the next cursor, or 0 at the end. */
  scan(ref: EntryRef, cursor: number, count: number, visit: MemberVisitor): number {
    if (!this.isPacked(ref)) return this.#large.scan(ref, cursor, count, visit);
    const walk = this.walk(ref, 0, this.length(ref), false);
    while (walk.next()) visit(walk.buffer, walk.start, walk.end, walk.score);
    return 0;
  }

  #rankOf(ref: EntryRef, bytes: ByteRange): number {
    const room = this.isPacked(ref) ? this.#packed : this.#large;
    return room.rankOf(ref, bytes);
  }

  #rankOfBound(ref: EntryRef, score: number, bound: LexBound, isBehind: boolean): number {
    if (bound.infinity !== 0) return bound.infinity < 0 ? 0 : this.length(ref);
    const member = this.#member.set(score, bound.buffer, bound.start, bound.end);
    return this.#rankOf(ref, isBehind ? member.moveBehind() : member);
  }

  #promote(ref: EntryRef): EntryRef {
    const row = Buffer.from(this.#entries.bytesOf(ref));
    const promoted = this.#entries.reshape(ref, PAGED_TYPE_BYTE, SORTED_SET_ROOTS_BYTES);
    this.#large.fill(promoted, row);
    return promoted;
  }
}

/**
 * Small sorted sets, stored in the key's entry as a sorted sequence of scored members (`scored-member.ts`). The format is that of a leaf in
 * a large set's order tree.
 */
class PackedSortedSets {
  /** The rank of the member that `find` found, or the set's size if it found none. */
  rank = 0;
  readonly #entries: CollectionEntries;
  readonly #search: KeySearch = new KeySearch();
  /** The offset of that member in the value. */
  #offset = 0;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
  }

  length(ref: EntryRef): number {
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(ref);
    return countStrings(entries.valueBuffer(ref), start, start + entries.valueLength(ref));
  }

  /** Exposes the whole set as one row for `SortedSetWalk`. */
  rows(ref: EntryRef): RowOf {
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const row = { buffer, start: entries.valueStart(ref), rank: 0, count: Infinity };
    return () => row;
  }

  /** The score of a member, or NaN. */
  find(ref: EntryRef, bytes: Uint8Array, start: number, end: number): number {
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const first = entries.valueStart(ref);
    const last = first + entries.valueLength(ref);
    const length = SCORE_BYTES + end - start;
    let at = first;
    let score = NaN;
    let rank = 0;
    while (at < last) {
      const to = endAt(buffer, at);
      const from = startAt(buffer, at);
      if (to - from === length && startsWith(buffer, from + SCORE_BYTES, bytes, start, end)) {
        score = readScore(buffer, from);
        break;
      }
      at = to;
      rank += 1;
    }
    this.rank = rank;
    this.#offset = at - first;
    return score;
  }

  /** Counts the scored members that sort before these bytes. */
  rankOf(ref: EntryRef, { buffer, start, end }: ByteRange): number {
    this.#seek(ref, buffer, start, end);
    return this.rank;
  }

  add(ref: EntryRef, member: ScoredMember): EntryRef {
    this.#seek(ref, member.buffer, 0, member.end);
    const added = this.#entries.live.splice(ref, this.#offset, 0, stringBytes(member));
    this.#write(added, this.#offset, member);
    return added;
  }

  /** Changes the score of the member last found, and shifts the members between its old and new positions. */
  change(entry: EntryRef, member: ScoredMember): EntryRef {
    const { live } = this.#entries;
    const ref = live.resident(entry);
    const { entries } = live.store;
    const from = this.#offset;
    this.#seek(ref, member.buffer, 0, member.end);
    const to = this.#offset;
    live.prepareWrite(ref);
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    const size = stringBytes(member);
    if (to > from) {
      copyBytes(buffer, start + from + size, start + to, buffer, start + from);
      this.#write(ref, to - size, member);
    } else {
      copyBytes(buffer, start + to, start + from, buffer, start + to + size);
      this.#write(ref, to, member);
    }
    return ref;
  }

  /** Removes the member last found. Returns the entry, or 0 if the set became empty and was deleted. */
  removeFound(ref: EntryRef): EntryRef {
    return this.#cut(ref, this.#offset, 1);
  }

  removeRange(ref: EntryRef, { from, to }: RankRange): EntryRef {
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(ref);
    return this.#cut(ref, passStrings(entries.valueBuffer(ref), start, from) - start, to - from);
  }

  /**
   * A lexicographic range is meaningful only if all scores are equal. Otherwise this matches Redis: the range starts at the first member
   * that satisfies the near bound, and continues while members satisfy the far bound.
   */
  lexRange(ref: EntryRef, range: LexRange, isReverse: boolean): RankRange {
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const first = entries.valueStart(ref);
    const last = first + entries.valueLength(ref);
    const offsets: number[] = [];
    for (let at = first; at < last; at = endAt(buffer, at)) offsets.push(at);
    const count = offsets.length;
    const isIn = (place: number, isMin: boolean): boolean => {
      const at = offsets[place];
      const member = startAt(buffer, at) + SCORE_BYTES;
      return isMin
        ? isAboveMin(range.min, buffer, member, endAt(buffer, at))
        : isBelowMax(range.max, buffer, member, endAt(buffer, at));
    };
    if (isNeverMet(range) || !isIn(count - 1, true) || !isIn(0, false)) return { from: 0, to: 0 };
    if (isReverse) {
      let to = count;
      while (to > 0 && !isIn(to - 1, false)) to -= 1;
      let from = to;
      while (from > 0 && isIn(from - 1, true)) from -= 1;
      return { from, to };
    }
    let from = 0;
    while (from < count && !isIn(from, true)) from += 1;
    let to = from;
    while (to < count && isIn(to, false)) to += 1;
    return { from, to };
  }

  /** Moves to the first scored member at or after these bytes. */
  #seek(ref: EntryRef, bytes: Uint8Array, start: number, end: number): void {
    const search = this.#search.open(this.#entries.live.store.entries, ref);
    search.seek(bytes, start, end);
    this.#offset = search.run(search.first, false, 0) - search.first;
    this.rank = search.passed;
  }

  #write(ref: EntryRef, offset: number, member: ScoredMember): void {
    const { entries } = this.#entries.live.store;
    writeString(entries.valueBuffer(ref), entries.valueStart(ref) + offset, member);
  }

  #cut(ref: EntryRef, offset: number, count: number): EntryRef {
    const { live } = this.#entries;
    const { entries } = live.store;
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref) + offset;
    const end = passStrings(buffer, start, count);
    if (end - start < entries.valueLength(ref)) {
      return live.splice(ref, offset, end - start, 0);
    }
    this.#entries.remove(ref);
    return 0;
  }
}
