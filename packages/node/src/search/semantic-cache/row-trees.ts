/**
 * A hash index over rows, with one tree per bucket, linked through the rows themselves. Each added row splits at most
 * one bucket (linear hashing), so the index is never rehashed all at once.
 *
 *   words of a row, from `first` on:   hash | left child | right child
 *
 * Most buckets have a row or two, but a million entries may share a question, and lookups need the newest. Buckets are
 * therefore treaps. Hashes are compared from the lowest bit up, so that the rows that a split moves are at the end of
 * their tree.
 */
import { randomInt } from "node:crypto";
import { mixedNumber } from "../../engine/vectors/mixed-number.ts";
import { NO_ROW, WordRows } from "./word-rows.ts";

/** Orders rows with equal hashes; negative if `one` comes first. The order must not change while they are indexed. */
export type RowOrder = (one: number, other: number) => number;

/** A secret seed for the priorities, so that a client cannot make a tree deep. Results do not depend on it. */
const SEED = randomInt(2 ** 31);

export class RowTrees {
  readonly #rows: WordRows;
  readonly #hash: number;
  readonly #left: number;
  readonly #right: number;
  readonly #order: RowOrder;
  readonly #roots = new WordRows(1);
  #treeCount = 1;
  #rowCount = 0;
  /** The second result of the last `#split`. */
  #rest: number = NO_ROW;

  constructor(rows: WordRows, first: number, order: RowOrder) {
    this.#rows = rows;
    this.#hash = first;
    this.#left = first + 1;
    this.#right = first + 2;
    this.#order = order;
    this.#roots.set(0, 0, NO_ROW);
  }

  /** Excludes the rows. */
  get usedBytes(): number {
    return this.#roots.usedBytes;
  }

  add(row: number, hash: number): void {
    this.#rows.set(row, this.#hash, hash);
    const tree = this.#treeOf(hash);
    this.#roots.set(tree, 0, this.#with(this.#roots.get(tree, 0), row));
    this.#rowCount++;
    if (this.#rowCount > this.#treeCount) this.#divide();
  }

  remove(row: number): void {
    const tree = this.#treeOf(this.#hashOf(row));
    this.#roots.set(tree, 0, this.#without(this.#roots.get(tree, 0), row));
    this.#rowCount--;
  }

  /** The first row with this hash, or NO_ROW. `isPassed` skips rows, and must be true for a prefix of the order. */
  first(hash: number, isPassed?: (row: number) => boolean): number {
    let found = NO_ROW;
    let row = this.#roots.get(this.#treeOf(hash), 0);
    while (row !== NO_ROW) {
      const byHash = compareHashes(this.#hashOf(row), hash);
      const isBefore = byHash === 0 ? isPassed?.(row) === true : byHash < 0;
      if (byHash === 0 && !isBefore) found = row;
      row = this.#rows.get(row, isBefore ? this.#right : this.#left);
    }
    return found;
  }

  /** The next row with the same hash. */
  after(row: number): number {
    return this.first(this.#hashOf(row), (other) => !this.#isBefore(row, other));
  }

  #hashOf(row: number): number {
    return this.#rows.get(row, this.#hash);
  }

  #isBefore(one: number, other: number): boolean {
    const byHash = compareHashes(this.#hashOf(one), this.#hashOf(other));
    return (byHash || this.#order(one, other) || one - other) < 0;
  }

  /** Uses as many low bits as the bucket count needs, or one fewer if that bucket has not been split yet. */
  #treeOf(hash: number): number {
    const mask = (1 << (32 - Math.clz32(this.#treeCount - 1))) - 1;
    const tree = hash & mask;
    return tree < this.#treeCount ? tree : hash & (mask >>> 1);
  }

  #divide(): void {
    const added = this.#treeCount++;
    const bit = 1 << (31 - Math.clz32(added));
    const stays = (row: number): boolean => (this.#hashOf(row) & bit) === 0;
    this.#roots.set(added - bit, 0, this.#split(this.#roots.get(added - bit, 0), stays));
    this.#roots.set(added, 0, this.#rest);
  }

  // ---- treap operations: each takes roots and returns a root ----

  #with(root: number, row: number): number {
    if (root === NO_ROW || isAbove(row, root)) {
      const before = this.#split(root, (other) => this.#isBefore(other, row));
      this.#link(row, this.#left, before);
      return this.#link(row, this.#right, this.#rest);
    }
    const side = this.#isBefore(row, root) ? this.#left : this.#right;
    return this.#link(root, side, this.#with(this.#rows.get(root, side), row));
  }

  #without(root: number, row: number): number {
    const rows = this.#rows;
    if (root === NO_ROW) throw new Error("invariant: a row that is removed is in its tree");
    if (root === row) return this.#join(rows.get(row, this.#left), rows.get(row, this.#right));
    const side = this.#isBefore(row, root) ? this.#left : this.#right;
    return this.#link(root, side, this.#without(rows.get(root, side), row));
  }

  /** Returns the leading rows for which `isKept` holds, and leaves the others in `#rest`. */
  #split(root: number, isKept: (row: number) => boolean): number {
    if (root === NO_ROW) {
      this.#rest = NO_ROW;
      return NO_ROW;
    }
    if (isKept(root)) {
      return this.#link(root, this.#right, this.#split(this.#rows.get(root, this.#right), isKept));
    }
    const kept = this.#split(this.#rows.get(root, this.#left), isKept);
    this.#rest = this.#link(root, this.#left, this.#rest);
    return kept;
  }

  #join(before: number, behind: number): number {
    if (before === NO_ROW) return behind;
    if (behind === NO_ROW) return before;
    return isAbove(before, behind)
      ? this.#link(before, this.#right, this.#join(this.#rows.get(before, this.#right), behind))
      : this.#link(behind, this.#left, this.#join(before, this.#rows.get(behind, this.#left)));
  }

  #link(root: number, side: number, below: number): number {
    this.#rows.set(root, side, below);
    return root;
  }
}

/** Compares by the lowest differing bit. */
function compareHashes(one: number, other: number): number {
  const differing = one ^ other;
  if (differing === 0) return 0;
  return (one & differing & -differing) === 0 ? -1 : 1;
}

function isAbove(one: number, other: number): boolean {
  return mixedNumber(one ^ SEED) > mixedNumber(other ^ SEED);
}
