/**
 * The path from a root to an element: the child chosen in each inner page, and the element's position in its leaf. It is valid until a page
 * changes, with the exceptions noted in `page-tree.ts`.
 */
import { assertInvariant } from "../entries/errors.ts";
import { NO_BYTES, type EntryRef } from "../entries/ports.ts";
import { compareBytes } from "./byte-order.ts";
import { innerBytes, innerCount, innerEnd, innerPageId, INNER_HEAD_BYTES } from "./inner-page.ts";
import { KeySearch } from "./key-search.ts";
import type { Pages } from "./pages.ts";
import { endAt, lengthAt, passStrings, startAt } from "./prefixed.ts";
import type { TreeRoot, TreeShape } from "./tree-root.ts";

export class TreePath {
  readonly #pages: Pages;
  readonly #search: KeySearch = new KeySearch();
  readonly #isPair: boolean;
  readonly #isRow: boolean;
  readonly #elementBytes: number;
  /** The inner pages on the path, indexed by height from 1. `offsets` has the offset of the chosen child in each. */
  readonly ids: number[] = [];
  /** The entries of those pages, valid until one of them is resized. */
  readonly refs: EntryRef[] = [];
  readonly offsets: number[] = [];
  /** By height, the number of elements in the chosen child's subtree. */
  readonly counts: number[] = [];
  /** By height, the number of elements before the chosen child. After a search by key they are computed on demand. */
  readonly #ranks: number[] = [];
  #uncounted = 0;
  #leafRank = 0;

  /** Caches, by height, an inner page and the offset of its last child. Valid while `Pages.changes` equals `#lastKnownAt`. */
  readonly #lastIds: number[] = [];
  readonly #lastOffsets: number[] = [];
  #lastKnownAt = -1;

  /** The rank of the cold leaf that was entered last. */
  #coldRank = -1;

  leafId = 0;
  leafRef: EntryRef = 0;
  /** Elements in the leaf. */
  leafCount = 0;
  /** The element's byte offset and index in its leaf. */
  offset = 0;
  place = 0;

  /** The location of the element that was found, or of its successor if the key is missing. */
  buffer: Buffer = NO_BYTES;
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;

  constructor(pages: Pages, shape: TreeShape) {
    this.#pages = pages;
    this.#isPair = shape.element === "pair";
    this.#isRow = shape.element === "value";
    this.#elementBytes = shape.elementBytes ?? 0;
  }

  /** The number of elements before the current one. It stays correct after changes to the leaf and to the counts on the path. */
  get rank(): number {
    return this.leafRank + this.place;
  }

