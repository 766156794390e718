/**
 * The state that all collection types share, with helpers to create, convert and remove a key's entry. A small collection is packed into
 * its key's entry. A large one is split into pages, which are tree nodes kept in a separate store.
 */
import { checkKeyLength } from "../entries/entry-layout.ts";
import type { LiveEntries } from "../entries/live-entries.ts";
import type { ByteRange, EntryRef } from "../entries/ports.ts";
import type { Pages } from "../pages/pages.ts";
import type { CollectionLimits } from "./collection-limits.ts";
import type { EntryMeasure } from "../entries/store.ts";
import { KeyspaceError } from "../entries/errors.ts";
import type { PageTree } from "../pages/page-tree.ts";
import { checkTree, treeBytes } from "../pages/whole-tree.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../pages/tree-root.ts";

/** The encoding is the high nibble of an entry's type byte. Encodings from 8 upward keep the elements in pages, outside the entry. */
export const ENCODING_PACKED = 1;
export const ENCODING_PAGED = 8;
/** A hash or set that also has the trees of deadlines (expiry/). */
export const ENCODING_EXPIRING = 9;

export class CollectionEntries {
  readonly live: LiveEntries;
  readonly pages: Pages;
  readonly limits: CollectionLimits;

  constructor(live: LiveEntries, pages: Pages, limits: CollectionLimits) {
    this.live = live;
    this.pages = pages;
    this.limits = limits;
  }

  encoding(ref: EntryRef): number {
    return this.live.store.entries.typeByte(ref) >>> 4;
  }

  /** A view of the entry's value, which is valid until the entry changes. */
  bytesOf(ref: EntryRef): Buffer {
    return this.live.store.entries.valueBytes(ref);
  }

  /** Creates an entry with `length` uninitialized bytes and no expiry, replacing any existing entry of the key. */
  make(key: ByteRange, typeByte: number, length: number, nowMs: number): EntryRef {
    checkKeyLength(key.end - key.start);
    const { live } = this;
    const { store } = live;
    const hash = live.request.hash(key.buffer, key.start, key.end);
    const old = store.index.find(hash, key.buffer, key.start, key.end);
    live.announce(old, key.buffer, key.start, key.end, nowMs);
    if (old !== 0) live.epochs.preserve(store, old, hash);
    const made = live.make(typeByte, key.buffer, key.start, key.end, length, 0, nowMs);
    live.putInPlace(hash, old, made);
    return made;
  }

  /** Changes the value's type byte and length, and returns the entry. The caller rewrites the value. Its old pages are not freed. */
  reshape(ref: EntryRef, typeByte: number, length: number): EntryRef {
    const reshaped = this.live.resizeValue(ref, length);
    this.live.store.entries.setTypeByte(reshaped, typeByte);
    return reshaped;
  }

  /** Removes the key and releases its pages. */
  remove(ref: EntryRef): void {
    this.live.removeEntry(ref);
  }
}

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

export function* innerTreesOf(
  { tree, inner }: TreePlace,
  root: TreeRoot,
): Generator<readonly [TreePlace, TreeRoot]> {
  if (inner === undefined) return;
  for (let rank = 0; rank < root.count; rank++) {
    tree.seek(root, rank);
    const element = tree.at.buffer.subarray(tree.at.valueStart, tree.at.valueEnd);
    yield* inner.map((place) => [place, rootIn(element, place)] as const);
  }
}

/** Adds up a figure of each of a value's trees, including the inner ones. */
export function sumOverTrees(
  value: Buffer,
  layout: readonly TreePlace[],
  figureOf: (place: TreePlace, root: TreeRoot) => number,
): number {
  let sum = 0;
  for (const place of layout) {
    const root = rootIn(value, place);
    sum += figureOf(place, root);
    for (const [inner, innerRoot] of innerTreesOf(place, root)) sum += figureOf(inner, innerRoot);
  }
  return sum;
}

export function bytesOfTrees(
  { live, pages }: CollectionEntries,
  ref: EntryRef,
  layout: readonly TreePlace[],
  measure: EntryMeasure,
): number {
  const value = live.store.entries.valueBytes(ref);
  return sumOverTrees(value, layout, ({ tree }, root) =>
    treeBytes(pages, tree.shape, root, measure),
  );
}

/**
 * A large collection keeps its elements in B+ trees, whose nodes are called pages, and its value begins with their roots. Each
 * type with pages frees, copies, measures and validates its trees, which is all that the keyspace itself does with a collection.
 */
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
  /** The most bytes that may follow the roots. */
  readonly #restBytesMax: number;
  readonly #root: TreeRoot = new TreeRoot();

  constructor(entries: CollectionEntries, trees: readonly PageTree[], restBytesMax = 0) {
    this.#entries = entries;
    this.layout = placesOf(trees);
    this.#restBytesMax = restBytesMax;
  }

  release(ref: EntryRef): void {
    this.layout.forEach(({ tree }, place) => tree.free(this.read(ref, place, this.#root)));
  }

  separate(ref: EntryRef): void {
    this.layout.forEach(({ tree }, place) => {
      tree.copy(this.read(ref, place, this.#root));
      this.write(ref, place, this.#root);
    });
  }

  check(ref: EntryRef): number {
    const restBytes =
      this.#entries.live.store.entries.valueLength(ref) - this.layout.length * TREE_ROOT_BYTES;
    if (restBytes < 0 || restBytes > this.#restBytesMax) {
      throw new KeyspaceError("TREE_BROKEN", "the entry of a collection is cut");
    }
    const { pages } = this.#entries;
    return sumOverTrees(this.#entries.bytesOf(ref), this.layout, ({ tree }, root) =>
      checkTree(pages, tree.shape, root),
    );
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    return bytesOfTrees(this.#entries, ref, this.layout, measure);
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
    live.meter?.claimPages?.(ref);
    root.write(entries.valueBuffer(ref), entries.valueStart(ref) + place * TREE_ROOT_BYTES);
  }
}
