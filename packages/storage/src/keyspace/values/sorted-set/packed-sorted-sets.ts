/**
 * Sorted sets that are few and short: members with their scores (`scored-member.ts`) in their order, one behind the other in the
 * entry of their key. The same bytes as in a leaf of the large ones.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { compareBytes } from "../../pages/byte-order.ts";
import {
  endAt,
  lengthAt,
  passStrings,
  startAt,
  stringBytes,
  writeString,
} from "../../pages/prefixed.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { isAboveMin, isBelowMax, isNeverMet, type LexRange } from "./lex-range.ts";
import type { RankRange } from "./rank-range.ts";
import { readScore, SCORE_BYTES } from "./score-bytes.ts";
import type { ScoredMember } from "./scored-member.ts";
import type { RowOf } from "./sorted-set-walk.ts";

export class PackedSortedSets {
  /** How many come before the member that was found; all, when it was not. */
  rank = 0;
  readonly #entries: CollectionEntries;
  /** Where it lies in the value. */
  #offset = 0;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
  }

  length(ref: EntryRef): number {
    return this.#offsets(ref).length;
  }

  /** The whole set, for a walk. */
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
    this.rank = 0;
    while (at < last) {
      const from = startAt(buffer, at);
      const to = from + lengthAt(buffer, at);
      if (to - from === length && isSame(buffer, from + SCORE_BYTES, bytes, start, end)) {
        score = readScore(buffer, from);
        break;
      }
      at = to;
      this.rank += 1;
    }
    this.#offset = at - first;
    return score;
  }

  /** How many come before these bytes. */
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

  /** Gives the member that was found another score: those between its old place and the new one move up or down. */
  change(ref: EntryRef, member: ScoredMember): EntryRef {
    const { live } = this.#entries;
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

  /** Removes the member that was found. Returns 0 when nothing is left, and so the key is gone. */
  removeFound(ref: EntryRef): EntryRef {
    return this.#cut(ref, this.#offset, 1);
  }

  removeRange(ref: EntryRef, { from, to }: RankRange): EntryRef {
    return this.#cut(ref, this.#offsets(ref)[from], to - from);
  }

  /**
   * Members have the same score where ranges by their bytes mean something. Where they have not, the range is what Redis finds:
   * from the first end that is met on, as far as the other allows.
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

  /** To the first one that does not come before these bytes. */
  #seek(ref: EntryRef, bytes: Uint8Array, start: number, end: number): void {
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    const first = entries.valueStart(ref);
    const last = first + entries.valueLength(ref);
    let at = first;
    this.rank = 0;
    while (at < last) {
      const from = startAt(buffer, at);
      const to = from + lengthAt(buffer, at);
      if (compareBytes(buffer, from, to, bytes, start, end) >= 0) break;
      at = to;
      this.rank += 1;
    }
    this.#offset = at - first;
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

function isSame(
  buffer: Uint8Array,
  at: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  for (let place = end - start - 1; place >= 0; place -= 1) {
    if (buffer[at + place] !== bytes[start + place]) return false;
  }
  return true;
}
