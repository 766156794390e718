/**
 * Field expiry. A hash with expiring fields is listed in the calendar (field-calendar.ts), and has two additional trees with one element
 * per expiring field:
 *
 *   hash of the field, field → deadline 48 bits
 *   deadline, hash of the field, field
 *
 * Other hashes have no such overhead.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { TreeRoot } from "../../pages/tree-root.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import type { FieldCalendar } from "./field-calendar.ts";
import { HASH_PREFIX_BYTES, HashedKey } from "../hashed-key.ts";
import type { TreesInValue } from "../paged-value.ts";
import { TIME_BYTES, timeAt, TimedKey, writeTime } from "./timed-key.ts";

const PLACE_BY_FIELD = 1;
const PLACE_BY_TIME = 2;

/** Creates the two deadline trees: by field and by time. */
export function deadlineTrees(entries: CollectionEntries): readonly [PageTree, PageTree] {
  return [
    new PageTree(entries.pages, {
      element: "pair",
      keyBytesMin: HASH_PREFIX_BYTES,
      hashOffset: 0,
      valueBytes: TIME_BYTES,
      leafBytesMax: 1000,
    }),
    new PageTree(entries.pages, {
      element: "key",
      keyBytesMin: TIME_BYTES + HASH_PREFIX_BYTES,
      hashOffset: TIME_BYTES,
      leafBytesMax: 1000,
    }),
  ];
}

/** Operates on the hash last passed to `open`. Fields are identified by their keys in the field tree, which include the hash. */
export class FieldDeadlines {
  readonly #trees: TreesInValue;
  readonly #calendar: FieldCalendar;
  readonly #byField: PageTree;
  readonly #byTime: PageTree;
  readonly #fieldRoot: TreeRoot = new TreeRoot();
  readonly #timeRoot: TreeRoot = new TreeRoot();
  readonly #timed: TimedKey = new TimedKey();
  readonly #name: HashedKey;
  /** The earliest deadline, or 0 if there is none. */
  earliestMs = 0;
  readonly #time: { buffer: Buffer; start: number; end: number } = {
    buffer: Buffer.alloc(TIME_BYTES),
    start: 0,
    end: TIME_BYTES,
  };

  /** `trees` covers all trees of the value, starting with the field tree. */
  constructor(entries: CollectionEntries, trees: TreesInValue, calendar: FieldCalendar) {
    this.#trees = trees;
    this.#calendar = calendar;
    [this.#byField, this.#byTime] = deadlineTrees(entries);
    this.#name = new HashedKey(entries.live.hasher);
  }

  open(ref: EntryRef): this {
    this.#trees.read(ref, PLACE_BY_FIELD, this.#fieldRoot);
    this.#trees.read(ref, PLACE_BY_TIME, this.#timeRoot);
    this.#findEarliest();
    return this;
  }

  /** The number of fields with a deadline. */
  get count(): number {
    return this.#fieldRoot.count;
  }

  /** Counts the expired fields. Like a key, a field is still valid during the millisecond of its deadline. */
  expired(nowMs: number): number {
    if (this.earliestMs >= nowMs) return 0;
    const { buffer, start, end } = this.#timed.set(nowMs, this.#time.buffer, 0, 0);
    this.#byTime.find(this.#timeRoot, buffer, start, end);
    return this.#byTime.at.rank;
  }

  /** Returns a field's deadline, or 0 if it has none. */
  of(name: Uint8Array, start: number, end: number): number {
    if (!this.#byField.find(this.#fieldRoot, name, start, end)) return 0;
    return timeAt(this.#byField.at.buffer, this.#byField.at.valueStart);
  }

  /** Sets a field's deadline, or removes it for 0. */
  change(ref: EntryRef, name: ByteRange, timeMs: number): void {
    const { buffer, start, end } = name;
    const oldMs = this.of(buffer, start, end);
    if (oldMs === timeMs) return;
    if (oldMs !== 0) {
      const old = this.#timed.set(oldMs, buffer, start, end);
      this.#byTime.delete(this.#timeRoot, old.buffer, old.start, old.end);
    }
    // The cursor of the tree by field is still where `of` has left it.
    if (timeMs === 0) this.#byField.removeFound(this.#fieldRoot);
    else {
      writeTime(this.#time.buffer, timeMs);
      if (oldMs === 0) this.#byField.addKey(this.#fieldRoot, name, this.#time);
      else this.#byField.replace(this.#fieldRoot, this.#time);
      const timed = this.#timed.set(timeMs, buffer, start, end);
      if (!this.#byTime.findNearEnd(this.#timeRoot, timed))
        this.#byTime.addKey(this.#timeRoot, timed, null);
    }
    this.#save(ref);
  }

  /** Removes the `count` earliest deadlines, and passes their fields to `visit`. */
  takeFirst(ref: EntryRef, count: number, visit: (name: ByteRange) => void): void {
    for (let rank = 0; rank < count; rank += 1) {
      const name = this.#nameAt(rank);
      this.#byField.delete(this.#fieldRoot, name.buffer, name.start, name.end);
      visit(name);
    }
    this.#byTime.remove(this.#timeRoot, 0, count);
    this.#save(ref);
  }

  /** Applies `rankOf` to the `count` fields that expire first, and returns the sorted results. */
  ranksOfFirst(count: number, rankOf: (name: ByteRange) => number): Float64Array {
    return Float64Array.from({ length: count }, (_, rank) => rankOf(this.#nameAt(rank))).sort();
  }

  #nameAt(rank: number): HashedKey {
    this.#byTime.seek(this.#timeRoot, rank);
    const { buffer, keyStart, keyEnd } = this.#byTime.at;
    return this.#name.set(buffer, keyStart + TIME_BYTES + HASH_PREFIX_BYTES, keyEnd);
  }

  #save(ref: EntryRef): void {
    this.#trees.write(ref, PLACE_BY_FIELD, this.#fieldRoot);
    this.#trees.write(ref, PLACE_BY_TIME, this.#timeRoot);
    const beforeMs = this.earliestMs;
    this.#findEarliest();
    this.#calendar.move(ref, beforeMs, this.earliestMs);
  }

  #findEarliest(): void {
    this.earliestMs = 0;
    if (this.#timeRoot.count === 0) return;
    this.#byTime.seek(this.#timeRoot, 0);
    this.earliestMs = timeAt(this.#byTime.at.buffer, this.#byTime.at.keyStart);
  }
}
