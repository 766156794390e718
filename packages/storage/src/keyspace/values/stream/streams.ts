/**
 * Streams, with their consumer groups. One stream is open at a time: `open` or `make` loads its metadata into `head`, and `close` writes it
 * back after a change.
 */
import type { ByteRange, EntryRef } from "../../entries/ports.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import type { PagedValue } from "../paged-value.ts";
import { repairStaleStreams } from "./stale-streams.ts";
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
  repairStale(): boolean {
    return repairStaleStreams(this.#entries, this.#trees);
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

/**
 * Counts the nodes that a Redis radix tree would have for sorted keys of equal length: one per key, one per branching point, and one per
 * compressed run of bytes in between.
 */
class RadixNodes {
  readonly #keyLength: number;
  readonly #before: Uint8Array;
  /** The depths of the branching points on the path to the latest key, from the root down. */
  readonly #partings: number[] = [];
  #count = 0;

  constructor(keyLength: number) {
    this.#keyLength = keyLength;
    this.#before = new Uint8Array(keyLength);
  }

  add(buffer: Uint8Array, start: number): void {
    if (this.#count > 0) {
      let parting = 0;
      while (buffer[start + parting] === this.#before[parting]) parting += 1;
      const below = this.#close(parting);
      if (this.#partings.at(-1) !== parting) {
        this.#partings.push(parting);
        this.#count += 1;
      }
      this.#addBetween(parting, below);
    }
    this.#count += 1;
    this.#before.set(buffer.subarray(start, start + this.#keyLength));
  }

  /** Call this once, after the last key. */
  total(): number {
    if (this.#count === 0) return 1;
    this.#addBetween(-1, this.#close(-1));
    return this.#count;
  }

  /** Pops the branching points below this depth. Returns the shallowest of them, or the key length if there is none. */
  #close(parting: number): number {
    let below = this.#keyLength;
    for (let last = this.#partings.at(-1); last !== undefined && last > parting;) {
      this.#addBetween(last, below);
      below = last;
      this.#partings.pop();
      last = this.#partings.at(-1);
    }
    return below;
  }

  #addBetween(above: number, below: number): void {
    if (below - above > 1) this.#count += 1;
  }
}
