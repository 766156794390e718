/** Sorted sets. A small one is packed in score order. A large one has two trees: by member hash, and by score and member. */
import { NARROW_CONTENT_BYTES_MAX } from "../../entries/entry-layout.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { prefixBytes, writeString } from "../../pages/prefixed.ts";
import type { ElementSink } from "../../pages/string-rows.ts";
import { ENCODING_PACKED, ENCODING_PAGED, type CollectionEntries } from "../collection-entries.ts";
import type { LexBound, LexRange } from "./lex-range.ts";
import type { MemberList } from "../member-list.ts";
import { PackedSortedSets } from "./packed-sorted-sets.ts";
import { PagedSortedSets, SORTED_SET_ROOTS_BYTES } from "./paged-sorted-sets.ts";
import type { PagedValue } from "../paged-value.ts";
import { SCORE_BYTES } from "../score-bytes.ts";
import { type RankRange, ScoredMember } from "./scored-member.ts";
import type { ScoresReader } from "./scores-reader.ts";
import { SortedSetWalk } from "./sorted-set-walk.ts";
import { ValueType } from "../value-type.ts";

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
  scan(
    ref: EntryRef,
    cursor: number,
    count: number,
    visit: (buffer: Buffer, start: number, end: number, score: number) => void,
  ): number {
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
    const { entries } = this.#entries.live.store;
    const start = entries.valueStart(ref);
    const row = Buffer.from(
      entries.valueBuffer(ref).subarray(start, start + entries.valueLength(ref)),
    );
    const promoted = this.#entries.reshape(ref, PAGED_TYPE_BYTE, SORTED_SET_ROOTS_BYTES);
    this.#large.fill(promoted, row);
    return promoted;
  }
}
