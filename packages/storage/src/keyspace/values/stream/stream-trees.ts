/** Frees, copies, measures and validates the trees of streams and their consumer groups. */
import type { EntryMeasure } from "../../entries/entry-measure.ts";
import { KeyspaceError } from "../../entries/errors.ts";
import type { EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { checkTree } from "../../pages/tree-check.ts";
import { PAGE_ID_BYTES, readPageId } from "../../pages/page-id.ts";
import type { TreeRoot } from "../../pages/tree-root.ts";
import { treeBytes } from "../../pages/tree-size.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { CONSUMER_LENGTHS } from "./consumer-record.ts";
import { GROUP_RECORD_BYTES, GroupRecord, OFFSET_ROOTS } from "./group-record.ts";
import { placesOf, type PagedValue, type TreePlace } from "../paged-value.ts";
import { isPendingLength, NO_CONSUMER } from "./pending-record.ts";
import { ROW_SIZE_BYTES } from "./row-size.ts";
import { STREAM_HEAD_BYTES, StreamHead, LONG_STREAM_HEAD_BYTES } from "./stream-head.ts";
import { STREAM_ID_BYTES } from "./stream-id.ts";
import { RowCheck } from "./row-check.ts";
import { IdempotentIds } from "./idempotent-ids.ts";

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
    new RowCheck(this.rows, this.sizes, head).run();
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
      demand(isPendingLength(valueEnd - valueStart), "a pending entry is cut");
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
    const { pages, live } = this.#entries;
    const head = this.#head.read(live, ref);
    let bytes =
      treeBytes(pages, this.rows.shape, head.rows, measure) +
      treeBytes(pages, this.sizes.shape, head.sizes, measure) +
      treeBytes(pages, this.idempotentIds.shape, head.idempotentIds, measure) +
      treeBytes(pages, this.groups.shape, head.groups, measure);
    for (let rank = 0; rank < head.groups.count; rank += 1) {
      const { roots } = this.#readGroup(head.groups, rank);
      this.#ofGroup.forEach((tree, place) => {
        bytes += treeBytes(pages, tree.shape, roots[place], measure);
      });
    }
    return bytes;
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

function demand(condition: boolean, reason: string): asserts condition {
  if (!condition) throw new KeyspaceError("TREE_BROKEN", `the pages of a collection: ${reason}`);
}
