/**
 * Streams, with their consumer groups. One stream is open at a time: `open` or `make` loads its metadata into `head`, and `close` writes it
 * back after a change.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import type { PagedValue } from "../paged-value.ts";
import { RadixNodes } from "./radix-nodes.ts";
import { mendStaleStreams } from "./stale-streams.ts";
import { StreamGroup } from "./stream-group.ts";
import { STREAM_HEAD_BYTES, STREAM_TYPE_BYTE, StreamHead } from "./stream-head.ts";
import { STREAM_ID_BYTES, type StreamId } from "./stream-id.ts";
import { StreamRange } from "./stream-range.ts";
import { StreamRows } from "./stream-rows.ts";
import { StreamTrees } from "./stream-trees.ts";
import { IdempotentIds } from "./idempotent-ids.ts";

export class Streams {
  readonly paged: PagedValue;
  readonly head: StreamHead = new StreamHead();
  readonly rows: StreamRows;
  readonly range: StreamRange;
  readonly group: StreamGroup;
  readonly idempotentIds: IdempotentIds;
  readonly #entries: CollectionEntries;
  readonly #trees: StreamTrees;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.#trees = new StreamTrees(entries);
    this.paged = this.#trees;
    this.rows = new StreamRows(this.#trees, this.head, entries.limits);
    this.range = new StreamRange(this.#trees, this.head, this.rows);
    this.idempotentIds = new IdempotentIds(this.#trees.idempotentIds, this.head.idempotentIds);
    this.group = new StreamGroup(this.#trees, this.head);
  }

  open(ref: EntryRef): void {
    this.head.read(this.#entries.live, ref);
  }

  /** Creates and opens an empty stream. */
  make(key: ByteRange, nowMs: number): void {
    // A command that threw may have left buffered entries.
    this.rows.discardBuffered();
    this.head.clear();
    this.head.ref = this.#entries.make(key, STREAM_TYPE_BYTE, STREAM_HEAD_BYTES, nowMs);
    this.close();
  }

  close(): void {
    this.head.write(this.#entries.live);
  }

  /** Tries to repair streams after a restore failed validation (stale-streams.ts). Returns false if that does not help. */
  mendStale(): boolean {
    return mendStaleStreams(this.#entries, this.#trees);
  }

  has(id: StreamId): boolean {
    return this.rows.find(id, this.rows.rankOf(id), this.range.entry);
  }

  /** Copies the highest remaining ID into `id`. Returns false if the stream is empty. */
  readLastId(id: StreamId): boolean {
    if (this.head.length === 0) return false;
    this.range.openBackwards(this.head.lastId);
    this.range.previous();
    id.copyOf(this.range.entry.id);
    return true;
  }

  /** Nodes of the radix tree that Redis would have for these entries. */
  countRadixNodes(): number {
    const nodes = new RadixNodes(STREAM_ID_BYTES);
    const { shape } = this.#trees.sizes;
    const cursor = new TreeCursor(this.#entries.pages, shape, this.head.sizes);
    for (cursor.toRank(0); cursor.isAtElement; cursor.next()) {
      nodes.add(cursor.at.buffer, cursor.at.keyStart);
    }
    return nodes.total();
  }
}
