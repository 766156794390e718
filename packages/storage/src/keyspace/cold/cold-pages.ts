/**
 * Moves the leaves of collections into segments. Adjacent leaves are merged on the way, so a small collection becomes one
 * page with one stub, and a large one needs a stub for every 16 KB. Inner pages and the key's entry stay in memory.
 *
 * A *position* counts the elements of a value's movable trees, one tree after the other.
 */
import { HAS_PAGES } from "../entries/live-entries.ts";
import { HASH_END } from "../entries/hash.ts";
import type { EntryRef } from "../entries/ports.ts";
import { walkLeaves, walkOnward } from "../pages/whole-tree.ts";
import { TreeRoot } from "../pages/tree-root.ts";
import type { Pages, WalkPosition } from "../pages/pages.ts";
import type { CollectionEntries, TreePlace } from "../values/collection-entries.ts";
import { pagedValueOf, type Collections } from "../values/stored-types.ts";
import { UNFINISHED_TREES } from "../values/unfinished-trees.ts";
import { TYPE_MASK, ValueType } from "../values/value-type.ts";
import type { ColdSegments, ColdPlace } from "./cold-segments.ts";
import { dropLeaves, type LeafRun } from "./lost-leaves.ts";

/** A merged leaf still fits into a block of the arena when a write makes it resident. */
export const MERGED_BYTES_MAX = 16_000;
/** A leaf is searched from its start. */
export const MERGED_ELEMENTS_MAX = 512;
/** About this much of each end of a list, and of the end of a stream, does not count as backlog. */
export const QUEUE_END_BYTES: number = 1024 * 1024;

/** Reads of resident pages are not tracked, so a page counts as popular for this long after its promotion. */
const PROMOTED_SECONDS = 300;

/** The leaves that hold the positions from `from` up to, but excluding, `to`. */
export interface PageRange {
  readonly from: number;
  readonly to: number;
}

export class PageRun implements PageRange {
  from = 0;
  to = 0;
  /** The size of the leaves in the range that can move. */
  bytes = 0;
  /** These leaves are far from the ends at which a list or stream is used. */
  isBacklog = false;
  /** The range has leaves that have returned to memory because they were read often, and the size of those that were passed over. */
  hasPromoted = false;
  sparedBytes = 0;
  /** The number of leaves that were passed to find the run. */
  leaves = 0;
  /** The range reaches the end of the value. */
  isLast = false;
}

export interface PagesAhead {
  readonly places: readonly ColdPlace[];
  /** The first cold leaf after them. It is null at the end of the tree, and if about as many resident leaves follow. */
  readonly next: ColdPlace | null;
}

/** The sizes of the merged leaves that may move. */
export interface MovedSizes {
  readonly bytesMin: number;
  readonly bytesMax: number;
}

/** A run ends with `runBytes` of leaves that can move, or after `leavesMax` leaves of any kind. */
export interface RunLimits extends MovedSizes {
  readonly runBytes: number;
  readonly leavesMax: number;
  readonly sparesPromoted: boolean;
  readonly nowMs: number;
}

/** Adjacent resident leaves of one parent, which move as one page. A cold leaf is a group of 0 bytes. */
interface Group {
  readonly place: TreePlace;
  readonly parentId: number;
  readonly ids: number[];
  readonly position: number;
  /** The rank of the first element, and the number of elements in the tree. */
  readonly rank: number;
  readonly treeCount: number;
  count: number;
  bytes: number;
}

export class ColdPages {
  readonly #entries: CollectionEntries;
  readonly #pages: Pages;
  readonly #collections: Collections;
  readonly #segments: ColdSegments;
  readonly #root: TreeRoot = new TreeRoot();

  constructor(entries: CollectionEntries, collections: Collections, segments: ColdSegments) {
    this.#entries = entries;
    this.#pages = entries.pages;
    this.#collections = collections;
    this.#segments = segments;
  }

