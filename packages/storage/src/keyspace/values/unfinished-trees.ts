/**
 * A large collection that is being imported (transfer/). Its trees need not agree with each other yet, so it is stored as a string,
 * which no other type's code reads:
 *
 *   | the type that it will have | root of the parts of a long step | one root for each tree of that type |
 */
import type { EntryMeasure } from "../entries/store.ts";
import { KeyspaceError } from "../entries/errors.ts";
import type { EntryRef } from "../entries/ports.ts";
import { PageTree } from "../pages/page-tree.ts";
import { checkTree } from "../pages/whole-tree.ts";
import { TREE_ROOT_BYTES, type TreeRoot } from "../pages/tree-root.ts";
import {
  ENCODING_PAGED,
  rootIn,
  bytesOfTrees,
  sumOverTrees,
  innerTreesOf,
  type CollectionEntries,
  type PagedValue,
  type TreePlace,
} from "./collection-entries.ts";
import { ValueType } from "./value-type.ts";

export const UNFINISHED_TREES: number = (ENCODING_PAGED << 4) | ValueType.String;
/** The type byte of a value that is being imported and has no trees. It holds the bytes received so far. */
export const UNFINISHED_BYTES: number = (2 << 4) | ValueType.String;

export class UnfinishedTrees implements PagedValue {
  /** Empty, because the layout depends on the entry (see `layoutOf`). */
  readonly layout: readonly TreePlace[] = [];
  readonly parts: TreePlace;
  readonly #entries: CollectionEntries;
  readonly #layouts = new Map<number, readonly TreePlace[]>();

  constructor(entries: CollectionEntries, types: readonly (readonly [ValueType, PagedValue])[]) {
    this.#entries = entries;
    const tree = new PageTree(entries.pages, { element: "pair", leafBytesMax: 1 });
    this.parts = { offset: 1, tree };
    for (const [type, { layout }] of types) {
      const offsetOf = (index: number): number => 1 + (1 + index) * TREE_ROOT_BYTES;
      this.#layouts.set(
        type,
        layout.map((place, index) => ({ ...place, offset: offsetOf(index) })),
      );
    }
  }

  /** Where an unfinished value of this type has its trees, or undefined if the type has none. */
  layoutOf(type: number): readonly TreePlace[] | undefined {
    return this.#layouts.get(type);
  }

  /** A set without deadlines travels with one tree, as it did in the releases that had no others. */
  static travelling(
    layout: readonly TreePlace[],
    type: number,
    hasDeadlines: boolean,
  ): readonly TreePlace[] {
    return type === ValueType.Set && !hasDeadlines ? layout.slice(0, 1) : layout;
  }

  /** The trees that this unfinished value has. */
  layoutIn(value: Buffer): readonly TreePlace[] | undefined {
    const layout = this.layoutOf(value[0]);
    const isLong = layout !== undefined && value.length === UnfinishedTrees.lengthOf(layout);
    return layout && UnfinishedTrees.travelling(layout, value[0], isLong);
  }

  static lengthOf(layout: readonly TreePlace[]): number {
    return 1 + (1 + layout.length) * TREE_ROOT_BYTES;
  }

  release(ref: EntryRef): void {
    const value = this.#entries.bytesOf(ref);
    for (const place of this.#placesIn(value)) this.free(place, rootIn(value, place));
  }

  /** Frees a tree with its inner trees. */
  free(place: TreePlace, root: TreeRoot): void {
    for (const [inner, innerRoot] of innerTreesOf(place, root)) inner.tree.free(innerRoot);
    place.tree.free(root);
  }

  separate(): void {
    throw new KeyspaceError("TREE_BROKEN", "an unfinished value cannot be copied");
  }

  check(ref: EntryRef): number {
    const value = this.#entries.bytesOf(ref);
    const layout = this.layoutIn(value);
    if (layout === undefined || value.length !== UnfinishedTrees.lengthOf(layout)) {
      throw new KeyspaceError("TREE_BROKEN", "the entry of an unfinished value is cut");
    }
    return sumOverTrees(value, this.#placesIn(value), ({ tree }, root) =>
      checkTree(this.#entries.pages, tree.shape, root),
    );
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    return bytesOfTrees(this.#entries, ref, this.#placesIn(this.#entries.bytesOf(ref)), measure);
  }

  #placesIn(value: Buffer): readonly TreePlace[] {
    return [this.parts, ...this.layoutIn(value)!];
  }
}