  /** The number of elements before the current leaf. */
  get leafRank(): number {
    if (this.#uncounted > 0) this.#countBefore();
    return this.#leafRank;
  }

  /** The number of elements before the child chosen at this height. */
  rankAt(height: number): number {
    if (this.#uncounted > 0) this.#countBefore();
    return this.#ranks[height];
  }

  /** Records that the leaf gained one element and is now the entry `ref`. */
  leafHasGrown(ref: EntryRef): void {
    this.leafRef = ref;
    this.buffer = this.#pages.live.store.entries.valueBuffer(ref);
    this.leafCount += 1;
  }

  /** Sets the position for an empty tree. */
  standNowhere(): void {
    this.#uncounted = 0;
    this.#leafRank = 0;
    this.place = 0;
  }

  /** Moves to the key or its insertion point, and returns whether it exists. The tree must not be empty. */
  toKey(root: TreeRoot, key: Uint8Array, start: number, end: number): boolean {
    this.#leafRank = 0;
    this.#uncounted = root.height;
    this.leafCount = root.count;
    this.#search.seek(key, start, end);
    let id = root.id;
    let ref = this.#pages.find(id);
    for (let height = root.height; height > 0; height -= 1) {
      id = this.#childOfKey(height, id, ref);
      ref = this.#pages.fetch(id);
    }
    this.#pointToLeaf(id, ref);
    this.#enterLeaf(root);
    return this.#toKeyInLeaf();
  }

  /** `toKey` for a key that probably belongs in the last leaf, which is reached without comparing separators. */
  toKeyNearEnd(root: TreeRoot, key: Uint8Array, start: number, end: number): boolean {
    this.toLeaf(root, root.count - 1);
    const { buffer, leafStart } = this;
    const first = startAt(buffer, leafStart);
    if (compareBytes(buffer, first, endAt(buffer, leafStart), key, start, end) > 0) {
      return this.toKey(root, key, start, end);
    }
    this.#search.seek(key, start, end);
    return this.#toKeyInLeaf();
  }

  #toKeyInLeaf(): boolean {
    const search = this.#search.open(this.#pages.live.store.entries, this.leafRef);
    this.#stand(search.first, search.run(search.first, this.#isPair, 0), search.passed);
    return search.isFound;
  }

  /** Moves to the leaf that holds this rank, or to the last leaf, without selecting an element. The tree must not be empty. */
  toLeaf(root: TreeRoot, rank: number): void {
    this.toUnreadLeaf(root, rank);
    this.#enterLeaf(root);
  }

  /** `toLeaf` without reading the leaf, which may be on disk. It leaves `buffer` invalid. */
  toUnreadLeaf(root: TreeRoot, rank: number): void {
    let id = root.id;
    this.#leafRank = 0;
    this.#uncounted = 0;
    this.leafCount = root.count;
    // The pages of a small tree, and those at the ends of any tree, are probably in the CPU cache already.
    const isSeldomThere = root.height > 1 && rank > 0 && rank < root.count - 1;
    let ref = this.#pages.find(id);
    for (let height = root.height; height > 0; height -= 1) {
      id = this.#childOfRank(height, id, ref, rank);
      ref = isSeldomThere ? this.#pages.fetch(id) : this.#pages.find(id);
    }
    this.#pointToLeaf(id, ref);
  }

  /** Moves to the element at this rank, or past the last one. The tree must not be empty. */
  toRank(root: TreeRoot, rank: number): void {
    this.toUnreadLeaf(root, rank);
    this.toRankInLeaf(root, rank);
  }

  /** Completes `toUnreadLeaf` to `toRank`. */
  toRankInLeaf(root: TreeRoot, rank: number): void {
    this.#enterLeaf(root);
    const place = rank - this.leafRank;
    const { leafStart } = this;
    if (place >= this.leafCount) {
      this.#stand(leafStart, this.leafEnd, this.leafCount);
      return;
    }
    const at =
      this.#elementBytes > 0
        ? leafStart + place * this.#elementBytes
        : passStrings(this.buffer, leafStart, this.#isPair ? 2 * place : place);
    this.#stand(leafStart, at, place);
  }

  /** Advances within the leaf. Returns false at its end. */
  nextInLeaf(): boolean {
    const { leafStart } = this;
    this.#stand(leafStart, this.behind(this.buffer, leafStart + this.offset), this.place + 1);
    return this.place < this.leafCount;
  }

  /** Moves from the end of a leaf to the first element of the next. Returns false if there is none. */
  toNextLeaf(root: TreeRoot): boolean {
    const { rank } = this;
    if (rank >= root.count) return false;
    this.toRank(root, rank);
    return true;
  }

  /** Returns the offset just past the element at `at`. */
  behind(buffer: Uint8Array, at: number): number {
    const end = endAt(buffer, at);
    return this.#isPair ? endAt(buffer, end) : end;
  }

  #childOfKey(height: number, id: number, ref: EntryRef): number {
    this.refs[height] = ref;
    const search = this.#search.open(this.#pages.live.store.entries, ref);
    const { buffer, first } = search;
    const stop = search.run(innerEnd(buffer, first) + INNER_HEAD_BYTES, false, INNER_HEAD_BYTES);
    let chosen = first;
    if (search.isFound) chosen = stop - INNER_HEAD_BYTES;
    else if (search.passed > 0) chosen = search.lastPassed - INNER_HEAD_BYTES;
    return this.#take(height, id, chosen - first, buffer, chosen);
  }

  /** Computes the ranks that a search by key has skipped. */
  #countBefore(): void {
    const { entries } = this.#pages.live.store;
    let rank = 0;
    for (let height = this.#uncounted; height > 0; height -= 1) {
      const ref = this.refs[height];
      const buffer = entries.valueBuffer(ref);
      const first = entries.valueStart(ref);
      const chosen = first + this.offsets[height];
      for (let at = first; at < chosen; at = innerEnd(buffer, at)) rank += innerCount(buffer, at);
      this.#ranks[height] = rank;
    }
    this.#leafRank = rank;
    this.#uncounted = 0;
  }

