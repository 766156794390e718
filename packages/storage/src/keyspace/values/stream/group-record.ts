/**
 * A consumer group, as it is stored under its name:
 *
 *   | last id delivered | entries read 64 bits, -1: not known | next consumer 48 bits | pending | owned | consumers | names |
 *
 * The last four fields are tree roots. `pending` is the pending entries list (PEL) by ID, and `owned` has the same IDs by consumer.
 * `consumers` maps names to records, and `names` maps numbers to names. Pending entries refer to a consumer by number to stay short.
 */
import type { ByteRange } from "../../entries/ports.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../pages/page-id.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";
import { COUNTER_BYTES, readCounter, writeCounter, type Counter } from "./counter.ts";
import { STREAM_ID_BYTES, StreamId } from "./stream-id.ts";

const OFFSET_NEXT: number = STREAM_ID_BYTES + COUNTER_BYTES;
export const OFFSET_ROOTS: number = OFFSET_NEXT + PAGE_ID_BYTES;
export const GROUP_RECORD_BYTES: number = OFFSET_ROOTS + 4 * TREE_ROOT_BYTES;
/** The value of `entriesRead` when it is unknown. */
export const UNKNOWN_READ = -1;

export class GroupRecord implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(GROUP_RECORD_BYTES);
  readonly start = 0;
  readonly end: number = GROUP_RECORD_BYTES;

  readonly lastId: StreamId = new StreamId();
  entriesRead: Counter = UNKNOWN_READ;
  nextConsumer = 1;
  readonly pending: TreeRoot = new TreeRoot();
  readonly owned: TreeRoot = new TreeRoot();
  readonly consumers: TreeRoot = new TreeRoot();
  readonly names: TreeRoot = new TreeRoot();
  /** The roots in their stored order. */
  readonly roots: readonly TreeRoot[] = [this.pending, this.owned, this.consumers, this.names];

  clear(): void {
    this.lastId.toFirst();
    this.entriesRead = UNKNOWN_READ;
    this.nextConsumer = 1;
    for (const root of this.roots) root.clear();
  }

  read(buffer: Buffer, at: number): this {
    this.lastId.copy(buffer, at);
    this.entriesRead = readCounter(buffer, at + STREAM_ID_BYTES);
    this.nextConsumer = readPageId(buffer, at + OFFSET_NEXT);
    this.roots.forEach((root, place) => {
      root.read(buffer, at + OFFSET_ROOTS + place * TREE_ROOT_BYTES);
    });
    return this;
  }

  /** Serializes the fields into `buffer`. */
  write(): this {
    this.lastId.writeTo(this.buffer, 0);
    writeCounter(this.buffer, STREAM_ID_BYTES, this.entriesRead);
    writePageId(this.buffer, OFFSET_NEXT, this.nextConsumer);
    this.roots.forEach((root, place) => {
      root.write(this.buffer, OFFSET_ROOTS + place * TREE_ROOT_BYTES);
    });
    return this;
  }
}
