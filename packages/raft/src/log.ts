/**
 * The in-memory log: a snapshot position and the entries after it.
 *
 *      snapshotIndex   firstIndex                       lastIndex
 *   ---- (compacted) |  e  e  e  e  e  e  e  e  e  e  e  e  |
 *                       ^ entries[0]
 *
 * Only the term is known for `snapshotIndex`. Indices have no gaps, and terms never decrease.
 */
import { isAtLeast } from "./damage-floor.ts";
import { EntryPack } from "./entry-pack.ts";
import { invariant } from "./errors.ts";
import { PackedBytes, type LogMemory } from "./packed-bytes.ts";
import type { Entry, Index, SnapshotMeta, Term } from "./types.ts";

/**
 * A pack stores consecutive applied entries compactly (entry-pack.ts), and is full at this many entries or bytes. It is
 * built only when another full pack of applied entries follows it, because the newest entries are still being sent to
 * followers.
 */
export const PACK_ENTRIES = 32;
export const PACK_BYTES: number = 256 * 1024;

export const NO_ENTRIES: readonly Entry[] = [];

export class RaftLog {
  #snapshotIndex: Index;
  #snapshotTerm: Term;
  /** A pack occupies the slot of every entry that it holds. */
  #entries: (Entry | EntryPack)[] = [];
  /** No entry after this index is packed. */
  #packedIndex: Index;
  /** The bytes of entry data after `#packedIndex`. */
  #looseBytes = 0;
  readonly #packed: PackedBytes;
  #dataBytes = 0;
  /** Compacted entries whose buffers belong to the application's pool, until `takeReleased` returns them. Oldest first. */
  readonly #released: Entry[] = [];

  constructor(snapshot: Pick<SnapshotMeta, "index" | "term">, memory?: LogMemory) {
    this.#packed = new PackedBytes(memory);
    this.#packedIndex = snapshot.index;
    this.#snapshotIndex = snapshot.index;
    this.#snapshotTerm = snapshot.term;
  }

  get snapshotIndex(): Index {
    return this.#snapshotIndex;
  }

  get firstIndex(): Index {
    return this.#snapshotIndex + 1;
  }

  get lastIndex(): Index {
    return this.#snapshotIndex + this.#entries.length;
  }

  get lastTerm(): Term {
    return this.#entries.at(-1)?.term ?? this.#snapshotTerm;
  }

  /** Bytes of entry data held. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  /** The term of the entry at `index`, or null if the entry is beyond the log or compacted. */
  termAt(index: Index): Term | null {
    if (index === this.#snapshotIndex) {
      return this.#snapshotTerm;
    }
    return this.#entries[index - this.firstIndex]?.term ?? null;
  }

  /** Whether the entry at `index` has `term`. If so, all earlier entries match too (the paper's Log Matching Property). */
  matches(index: Index, term: Term): boolean {
    return this.termAt(index) === term;
  }

  /** Is a log that ends at (lastIndex, lastTerm) at least as up to date as this one? Paper, section 5.4.1. */
  isUpToDate(lastIndex: Index, lastTerm: Term): boolean {
    const own = { index: this.lastIndex, term: this.lastTerm };
    return isAtLeast({ index: lastIndex, term: lastTerm }, own);
  }

  append(entry: Entry): void {
    invariant(
      entry.index === this.lastIndex + 1,
      "logGap",
      "an entry does not follow the last one",
    );
    invariant(
      entry.term >= this.lastTerm,
      "logTermBackwards",
      "an entry is older than the last one",
    );
    this.#entries.push(entry);
    this.#dataBytes += entry.data.byteLength;
    this.#looseBytes += entry.data.byteLength;
  }

  /** Removes the entries from `index` on. */
  cutFrom(index: Index): void {
    invariant(
      index > this.#snapshotIndex,
      "committedEntryCut",
      "a cut would reach into the snapshot",
    );
    const cutBytes = this.dataBytesOf(index, this.lastIndex);
    this.#dataBytes -= cutBytes;
    this.#looseBytes -= cutBytes;
    this.#entries.length = Math.min(this.#entries.length, index - this.firstIndex);
  }

  /** The entries from `from` to `to`, both included. Costs what it returns, however long the log is. */
  slice(from: Index, to: Index): readonly Entry[] {
    if (from > to) {
      return [];
    }
    invariant(from >= this.firstIndex, "logIndexOutOfRange", "a slice begins before the log");
    invariant(to <= this.lastIndex, "logIndexOutOfRange", "a slice ends behind the log");
    const held = this.#entries.slice(from - this.firstIndex, to - this.firstIndex + 1);
    return from > this.#packedIndex ? (held as Entry[]) : unpacked(held, from);
  }

  /** Bytes of data of the entries from `from` to `to`, both included. */
  dataBytesOf(from: Index, to: Index): number {
    let bytes = 0;
    for (let index = from; index <= to; index += 1) {
      bytes += this.#dataBytesAt(index);
    }
    return bytes;
  }

