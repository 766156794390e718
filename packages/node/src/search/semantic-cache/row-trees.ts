/**
 * Finds rows by a hash: as many trees as rows, each linked through the rows themselves. With each new row one tree is divided (linear
 * hashing), so that nobody ever waits for all of them to be laid out anew.
 *
 *   words of a row, from `first` on:   hash | the rows before it | the rows behind it
 *
 * Most trees have a row or two. But a million answers can be to one question, and the newest is wanted: so they are ordered, and kept
 * shallow by chance (treaps). Hashes are compared from their lowest bit up, so that what a division moves stands at the end of its tree.
 */
import { randomInt } from "node:crypto";
import { mixedNumber } from "../../engine/vectors/mixed-number.ts";
import { NO_ROW, WordRows } from "./word-rows.ts";

/** Of two rows with the same hash; below 0: `one` comes first. It may not change while they are in the trees. */
export type RowOrder = (one: number, other: number) => number;

/** Nobody else's: whoever writes answers can not make a tree deep. What is found does not depend on it. */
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
  /** The second part of what was split last. */
  #rest: number = NO_ROW;

  constructor(rows: WordRows, first: number, order: RowOrder) {
    this.#rows = rows;
    this.#hash = first;
    this.#left = first + 1;
    this.#right = first + 2;
    this.#order = order;
    this.#roots.set(0, 0, NO_ROW);
  }

  /** Beside the rows. */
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

  /** The first row with this hash, or NO_ROW. `isPassed`: true of all that stand before some place in the order, which do not count. */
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

  /** The next one with the hash of `row`. */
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

  /** By as many of the lowest bits as there are trees for; one bit less where the tree is not divided yet. */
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

  // ---- each takes trees by their roots, and returns a root -------------------------------------------------------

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

  /** The first rows, as far as `isKept`; the others are `#rest`. */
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

/** By the lowest bit in which they differ. */
function compareHashes(one: number, other: number): number {
  const differing = one ^ other;
  if (differing === 0) return 0;
  return (one & differing & -differing) === 0 ? -1 : 1;
}

function isAbove(one: number, other: number): boolean {
  return mixedNumber(one ^ SEED) > mixedNumber(other ^ SEED);
}