  #childOfRank(height: number, id: number, ref: EntryRef, rank: number): number {
    const { entries } = this.#pages.live.store;
    this.refs[height] = ref;
    const buffer = entries.valueBuffer(ref);
    const first = entries.valueStart(ref);
    const last = first + entries.valueLength(ref);
    if (this.#isRow) {
      // Without separators all child records have the same size, so the last one, where lists grow, needs no scan.
      const child = last - innerBytes(0);
      const before = this.leafCount - innerCount(buffer, child);
      if (rank - this.#leafRank >= before) {
        this.#leafRank += before;
        return this.#take(height, id, child - first, buffer, child);
      }
    } else if (rank - this.#leafRank >= this.leafCount - 1) {
      // Streams look up their last element on every append.
      const offset = this.#lastChild(height, id, buffer, first, last);
      this.#leafRank += this.leafCount - innerCount(buffer, first + offset);
      return this.#take(height, id, offset, buffer, first + offset);
    }
    let chosen = first;
    for (let next = innerEnd(buffer, first); next < last; next = innerEnd(buffer, next)) {
      const count = innerCount(buffer, chosen);
      if (this.#leafRank + count > rank) break;
      this.#leafRank += count;
      chosen = next;
    }
    return this.#take(height, id, chosen - first, buffer, chosen);
  }

  /** The offset of the last child of a page `buffer[first, end)`. */
  #lastChild(height: number, id: number, buffer: Uint8Array, first: number, end: number): number {
    const { changes } = this.#pages;
    if (this.#lastKnownAt !== changes) {
      this.#lastKnownAt = changes;
      this.#lastIds.length = 0;
    }
    if (this.#lastIds[height] !== id) {
      let last = first;
      for (let next = innerEnd(buffer, first); next < end; next = innerEnd(buffer, next)) {
        last = next;
      }
      this.#lastIds[height] = id;
      this.#lastOffsets[height] = last - first;
    }
    return this.#lastOffsets[height];
  }

  #take(height: number, id: number, offset: number, buffer: Uint8Array, at: number): number {
    this.ids[height] = id;
    this.offsets[height] = offset;
    this.leafCount = innerCount(buffer, at);
    this.#ranks[height] = this.#leafRank;
    this.counts[height] = this.leafCount;
    return innerPageId(buffer, at);
  }

  #pointToLeaf(id: number, ref: EntryRef): void {
    assertInvariant(id !== 0, "an empty tree has no leaf");
    this.leafId = id;
    this.leafRef = ref;
  }

  #enterLeaf(root: TreeRoot): void {
    const { entries } = this.#pages.live.store;
    if (entries.wide.isCold(this.leafRef)) this.#noteColdLeaf(root);
    this.buffer = entries.valueBuffer(this.leafRef);
  }

  /** A walk counts as backward if it is at the last leaf, or comes from the next one. */
  #noteColdLeaf({ count, height }: TreeRoot): void {
    const { leafId, ids, leafRank } = this;
    const end = leafRank + this.leafCount;
    const isBackward = end === count || end === this.#coldRank;
    this.#coldRank = leafRank;
    this.#pages.lastColdLeaf = { leafId, ids, height, isBackward };
  }

  /** See `Pages.wasCold`. */
  get isLeafCold(): boolean {
    return this.#pages.wasCold(this.leafRef);
  }

  get leafStart(): number {
    return this.#pages.live.store.entries.valueStart(this.leafRef);
  }

  get leafEnd(): number {
    return this.leafStart + this.#pages.live.store.entries.valueLength(this.leafRef);
  }

  /** Sets the position, and decodes the element at `at` if there is one. */
  #stand(leafStart: number, at: number, place: number): void {
    this.offset = at - leafStart;
    this.place = place;
    if (place >= this.leafCount) return;
    const { buffer } = this;
    this.keyStart = startAt(buffer, at);
    this.keyEnd = this.keyStart + lengthAt(buffer, at);
    if (this.#isPair) {
      this.valueStart = startAt(buffer, this.keyEnd);
      this.valueEnd = this.valueStart + lengthAt(buffer, this.keyEnd);
    } else {
      this.valueStart = this.keyStart;
      this.valueEnd = this.keyEnd;
    }
  }
}