  /** The number of cold pages. */
  get count(): number {
    return this.#pages.live.store.entries.wide.coldCount;
  }

  /** Whether the key's value has pages of a kind that can move. */
  areIn(ref: EntryRef): boolean {
    return this.#layoutOf(ref).some(isMovable);
  }

  /** Null unless the page exists and is in a sealed segment. */
  placeOf(id: number): ColdPlace | null {
    const { wide } = this.#pages.live.store.entries;
    const page = this.#pages.lookup(id);
    return page !== 0 && wide.isCold(page) ? this.#segments.placeOf(wide.stubOf(page)) : null;
  }

  /** Visits the value's leaves that are in sealed segments. `rootsOnly` skips the trees that have more than one leaf. */
  forEachPlace(
    ref: EntryRef,
    visit: (place: ColdPlace, id: number) => void,
    rootsOnly = false,
  ): void {
    if (this.count === 0) return;
    for (const tree of this.#layoutOf(ref)) {
      if (!isMovable(tree) || (this.#rootOf(ref, tree).height > 0 && rootsOnly)) continue;
      walkLeaves(this.#pages, this.#root, 0, (id) => {
        const place = this.placeOf(id);
        if (place !== null) visit(place, id);
        return true;
      });
    }
  }

  /** Like `forEachPlace`, and says which elements each leaf holds. */
  forEachLeaf(ref: EntryRef, visit: (place: ColdPlace, id: number, leaf: LeafRun) => void): void {
    if (this.count === 0) return;
    for (const [tree, treePlace] of this.#layoutOf(ref).entries()) {
      if (!isMovable(treePlace)) continue;
      walkLeaves(this.#pages, this.#rootOf(ref, treePlace), 0, (id, rank, count) => {
        const place = this.placeOf(id);
        if (place !== null) visit(place, id, { tree, rank, count });
        return true;
      });
    }
  }

  /** The leaves in sealed segments that `isChosen` accepts, with adjacent ones joined. */
  runsOf(ref: EntryRef, isChosen: (place: ColdPlace, id: number) => boolean): LeafRun[] {
    const runs: LeafRun[] = [];
    this.forEachLeaf(ref, (place, id, leaf) => {
      if (!isChosen(place, id)) return;
      const last = runs.at(-1);
      if (last?.tree !== leaf.tree || last.rank + last.count !== leaf.rank) runs.push(leaf);
      else runs[runs.length - 1] = { ...last, count: last.count + leaf.count };
    });
    return runs;
  }

