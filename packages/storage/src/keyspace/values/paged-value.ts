/**
 * Values with pages: they begin with the roots of their trees. Knows how to let these trees go, to copy and to check them,
 * which is all that the keyspace itself has to do with the values of a collection.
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

/** A value that ends before the place has an empty tree there. */
export function rootIn(
  value: Buffer,
  { offset }: TreePlace,
  root: TreeRoot = new TreeRoot(),
): TreeRoot {
  if (offset + TREE_ROOT_BYTES <= value.length) return root.read(value, offset);
  root.clear();
  return root;
}

/** The places of trees whose roots follow each other. */
export function placesOf(trees: readonly PageTree[], firstOffset = 0): TreePlace[] {
  return trees.map((tree, index) => ({ offset: firstOffset + index * TREE_ROOT_BYTES, tree }));
}

/** What the keyspace asks of a room whose values have pages. */
export interface PagedValue {
  /** All its trees. Logs name them by their index here (transfer/steps.ts), so new ones go to the end. */
  readonly layout: readonly TreePlace[];
  /** The value has arrived from another keyspace. */
  imported?(ref: EntryRef): void;
  /** Lets the pages go. The entry itself goes afterwards. */
  release(ref: EntryRef): void;
  /** The value was copied byte by byte: gives the copy pages of its own. */
  separate(ref: EntryRef): void;
  /** Called before the key gets another name, and after it, where the room keeps names. */
  leaveKey?(ref: EntryRef): void;
  takeKey?(ref: EntryRef): void;
  /** Throws TREE_BROKEN, or returns the number of its pages. */
  check(ref: EntryRef): number;
  /** About how many bytes its pages take. */
  bytes(ref: EntryRef, measure: EntryMeasure): number;
}

export class TreesInValue implements PagedValue {
  readonly layout: readonly TreePlace[];
  readonly #entries: CollectionEntries;
  /** In the order of their roots. */
  readonly #trees: readonly PageTree[];
  /** What may stand behind the roots. */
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
