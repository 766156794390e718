/** Frees, copies, measures and validates the trees of streams and their consumer groups. */
import type { EntryMeasure } from "../../entries/store.ts";
import { treeAssertion, treeProblem } from "../../entries/errors.ts";
import type { EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { checkTree } from "../../pages/whole-tree.ts";
import { PAGE_ID_BYTES, readPageId, TreeRoot, type TreeShape } from "../../pages/tree-root.ts";
import {
  placesOf,
  bytesOfTrees,
  type CollectionEntries,
  type PagedValue,
  type TreePlace,
} from "../collection-entries.ts";
import {
  CONSUMER_LENGTHS,
  GROUP_RECORD_BYTES,
  GroupRecord,
  OFFSET_ROOTS,
  NO_CONSUMER,
  PENDING_LENGTHS,
} from "./group-record.ts";
import { ROW_SIZE_BYTES, RowSize } from "./row-writer.ts";
import {
  STREAM_HEAD_BYTES,
  StreamHead,
  LONG_STREAM_HEAD_BYTES,
  STREAM_TYPE_BYTE,
} from "./stream-head.ts";
import { STREAM_ID_BYTES, STREAM_ID_HALF_BYTES, StreamId } from "./stream-id.ts";
import { IdempotentIds } from "./idempotent-ids.ts";
import { DIGITS_MARK_MIN, endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { STEM_BYTES_MAX } from "../../pages/digits.ts";
import {
  KIND_DELETED,
  KIND_OWN,
  KIND_SHARED,
  KIND_STEP,
  RowReader,
  STEMS_MARK,
  TIME_STEP,
} from "./stream-row.ts";
import type { Pages } from "../../pages/pages.ts";

const demand = treeAssertion("the pages of a collection:");

/** Gives each row (a run of consecutive entries) its own leaf, because rows grow one entry at a time. */
const ROW_LEAF_BYTES = 1;
const LEAF_BYTES = 1000;

export class StreamTrees implements PagedValue {
  readonly layout: readonly TreePlace[];
  readonly rows: PageTree;
  readonly sizes: PageTree;
  readonly groups: PageTree;
  readonly pending: PageTree;
  readonly owned: PageTree;
  readonly consumers: PageTree;
  readonly names: PageTree;
  readonly idempotentIds: PageTree;
  readonly #entries: CollectionEntries;
  /** In the order of a group's roots. */
  readonly #ofGroup: readonly PageTree[];
  readonly #head: StreamHead = new StreamHead();
  readonly #group: GroupRecord = new GroupRecord();

  constructor(entries: CollectionEntries) {
    const { pages } = entries;
    const pairs = (): PageTree =>
      new PageTree(pages, { element: "pair", leafBytesMax: LEAF_BYTES });
    this.#entries = entries;
    this.rows = new PageTree(pages, {
      element: "pair",
      leafBytesMax: ROW_LEAF_BYTES,
      mayBeCold: true,
    });
    this.sizes = new PageTree(pages, {
      element: "pair",
      elementBytes: 2 + STREAM_ID_BYTES + ROW_SIZE_BYTES,
      leafBytesMax: LEAF_BYTES,
    });
    this.groups = pairs();
    this.pending = pairs();
    this.owned = new PageTree(pages, { element: "key", leafBytesMax: LEAF_BYTES });
    this.consumers = pairs();
    this.names = pairs();
    this.idempotentIds = pairs();
    this.#ofGroup = [this.pending, this.owned, this.consumers, this.names];
    const [rows, sizes, groups] = placesOf([this.rows, this.sizes, this.groups]);
    this.layout = [
      rows,
      sizes,
      { ...groups, inner: placesOf(this.#ofGroup, OFFSET_ROOTS) },
      { offset: STREAM_HEAD_BYTES, tree: this.idempotentIds },
    ];
  }

  release(ref: EntryRef): void {
    const { rows, sizes, groups, idempotentIds } = this.#head.read(this.#entries.live, ref);
    for (let rank = 0; rank < groups.count; rank += 1) {
      this.releaseGroup(this.#readGroup(groups, rank));
    }
    this.groups.free(groups);
    this.idempotentIds.free(idempotentIds);
    this.sizes.free(sizes);
    this.rows.free(rows);
  }

  releaseGroup({ roots }: GroupRecord): void {
    this.#ofGroup.forEach((tree, place) => tree.free(roots[place]));
  }

  separate(ref: EntryRef): void {
    const head = this.#head.read(this.#entries.live, ref);
    this.rows.copy(head.rows);
    this.sizes.copy(head.sizes);
    this.idempotentIds.copy(head.idempotentIds);
    this.groups.copy(head.groups);
    for (let rank = 0; rank < head.groups.count; rank += 1) {
      const group = this.#readGroup(head.groups, rank);
      this.#ofGroup.forEach((tree, place) => tree.copy(group.roots[place]));
      this.groups.seek(head.groups, rank);
      this.groups.replace(head.groups, group.write());
    }
    head.write(this.#entries.live);
  }

  check(ref: EntryRef): number {
    const { live } = this.#entries;
    const length = live.store.entries.valueLength(ref);
    demand(length === STREAM_HEAD_BYTES || length === LONG_STREAM_HEAD_BYTES, "a stream is cut");
    const head = this.#head.read(live, ref);
    let pages = this.checkEntries(head);
    pages += checkTree(this.#entries.pages, this.idempotentIds.shape, head.idempotentIds);
    new IdempotentIds(this.idempotentIds, head.idempotentIds).check();
    pages += this.#checkPairs(this.groups, head.groups, null, [GROUP_RECORD_BYTES]);
    for (let rank = 0; rank < head.groups.count; rank += 1) {
      const group = this.#readGroup(head.groups, rank);
      pages += this.#checkPairs(this.pending, group.pending, STREAM_ID_BYTES, null);
      pages += checkTree(this.#entries.pages, this.owned.shape, group.owned);
      pages += this.#checkPairs(this.consumers, group.consumers, null, CONSUMER_LENGTHS);
      pages += this.#checkPairs(this.names, group.names, PAGE_ID_BYTES, null);
      this.#checkPending(group);
    }
    return pages;
  }

  /** Like `check`, but only for the rows and their counters. */
  checkEntries(head: StreamHead): number {
    const pages =
      checkTree(this.#entries.pages, this.rows.shape, head.rows) +
      this.#checkPairs(this.sizes, head.sizes, STREAM_ID_BYTES, [ROW_SIZE_BYTES]);
    checkRows(this.rows, this.sizes, head);
    return pages;
  }

  /** Verifies that each pending entry is released or has a consumer, and is listed accordingly. */
  #checkPending({ pending, owned, consumers, names }: GroupRecord): void {
    demand(owned.count === pending.count, "a pending entry has no owner");
    demand(consumers.count === names.count, "a consumer has no name");
    const key = Buffer.alloc(PAGE_ID_BYTES + STREAM_ID_BYTES);
    for (let rank = 0; rank < pending.count; rank += 1) {
      this.pending.seek(pending, rank);
      const { buffer, keyStart, keyEnd, valueStart, valueEnd } = this.pending.at;
      demand(PENDING_LENGTHS.includes(valueEnd - valueStart), "a pending entry is cut");
      buffer.copy(key, 0, valueStart, valueStart + PAGE_ID_BYTES);
      buffer.copy(key, PAGE_ID_BYTES, keyStart, keyEnd);
      demand(this.owned.find(owned, key, 0, key.length), "a pending entry is not its owner's");
      const isReleased = readPageId(key, 0) === NO_CONSUMER;
      demand(
        isReleased || this.names.find(names, key, 0, PAGE_ID_BYTES),
        "a pending entry is nobody's",
      );
    }
  }

  bytes(ref: EntryRef, measure: EntryMeasure): number {
    return bytesOfTrees(this.#entries, ref, this.layout, measure);
  }

  /** Validates a tree and its fixed key and value lengths. Returns the number of its pages. */
  #checkPairs(
    tree: PageTree,
    root: TreeRoot,
    keyLength: number | null,
    valueLengths: readonly number[] | null,
  ): number {
    const pages = checkTree(this.#entries.pages, tree.shape, root);
    for (let rank = 0; rank < root.count; rank += 1) {
      tree.seek(root, rank);
      const { keyStart, keyEnd, valueStart, valueEnd } = tree.at;
      demand(keyLength === null || keyEnd - keyStart === keyLength, "a key of a stream is cut");
      demand(
        valueLengths === null || valueLengths.includes(valueEnd - valueStart),
        "a value of a stream is cut",
      );
    }
    return pages;
  }

  #readGroup(groups: TreeRoot, rank: number): GroupRecord {
    this.groups.seek(groups, rank);
    return this.#group.read(this.groups.at.buffer, this.groups.at.valueStart);
  }
}

const demandOfRows = treeAssertion("the entries of a stream:");

/**
 * Validates a stream's rows (runs of consecutive entries, see stream-row.ts) and their counters. Used after a restore and in tests.
 * Throws TREE_BROKEN.
 */
function checkRows(rows: PageTree, sizes: PageTree, head: StreamHead): void {
  demandOfRows(head.rows.count === head.sizes.count, "rows are not counted");
  const reader = new RowReader();
  const size = new RowSize();
  const before = new StreamId();
  let total = 0;
  for (let rank = 0; rank < head.rows.count; rank += 1, total += size.entries) {
    sizes.seek(head.sizes, rank);
    const { at } = sizes;
    size.read(at.buffer, at.valueStart);
    rows.at.toUnreadLeaf(head.rows, rank);
    if (rows.at.isLeafCold) continue;
    rows.at.toRankInLeaf(head.rows, rank);
    const { buffer, keyStart, keyEnd, valueStart, valueEnd } = rows.at;
    const isSame = at.buffer.compare(buffer, keyStart, keyEnd, at.keyStart, at.keyEnd) === 0;
    demandOfRows(isSame, "a row is not counted");
    checkStrings(buffer, valueStart, valueEnd);
    reader.open(buffer, keyStart, valueStart, valueEnd);
    let deleted = 0;
    let entries = 0;
    while (reader.next()) {
      if (reader.isDeleted) {
        deleted += 1;
        continue;
      }
      demandOfRows(before.compare(reader.id) < 0, "an entry is out of order");
      before.copyOf(reader.id);
      demandOfRows(
        total + entries > 0 || head.firstId.compare(reader.id) === 0,
        "another is first",
      );
      entries += 1;
    }
    demandOfRows(entries === size.entries && deleted === size.deleted, "a row is counted wrongly");
  }
  demandOfRows(total === head.length, "entries are counted wrongly");
  demandOfRows(total > 0 || head.firstId.isFirst, "an empty stream has a first entry");
  demandOfRows(before.compare(head.lastId) <= 0, "an entry comes behind the last one");
}

/** Throws unless the row consists of complete entries, so that `RowReader` can read it safely. */
function checkStrings(buffer: Buffer, start: number, end: number): void {
  const count = countAt(buffer, start, end);
  let at = skipStrings(buffer, startAt(buffer, start), end, count);
  if (at < end && buffer[at] === STEMS_MARK) at = skipStems(buffer, at + 1, end, count);
  while (at < end) {
    const kind = Math.floor(buffer[at] / KIND_STEP);
    const lengths = buffer[at] % KIND_STEP;
    const timeBytes = Math.floor(lengths / TIME_STEP);
    demandOfRows(
      kind <= KIND_DELETED && timeBytes <= STREAM_ID_HALF_BYTES,
      "an entry is of no kind",
    );
    at += 1 + timeBytes + (lengths % TIME_STEP);
    if (kind === KIND_SHARED) at = skipStrings(buffer, at, end, count);
    if (kind === KIND_OWN) {
      const strings = 2 * countAt(buffer, at, end);
      at = skipStrings(buffer, startAt(buffer, at), end, strings);
    }
  }
  demandOfRows(at === end, "a row is cut");
}

function countAt(buffer: Buffer, at: number, end: number): number {
  demandOfRows(
    at < end && buffer[at] < DIGITS_MARK_MIN && startAt(buffer, at) <= end,
    "a row is cut",
  );
  return lengthAt(buffer, at);
}

function skipStems(buffer: Buffer, start: number, end: number, count: number): number {
  let at = start;
  for (let left = count; left > 0; left -= 1) {
    demandOfRows(at < end && buffer[at] <= STEM_BYTES_MAX, "a stem is cut or too long");
    at += 1 + buffer[at];
  }
  return at;
}

function skipStrings(buffer: Buffer, start: number, end: number, count: number): number {
  let at = start;
  for (let left = count; left > 0; left -= 1) {
    demandOfRows(at < end && startAt(buffer, at) <= end, "a row is cut");
    at = endAt(buffer, at);
  }
  demandOfRows(at <= end, "a row is cut");
  return at;
}

/**
 * Repairs streams in snapshots from earlier releases. There, an XTRIM that removed only a first row (a run of entries) in which all
 * entries were already deleted did not write back the stream's head, its metadata. Such a stale head counts one row too many, and
 * may name a root page that was replaced by its only child. No entries are lost. Returns false if no stream needed repair or one
 * cannot be repaired. The caller must validate everything again afterwards.
 */
export function repairStaleStreams(
  { live, pages }: CollectionEntries,
  trees: StreamTrees,
): boolean {
  const { entries, index } = live.store;
  const stale: StreamHead[] = [];
  const unclaimed = new Set<number>();
  pages.live.store.index.forEach((ref) => unclaimed.add(pages.idOf(ref)));
  index.forEach((ref) => {
    if (entries.typeByte(ref) !== STREAM_TYPE_BYTE) return;
    if (entries.valueLength(ref) !== STREAM_HEAD_BYTES) return;
    const head = new StreamHead().read(live, ref);
    if (treeProblem(() => trees.checkEntries(head)) !== null) stale.push(head);
    else for (const { id, height } of [head.rows, head.sizes]) claim(pages, id, height, unclaimed);
  });
  for (const head of stale) {
    const meant = new StreamHead().read(live, head.ref);
    const sizeRoots = possibleRoots(pages, trees.sizes.shape, head.sizes, unclaimed);
    const fitting = possibleRoots(pages, trees.rows.shape, head.rows, unclaimed)
      .flatMap((rows) => sizeRoots.map((sizes) => ({ rows, sizes })))
      .filter((roots) => treeProblem(() => trees.checkEntries(withRoots(meant, roots))) === null);
    // If several candidates fit, the others belong to other streams, and the right one cannot be identified.
    if (fitting.length !== 1) return false;
    withRoots(meant, fitting[0]).write(live);
  }
  return stale.length > 0;
}

/** Returns the intact trees with one element fewer that `stale` may have become. */
function possibleRoots(
  pages: Pages,
  shape: TreeShape,
  stale: TreeRoot,
  unclaimed: ReadonlySet<number>,
): TreeRoot[] {
  if (stale.count <= 1) return stale.count === 1 ? [new TreeRoot()] : [];
  const isThere = pages.lookup(stale.id) !== 0;
  const ids = isThere ? [stale.id] : [...unclaimed];
  const heights = isThere ? [stale.height] : Array.from({ length: stale.height }, (_, at) => at);
  return ids.flatMap((id) =>
    heights
      .map((height) => Object.assign(new TreeRoot(), { id, height, count: stale.count - 1 }))
      .filter((root) => treeProblem(() => checkTree(pages, shape, root)) === null),
  );
}

function withRoots(head: StreamHead, roots: { rows: TreeRoot; sizes: TreeRoot }): StreamHead {
  Object.assign(head.rows, roots.rows);
  Object.assign(head.sizes, roots.sizes);
  return head;
}

/** Excludes the pages of an intact tree from the candidates, because a copy of the stale stream could otherwise match too. */
function claim(pages: Pages, id: number, height: number, unclaimed: Set<number>): void {
  if (id === 0 || !unclaimed.delete(id) || height === 0) return;
  for (const child of pages.childrenOf(id)) claim(pages, child, height - 1, unclaimed);
}