  /** Removes what `runsOf` has found, without reading it. Returns false if that has removed the key, as it does for an unfinished value. */
  drop(ref: EntryRef, runs: readonly LeafRun[]): boolean {
    if (this.#entries.live.store.entries.typeByte(ref) !== UNFINISHED_TREES)
      return dropLeaves(this.#entries, this.#collections, ref, runs);
    this.#entries.remove(ref);
    return false;
  }

  /** Whether the leaf in the middle of the value is cold, which stands for the whole value in reports. */
  isMiddleCold(ref: EntryRef): boolean {
    const tree = this.#layoutOf(ref).find(isMovable);
    if (tree === undefined) return false;
    const root = this.#rootOf(ref, tree);
    const { wide } = this.#pages.live.store.entries;
    let isCold = false;
    walkLeaves(this.#pages, root, Math.floor(root.count / 2), (id) => {
      isCold = wide.isCold(this.#pages.find(id));
      return false;
    });
    return isCold;
  }

  /**
   * The read-ahead hint. If `missed` is the leaf that a tree was about to read, returns the cold leaves among the next
   * `bytesMax` in the direction of that walk. Call it after the rollback, and before any other use of the keyspace.
   */
  placesAfter(missed: ColdPlace, bytesMax: number): PagesAhead {
    const pages = this.#pages;
    const last = pages.lastColdLeaf && this.placeOf(pages.lastColdLeaf.leafId);
    const isMissed =
      last?.segmentId === missed.segmentId && last.offsetBytes === missed.offsetBytes;
    return isMissed ? this.placesBeyond(pages.lastColdLeaf!, bytesMax) : { places: [], next: null };
  }

  /** The cold leaves among the `bytesMax` that follow a position. */
  placesBeyond(position: WalkPosition, bytesMax: number): PagesAhead {
    const pages = this.#pages;
    const places: ColdPlace[] = [];
    let next: ColdPlace | null = null;
    let bytes = 0;
    walkOnward(pages, position, (id) => {
      bytes += pages.live.store.entries.valueLength(pages.find(id));
      const place = this.placeOf(id);
      if (bytes > bytesMax) next = place;
      else if (place !== null) places.push(place);
      return next === null && bytes <= 2 * (bytesMax + MERGED_BYTES_MAX);
    });
    return { places, next };
  }

  /**
   * Visits the pages in these sealed segments, among about `count` pages of all collections, including deleted ones. Returns the next cursor,
   * or 0 at the end.
   */
  scan(
    cursor: number,
    count: number,
    segmentIds: ReadonlySet<number>,
    visit: (place: ColdPlace, id: number) => void,
  ): number {
    const { index, entries } = this.#pages.live.store;
    const { wide } = entries;
    if (this.count === 0) return 0;
    const next = index.walk(cursor, count, (page) => {
      if (wide.isCold(page) && segmentIds.has(wide.segmentIdOf(page))) {
        visit(this.#segments.placeOf(wide.stubOf(page))!, this.#pages.idOf(page));
      }
      return true;
    });
    return next === HASH_END ? 0 : next;
  }

  /** Finds the next leaves that can move. */
  findRun(ref: EntryRef, from: number, limits: RunLimits): PageRun {
    const type = this.#entries.live.store.entries.typeByte(ref) & TYPE_MASK;
    const run = new PageRun();
    run.from = run.to = from;
    run.isLast = this.#forEachGroup(ref, from, (group) => {
      if (run.bytes >= limits.runBytes || run.leaves >= limits.leavesMax) return false;
      const mayMove = group.bytes >= limits.bytesMin && group.bytes <= limits.bytesMax;
      const isPromoted =
        mayMove && group.ids.some((id) => isPromotedPage(this.#pages, id, limits.nowMs));
      if (isPromoted && limits.sparesPromoted) {
        if (run.bytes > 0) return false;
        run.sparedBytes += group.bytes;
      } else if (mayMove) {
        const isBacklog = !isPromoted && isBacklogOf(type, group);
        if (run.bytes === 0) run.from = group.position;
        else if (isBacklog !== run.isBacklog) return false;
        run.isBacklog = isBacklog;
        run.hasPromoted ||= isPromoted;
        run.bytes += group.bytes;
      }
      run.leaves += group.ids.length;
      run.to = group.position + group.count;
      return true;
    });
    return run;
  }

  /** Moves the resident leaves of a range to the open segment, `bytesMax` of them at most. It reads nothing from disk. */
  spill(ref: EntryRef, { from, to }: PageRange, sizes: MovedSizes, segmentBytes: number): void {
    const groups: Group[] = [];
    let leftBytes = sizes.bytesMax;
    this.#forEachGroup(ref, from, (group) => {
      if (group.position >= to) return false;
      if (group.bytes < sizes.bytesMin || group.bytes > leftBytes) return true;
      leftBytes -= group.bytes;
      groups.push(group);
      return true;
    });
    const { live } = this.#entries;
    for (const { place, ids, rank } of groups) {
      this.#store(ids, segmentBytes);
      if (ids.length === 1) continue;
      const root = this.#rootOf(ref, place);
      place.tree.absorbLeaves(root, rank, ids.length - 1);
      live.prepareWrite(ref);
      live.meter?.claimPages?.(ref);
      root.write(this.#entries.bytesOf(ref), place.offset);
    }
  }

  /** Appends a cold page to the open segment again. Throws COLD_UNREADABLE. */
  relocate(id: number, segmentBytes: number): void {
    this.#store([id], segmentBytes);
  }

  /** Gives the first of these pages a stub for the bytes of all of them. */
  #store(ids: readonly number[], segmentBytes: number): void {
    const pages = this.#pages;
    const { entries } = pages.live.store;
    const parts = ids.map((id) => entries.valueBytes(pages.find(id)));
    const bytes = parts.length === 1 ? parts[0] : Buffer.concat(parts);
    pages.live.relocate(pages.find(ids[0]), this.#segments.append(bytes, segmentBytes));
    if (this.#segments.openBytes >= segmentBytes) this.#segments.seal();
  }

  /** Returns false if `visit` has ended the walk by returning false. */
  #forEachGroup(ref: EntryRef, from: number, visit: (group: Group) => boolean): boolean {
    const pages = this.#pages;
    const { entries } = pages.live.store;
    let base = 0;
    for (const place of this.#layoutOf(ref)) {
      if (!isMovable(place)) continue;
      const root = this.#rootOf(ref, place);
      const treeCount = root.count;
      const first = base;
      let open = null as Group | null;
      const isWalked = walkLeaves(pages, root, from - first, (id, rank, count, parentId) => {
        const page = pages.find(id);
        const bytes = entries.wide.isCold(page) ? 0 : entries.valueLength(page);
        if (open?.parentId === parentId && mayMerge(open, bytes, count)) {
          open.ids.push(id);
          open.bytes += bytes;
          open.count += count;
          return true;
        }
        const closed = open;
        const position = first + rank;
        open = { place, parentId, ids: [id], position, rank, treeCount, count, bytes };
        return closed === null || visit(closed);
      });
      if (!isWalked || (open !== null && !visit(open))) return false;
      base += treeCount;
    }
    return true;
  }

  #layoutOf(ref: EntryRef): readonly TreePlace[] {
    const typeByte = this.#entries.live.store.entries.typeByte(ref);
    if ((typeByte & HAS_PAGES) === 0) return NO_TREES;
    if (typeByte !== UNFINISHED_TREES) return pagedValueOf(this.#collections, typeByte).layout;
    return this.#collections.unfinished.layoutIn(this.#entries.bytesOf(ref))!;
  }

  /** The result is reused by the next call. Every value has the roots of all its movable trees. */
  #rootOf(ref: EntryRef, { offset }: TreePlace): TreeRoot {
    const { entries } = this.#entries.live.store;
    return this.#root.read(entries.valueBuffer(ref), entries.valueStart(ref) + offset);
  }
}

const NO_TREES: readonly TreePlace[] = [];

function isMovable({ tree }: TreePlace): boolean {
  return tree.shape.mayBeCold === true;
}

function mayMerge(group: Group, bytes: number, count: number): boolean {
  const fits =
    group.bytes + bytes <= MERGED_BYTES_MAX && group.count + count <= MERGED_ELEMENTS_MAX;
  return fits && group.bytes > 0 && bytes > 0;
}

/** Estimates the distance to the ends from the size of the group's own elements. */
function isBacklogOf(type: number, { rank, count, treeCount, bytes }: Group): boolean {
  const later = treeCount - rank - count;
  const distance = type === ValueType.List ? Math.min(rank, later) : later;
  const isQueue = type === ValueType.List || type === ValueType.Stream;
  return isQueue && (distance * bytes) / count >= QUEUE_END_BYTES;
}

/** Only a promotion sets the access clock of a page. */
function isPromotedPage(pages: Pages, id: number, nowMs: number): boolean {
  const { store, access } = pages.live;
  return access.staleness(store.entries.accessClock(pages.find(id)), nowMs) < PROMOTED_SECONDS;
}