  #dataBytesAt(index: Index): number {
    const one: Entry | EntryPack | undefined = this.#entries[index - this.firstIndex];
    return one instanceof EntryPack ? one.dataBytesAt(index) : (one?.data.byteLength ?? 0);
  }

  /** Entries from `from` on with at most `bytesMax` bytes of data together, but at least one if there is any. */
  sliceBytes(from: Index, bytesMax: number): readonly Entry[] {
    let bytes = 0;
    let to = from - 1;
    while (to < this.lastIndex) {
      bytes += this.#dataBytesAt(to + 1);
      if (bytes > bytesMax && to >= from) {
        break;
      }
      to += 1;
    }
    return this.slice(from, to);
  }

  /**
   * The largest index at or before `index` whose term is at most `term`, or null if that is before the log. It is the last point where
   * another log with `term` at `index` can still match. Terms never decrease, which allows a binary search.
   */
  lastIndexOfTermAtMost(index: Index, term: Term): Index | null {
    let low = this.#snapshotIndex;
    let high = Math.min(index, this.lastIndex);
    if (high < low || this.#snapshotTerm > term) {
      return null;
    }
    while (low < high) {
      const middle = low + Math.ceil((high - low) / 2);
      if ((this.termAt(middle) ?? Infinity) <= term) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /** Packs entries up to `index`, which are unlikely to be read again. Packing does not change the log's contents. */
  packTo(index: Index): void {
    while (index >= this.#packedIndex + 2 * PACK_ENTRIES || this.#looseBytes >= PACK_BYTES) {
      const from = this.#packedIndex + 1;
      const to = this.#packEnd(from, index);
      if (this.#packEnd(to + 1, index) > index) return;
      const entries = this.slice(from, to);
      const pack = new EntryPack(entries, this.#packed);
      for (const entry of entries) {
        if (pack.holds(entry)) this.#entries[entry.index - this.firstIndex] = pack;
      }
      this.#passTo(to);
    }
  }

  /** Advances `#packedIndex`. Entries up to `index` that are not packed by now never will be. */
  #passTo(index: Index): void {
    this.#looseBytes -= this.dataBytesOf(this.#packedIndex + 1, index);
    this.#packedIndex = Math.max(this.#packedIndex, index);
  }

  /** The last index of a pack that starts at `from`, or `index + 1` if the entries up to `index` do not fill one. */
  #packEnd(from: Index, index: Index): Index {
    let bytes = 0;
    for (let to = from; to <= index; to += 1) {
      bytes += this.#dataBytesAt(to);
      if (bytes >= PACK_BYTES || to + 1 - from === PACK_ENTRIES) return to;
    }
    return index + 1;
  }

  /** Drops the entries up to and including `index`. */
  compactTo(index: Index): void {
    if (index <= this.#snapshotIndex) {
      return;
    }
    const term = this.termAt(index);
    invariant(term !== null, "logIndexOutOfRange", "compaction reaches behind the log");
    this.#dataBytes -= this.dataBytesOf(this.firstIndex, index);
    this.#passTo(index);
    for (let at = 0; at < index - this.#snapshotIndex; at += 1) {
      const one = this.#entries[at]!;
      if (!(one instanceof EntryPack) && this.#packed.isPooled(one.data)) this.#released.push(one);
    }
    this.#entries = this.#entries.slice(index - this.#snapshotIndex);
    this.#snapshotIndex = index;
    this.#snapshotTerm = term;
    this.#forgetPacked();
  }

  /** Returns each compacted pooled entry up to `index` once. */
  takeReleased(index: Index): readonly Entry[] {
    if (this.#released.length === 0) return NO_ENTRIES;
    return this.#released.splice(0, this.#released.findLastIndex((one) => one.index <= index) + 1);
  }

  /** Empties the log, which then starts after the given snapshot position. */
  reset(index: Index, term: Term): void {
    this.#entries = [];
    this.#packedIndex = index;
    this.#looseBytes = 0;
    this.#dataBytes = 0;
    this.#snapshotIndex = index;
    this.#snapshotTerm = term;
    this.#forgetPacked();
  }

  /** Frees the packed bytes that precede the first remaining packed entry. */
  #forgetPacked(): void {
    for (let index = this.firstIndex; index <= this.#packedIndex; index += 1) {
      const one = this.#entries[index - this.firstIndex];
      if (one instanceof EntryPack) return this.#packed.forgetBefore(one.startOf(index));
    }
    return this.#packed.clear();
  }
}

/** Expands log slots, the first of which has index `from`, into entries. */
function unpacked(held: readonly (Entry | EntryPack)[], from: Index): Entry[] {
  const entries: Entry[] = [];
  while (entries.length < held.length) {
    const first = entries.length;
    const one = held[first]!;
    if (one instanceof EntryPack) {
      let last = first;
      while (held[last + 1] === one) last += 1;
      entries.push(...one.entries(from + first, from + last));
    } else {
      entries.push(one);
    }
  }
  return entries;
}
