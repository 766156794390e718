/**
 * Tracks what the receiver of a large value lacks of one of its trees: the unsent part, and changes to the part already
 * sent. They are sent in chunks, which consist of steps (steps.ts).
 */
import type { ByteRange } from "../entries/ports.ts";
import type { TreeCursor } from "../pages/tree-cursor.ts";
import type { TreeRoot } from "../pages/tree-root.ts";
import { StepKind, type Step } from "./steps.ts";
import type { ExportOptions } from "./value-export.ts";

/** A list with more separate changes merges the two closest ones, and so sends the elements between them again. */
const LIST_GAPS_MAX = 1024;
/** After a larger removal, or a change of a longer key, the tree is sent again, so that no write is slowed down much. */
const REMOVED_KEYS_MAX = 16_384;
const CHANGED_KEY_BYTES_MAX = 16_000;
/** The memory that a remembered key takes besides its bytes. */
const CHANGED_KEY_OVERHEAD_BYTES = 64;

export interface StepSink {
  /** The part of the chunk that is used, from 0 to 1 or above. */
  readonly filled: number;
  /** The step changes `count` elements. */
  add(kind: StepKind, step: Partial<Step>, count: number): void;
}

export interface TreeChanges {
  /** About how many elements wait to be sent. It is 0 exactly if the receiver is up to date. */
  readonly backlog: number;
  /** See `TreeWatcher.splicing`. False if the change cannot be remembered. */
  note(cursor: TreeCursor, rank: number, removed: number, added: number, key?: ByteRange): boolean;
  /** Adds steps until the sink is full or nothing is left. */
  send(cursor: TreeCursor, sink: StepSink): void;
  close(): void;
}

/** At the rank `start`, the receiver has `stale` elements in place of the sender's `missing` ones. */
interface Gap {
  start: number;
  missing: number;
  stale: number;
}

export class ListChanges implements TreeChanges {
  /** Sorted and never adjacent. A list that is used as a queue has one gap at each end. */
  readonly #gaps: Gap[];

  constructor({ count }: TreeRoot) {
    this.#gaps = count === 0 ? [] : [{ start: 0, missing: count, stale: 0 }];
  }

  get backlog(): number {
    return this.#gaps.reduce((sum, { missing, stale }) => sum + missing + Math.min(stale, 1), 0);
  }

  note(_cursor: TreeCursor, rank: number, removed: number, added: number): boolean {
    const gaps = this.#gaps;
    let first = 0;
    while (first < gaps.length && gaps[first].start + gaps[first].missing < rank) first++;
    let end = first;
    while (end < gaps.length && gaps[end].start <= rank + removed) end++;
    for (let later = end; later < gaps.length; later++) gaps[later].start += added - removed;
    const gap = spanOf(gaps.slice(first, end), rank, rank + removed);
    gap.missing += added - removed;
    gaps.splice(first, end - first, ...(gap.missing + gap.stale === 0 ? [] : [gap]));
    if (gaps.length > LIST_GAPS_MAX) this.#mergeClosest();
    return true;
  }

  #mergeClosest(): void {
    const gaps = this.#gaps;
    const distance = (at: number): number => gaps[at + 1].start - gaps[at].start - gaps[at].missing;
    let best = 0;
    for (let at = 1; at < gaps.length - 1; at++) if (distance(at) < distance(best)) best = at;
    gaps.splice(best, 2, spanOf(gaps.slice(best, best + 2), Infinity, 0));
  }

  /** All elements before the first gap are the same on both sides, so its rank is the same too. */
  send(cursor: TreeCursor, sink: StepSink): void {
    while (this.#gaps.length > 0 && sink.filled < 1) {
      const gap = this.#gaps[0];
      if (gap.stale > 0) {
        sink.add(StepKind.Remove, { first: gap.start, second: gap.stale }, 1);
        gap.stale = 0;
      } else {
        cursor.toRank(gap.start);
        const count = Math.min(gap.missing, cursor.at.leafCount - cursor.at.place);
        sink.add(StepKind.Insert, { first: gap.start, payload: elementsAt(cursor, count) }, count);
        gap.start += count;
        gap.missing -= count;
      }
      if (gap.missing === 0) this.#gaps.shift();
    }
  }

  close(): void {}
}

/** One gap that covers these gaps and these ranks. */
function spanOf(gaps: readonly Gap[], fromRank: number, toRank: number): Gap {
  const start = Math.min(fromRank, ...gaps.map((gap) => gap.start));
  const missing = Math.max(toRank, ...gaps.map((gap) => gap.start + gap.missing)) - start;
  const stale = gaps.reduce((sum, gap) => sum + gap.stale - gap.missing, missing);
  return { start, missing, stale };
}

