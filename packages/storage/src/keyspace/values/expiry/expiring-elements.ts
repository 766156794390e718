/** The expiry of the elements of one open hash or set. An expired element is hidden at once, and removed by a later write. */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import type { PageTree } from "../../pages/page-tree.ts";
import { TREE_ROOT_BYTES, type TreeRoot } from "../../pages/tree-root.ts";
import type { TreeWalk } from "../../pages/tree-walk.ts";
import {
  ENCODING_EXPIRING,
  ENCODING_PAGED,
  type CollectionEntries,
} from "../collection-entries.ts";
import { HASH_PREFIX_BYTES } from "../hashed-tree.ts";
import { TYPE_MASK } from "../value-type.ts";
import { ElementDeadlines } from "./element-deadlines.ts";
import type { ExpiringPages } from "./expiring-pages.ts";

/** The most expired elements that one write removes from a collection, about 1 ms of work. */
export const SWEPT_ELEMENTS_MAX = 200;

/** An element is identified by its key in the tree, which begins with its hash. */
export class ExpiringElements {
  /** Whether the collection has the trees of deadlines. */
  isOn = false;
  /** The number of expired elements that are not yet removed. Their ranks are computed on demand. */
  hidden = 0;
  readonly #entries: CollectionEntries;
  readonly #paged: ExpiringPages;
  readonly #tree: PageTree;
  readonly #root: TreeRoot;
  readonly #deadlines: ElementDeadlines;
  #nowMs = 0;
  #hiddenRanks: Float64Array | null = null;
  #hiddenPassed = 0;

  /** The caller keeps the root of the collection's elements in `root`. */
  constructor(entries: CollectionEntries, paged: ExpiringPages, tree: PageTree, root: TreeRoot) {
    this.#entries = entries;
    this.#paged = paged;
    this.#tree = tree;
    this.#root = root;
    this.#deadlines = new ElementDeadlines(entries, paged.expiring, paged.calendar);
  }

  open(ref: EntryRef, typeByte: number, nowMs: number): void {
    this.#nowMs = nowMs;
    this.isOn = typeByte >>> 4 === ENCODING_EXPIRING;
    this.hidden = 0;
    if (!this.isOn) return;
    this.#deadlines.open(ref);
    this.#hideExpired();
  }

  /** The deadline in Unix ms, or 0 for none. */
  deadlineOf(name: Uint8Array, start: number, end: number): number {
    return this.isOn ? this.#deadlines.of(name, start, end) : 0;
  }

  hides(name: Uint8Array, start: number, end: number): boolean {
    if (this.hidden === 0) return false;
    const deadlineMs = this.#deadlines.of(name, start, end);
    return deadlineMs !== 0 && deadlineMs < Math.floor(this.#nowMs);
  }

  /** Advances `walk` over the expired elements before the visible one of this rank. Ranks must ascend from 0 in steps of 1. */
  passHidden(walk: TreeWalk, rank: number): void {
    const ranks = this.#ranksOfHidden();
    if (rank === 0) this.#hiddenPassed = 0;
    while (ranks[this.#hiddenPassed] === rank + this.#hiddenPassed) {
      this.#hiddenPassed += 1;
      walk.next();
    }
  }

  /** Converts a rank among the visible elements to a rank among all. */
  rankAmongAll(rank: number): number {
    if (this.hidden === 0) return rank;
    const ranks = this.#ranksOfHidden();
    // `ranks[at] - at` is the number of visible elements before a hidden one, which never falls.
    let [low, high] = [0, ranks.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (ranks[middle] - middle <= rank) low = middle + 1;
      else high = middle;
    }
    return rank + low;
  }

  /**
   * Sets the deadline of an element of a tree, or removes it for 0. `timeMs` must be below 2^48. Returns the entry, which gets the trees
   * of deadlines with the first and loses them with the last.
   */
  change(ref: EntryRef, name: ByteRange, timeMs: number): EntryRef {
    if (!this.isOn && timeMs === 0) return ref;
    const expiring = this.isOn ? ref : this.#turnOn(ref);
    this.#deadlines.change(expiring, name, timeMs);
    return this.#settle(expiring);
  }

  /** Removes up to `SWEPT_ELEMENTS_MAX` of the hidden elements. Returns the entry, or 0 if that has removed the key. */
  sweep(ref: EntryRef): EntryRef {
    const count = Math.min(this.hidden, SWEPT_ELEMENTS_MAX);
    this.#deadlines.takeFirst(ref, count, ({ buffer, start, end }) => {
      this.#entries.live.observer?.elementExpired?.(buffer, start + HASH_PREFIX_BYTES, end);
      this.#tree.delete(this.#root, buffer, start, end);
    });
    const settled = this.#settle(ref);
    this.#paged.plain.write(settled, 0, this.#root);
    if (this.#root.count > 0) return settled;
    this.#entries.remove(settled);
    return 0;
  }

  #turnOn(ref: EntryRef): EntryRef {
    const expiring = this.#reshape(ref, ENCODING_EXPIRING, 3 * TREE_ROOT_BYTES);
    this.#entries.bytesOf(expiring).fill(0, TREE_ROOT_BYTES);
    this.#deadlines.open(expiring);
    this.isOn = true;
    return expiring;
  }

  #settle(ref: EntryRef): EntryRef {
    this.#hideExpired();
    if (this.#deadlines.count > 0) return ref;
    this.isOn = false;
    return this.#reshape(ref, ENCODING_PAGED, TREE_ROOT_BYTES);
  }

  #reshape(ref: EntryRef, encoding: number, length: number): EntryRef {
    const type = this.#entries.live.store.entries.typeByte(ref) & TYPE_MASK;
    return this.#entries.reshape(ref, (encoding << 4) | type, length);
  }

  #hideExpired(): void {
    // The time of a read may have fractional milliseconds, but deadlines are integers.
    this.hidden = this.#deadlines.expired(Math.floor(this.#nowMs));
    this.#hiddenRanks = null;
  }

  #ranksOfHidden(): Float64Array {
    this.#hiddenRanks ??= this.#deadlines.ranksOfFirst(this.hidden, (name) => {
      this.#tree.find(this.#root, name.buffer, name.start, name.end);
      return this.#tree.at.rank;
    });
    return this.#hiddenRanks;
  }
}
