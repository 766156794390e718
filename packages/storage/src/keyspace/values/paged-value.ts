/**
 * A large collection keeps its elements in B+ trees, whose nodes are called pages, and its value begins with their
 * roots. This module frees, copies, measures and validates those trees, which is all that the keyspace itself does with
 * a collection.
 */
import type { EntryMeasure } from "../entries/entry-measure.ts";
import { KeyspaceError } from "../entries/errors.ts";
import type { EntryRef } from "../entries/ports.ts";
import type { PageTree } from "../pages/page-tree.ts";
import { checkTree } from "../pages/tree-check.ts";
import { treeBytes } from "../pages/tree-size.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../pages/tree-root.ts";
import type { CollectionEntries } from "./collection-entries.ts";

/** Where a value has the root of one of its trees. */
export interface TreePlace {
  readonly offset: number;
  readonly tree: PageTree;
  /** The trees whose roots are in the value of each of its elements. */
  readonly inner?: readonly TreePlace[];
}

/** A value that ends before the root's offset has an empty tree there. */
export function rootIn(
  value: Buffer,
  { offset }: TreePlace,
  root: TreeRoot = new TreeRoot(),
): TreeRoot {
  if (offset + TREE_ROOT_BYTES <= value.length) return root.read(value, offset);
  root.clear();
  return root;
}

/** The layout of trees whose roots are adjacent. */
export function placesOf(trees: readonly PageTree[], firstOffset = 0): TreePlace[] {
  return trees.map((tree, index) => ({ offset: firstOffset + index * TREE_ROOT_BYTES, tree }));
}

/** The operations that the keyspace needs from each type with pages. */
export interface PagedValue {
  /** All trees of the type. Log entries refer to them by index (transfer/steps.ts), so new ones must be appended. */
  readonly layout: readonly TreePlace[];
  /** Called after the value was imported from another keyspace. */
  imported?(ref: EntryRef): void;
  /** Frees the pages. The caller then removes the entry. */
  release(ref: EntryRef): void;
  /** Gives a bytewise copy of an entry its own pages. */
  separate(ref: EntryRef): void;
  /** Called before and after a rename, for types that index their keys by name. */
  leaveKey?(ref: EntryRef): void;
  takeKey?(ref: EntryRef): void;
  /** Throws TREE_BROKEN, or returns the number of its pages. */
  check(ref: EntryRef): number;
  /** Estimates the memory of the value's pages. */
  bytes(ref: EntryRef, measure: EntryMeasure): number;
}

export class TreesInValue implements PagedValue {
  readonly layout: readonly TreePlace[];
  readonly #entries: CollectionEntries;
  /** In the order of their roots. */
  readonly #trees: readonly PageTree[];
  /** The most bytes that may follow the roots. */
  readonly #restBytesMax: number;
  readonly #root: TreeRoot = new TreeRoot();

  constructor(entries: CollectionEntries, trees: readonly PageTree[], restBytesMax = 0) {
    this.#entries = entries;
    this.#trees = trees;
    this.layout = placesOf(trees);
    this.#restBytesMax = restBytesMax;
  }

  release(ref: EntryRef): void {
    this.#trees.forEach((tree, place) => tree.free(this.read(ref, place, this.#root)));
  }

  separate(ref: EntryRef): void {
    this.#trees.forEach((tree, place) => {
      tree.copy(this.read(ref, place, this.#root));
      this.write(ref, place, this.#root);
    });
  }

  check(ref: EntryRef): number {
    const restBytes =
      this.#entries.live.store.entries.valueLength(ref) - this.#trees.length * TREE_ROOT_BYTES;
    if (restBytes < 0 || restBytes > this.#restBytesMax) {
      throw new KeyspaceError("TREE_BROKEN", "the entry of a collection is cut");
    }
    let pages = 0;
    this.#trees.forEach((tree, place) => {
      pages += checkTree(this.#entries.pages, tree.shape, this.read(ref, place, this.#root));
    });
    return pages;
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    let bytes = 0;
    this.#trees.forEach((tree, place) => {
      bytes += treeBytes(
        this.#entries.pages,
        tree.shape,
        this.read(ref, place, this.#root),
        measure,
      );
    });
    return bytes;
  }

  read(ref: EntryRef, place: number, root: TreeRoot): TreeRoot {
    const { entries } = this.#entries.live.store;
    return root.read(entries.valueBuffer(ref), entries.valueStart(ref) + place * TREE_ROOT_BYTES);
  }

  /** Writes a root back after a change; the entry stays where it is. */
  write(ref: EntryRef, place: number, root: TreeRoot): void {
    const { live } = this.#entries;
    const { entries } = live.store;
    live.prepareWrite(ref);
    root.write(entries.valueBuffer(ref), entries.valueStart(ref) + place * TREE_ROOT_BYTES);
  }
}