export class KeyedChanges implements TreeChanges {
  readonly #options: ExportOptions;
  readonly #onKey: ((key: Buffer, isThere: boolean) => void) | null;
  /** Keys up to `#sentKey` that were added, changed or removed. */
  readonly #changed = new Set<string>();
  /** The scan resumes after this key. */
  #sentKey: Buffer | null = null;
  /** An estimate, which is 0 exactly when the scan is over. */
  #unscanned: number;

  /** `onKey` is called for each key that is sent. */
  constructor(
    { count }: TreeRoot,
    options: ExportOptions,
    onKey: ((key: Buffer, isThere: boolean) => void) | null,
  ) {
    this.#unscanned = count;
    this.#options = options;
    this.#onKey = onKey;
  }

  get backlog(): number {
    return this.#unscanned + this.#changed.size;
  }

  note(
    cursor: TreeCursor,
    rank: number,
    removed: number,
    _added: number,
    key?: ByteRange,
  ): boolean {
    if (key !== undefined) return this.#remember(key.buffer, key.start, key.end);
    if (removed > REMOVED_KEYS_MAX) return false;
    const { at } = cursor;
    cursor.toRank(rank);
    for (let left = removed; left > 0; left--) {
      if (!this.#remember(at.buffer, at.keyStart, at.keyEnd)) return false;
      if (left > 1) cursor.next();
    }
    return true;
  }

  #remember(buffer: Uint8Array, start: number, end: number): boolean {
    const key = Buffer.from(buffer.buffer, buffer.byteOffset + start, end - start);
    if (this.#unscanned > 0 && (this.#sentKey === null || key.compare(this.#sentKey) > 0)) {
      return true;
    }
    if (key.length > CHANGED_KEY_BYTES_MAX) return false;
    const name = key.toString("latin1");
    if (this.#changed.has(name)) return true;
    if (this.#options.changeBytesLeft < bytesOf(name)) return false;
    this.#options.changeBytesLeft -= bytesOf(name);
    this.#changed.add(name);
    return true;
  }

  /** Changes get only half of a chunk at first, so that they cannot hold up the scan. */
  send(cursor: TreeCursor, sink: StepSink): void {
    this.#sendChanged(cursor, sink, 1 / 2);
    while (this.#unscanned > 0 && sink.filled < 1) this.#sendLeaf(cursor, sink);
    this.#sendChanged(cursor, sink, 1);
  }

  #sendChanged(cursor: TreeCursor, sink: StepSink, filledMax: number): void {
    for (const name of this.#changed) {
      if (sink.filled >= filledMax) return;
      this.#changed.delete(name);
      this.#options.changeBytesLeft += bytesOf(name);
      const key = Buffer.from(name, "latin1");
      const isThere = seek(cursor, key);
      if (isThere) sink.add(StepKind.Put, { payload: elementsAt(cursor, 1) }, 1);
      else sink.add(StepKind.Delete, { payload: key }, 1);
      this.#onKey?.(key, isThere);
    }
  }

  #sendLeaf(cursor: TreeCursor, sink: StepSink): void {
    const { at } = cursor;
    if (this.#sentKey === null) cursor.toRank(0);
    else if (seek(cursor, this.#sentKey)) cursor.next();
    if (!cursor.isAtElement) {
      this.#unscanned = 0;
      return;
    }
    const count = at.leafCount - at.place;
    sink.add(StepKind.Put, { payload: elementsAt(cursor, count) }, count);
    this.#unscanned = Math.max(this.#unscanned - count, 1);
    for (let left = count; left > 0; left--) {
      this.#onKey?.(keyAt(cursor), true);
      if (left > 1) at.nextInLeaf();
    }
    this.#sentKey = Buffer.from(keyAt(cursor));
  }

  close(): void {
    for (const name of this.#changed) this.#options.changeBytesLeft += bytesOf(name);
    this.#changed.clear();
  }
}

function bytesOf(name: string): number {
  return name.length + CHANGED_KEY_OVERHEAD_BYTES;
}

/** Moves to the first key at or after `key`, and returns whether it is an exact match. */
function seek(cursor: TreeCursor, key: Buffer): boolean {
  cursor.toKey(key, 0, key.length);
  return cursor.isAtElement && key.equals(keyAt(cursor));
}

function keyAt({ at }: TreeCursor): Buffer {
  return at.buffer.subarray(at.keyStart, at.keyEnd);
}

/** The bytes of `count` elements of one leaf. */
function elementsAt({ at }: TreeCursor, count: number): Buffer {
  const start = at.leafStart + at.offset;
  if (at.place + count === at.leafCount) return at.buffer.subarray(start, at.leafEnd);
  let end = start;
  for (let left = count; left > 0; left--) end = at.behind(at.buffer, end);
  return at.buffer.subarray(start, end);
}
