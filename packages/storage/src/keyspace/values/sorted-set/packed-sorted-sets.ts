/**
 * Small sorted sets, stored in the key's entry as a sorted sequence of scored members (`scored-member.ts`). The format is that of a leaf in
 * a large set's order tree.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { KeySearch } from "../../pages/key-search.ts";
import {
  countStrings,
  endAt,
  passStrings,
  startAt,
  stringBytes,
  writeString,
} from "../../pages/prefixed.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { isAboveMin, isBelowMax, isNeverMet, type LexRange } from "./lex-range.ts";
import type { RankRange, ScoredMember } from "./scored-member.ts";
import { readScore, SCORE_BYTES } from "../score-bytes.ts";
import type { RowOf } from "./sorted-set-walk.ts";

export class PackedSortedSets {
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
    const row = {
      buffer: entries.valueBuffer(ref),
      start: entries.valueStart(ref),
      rank: 0,
      count: Infinity,
    };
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
    const offsets = this.#offsets(ref);
    const count = offsets.length;
    const isIn = (place: number, isMin: boolean): boolean => {
      const at = first + offsets[place];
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

  /** Where each member begins in the value. */
  #offsets(ref: EntryRef): number[] {
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const first = entries.valueStart(ref);
    const last = first + entries.valueLength(ref);
    const offsets: number[] = [];
    for (let at = first; at < last; at = endAt(buffer, at)) offsets.push(at - first);
    return offsets;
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
