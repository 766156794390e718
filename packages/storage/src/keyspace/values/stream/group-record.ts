/**
 * A consumer group, as it is stored under its name:
 *
 *   | last id delivered | entries read 64 bits, -1: not known | next consumer 48 bits | pending | owned | consumers | names |
 *
 * The last four fields are tree roots. `pending` is the pending entries list (PEL) by ID, and `owned` has the same IDs by consumer.
 * `consumers` maps names to records, and `names` maps numbers to names. Pending entries refer to a consumer by number to stay short.
 */
import type { ByteRange } from "../../entries/ports.ts";
import {
  PAGE_ID_BYTES,
  readPageId,
  writePageId,
  TREE_ROOT_BYTES,
  TreeRoot,
} from "../../pages/tree-root.ts";
import { COUNTER_BYTES, readCounter, writeCounter, type Counter } from "./stream-head.ts";
import { STREAM_ID_BYTES, StreamId } from "./stream-id.ts";
import { copyBytes } from "../../entries/copy-bytes.ts";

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

const SHORT_CONSUMER_BYTES: number = 2 * PAGE_ID_BYTES;
const LONG_CONSUMER_BYTES: number = 3 * PAGE_ID_BYTES;
export const CONSUMER_LENGTHS: readonly number[] = [SHORT_CONSUMER_BYTES, LONG_CONSUMER_BYTES];

/**
 * A consumer, as it is stored under its name:
 *
 *   | number 48 bits | last seen, Unix ms 48 bits | 1 + last active, Unix ms 48 bits |
 *
 * The last field is present only if the two times differ, which they never do below feature level 10.
 */
export class ConsumerRecord implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(LONG_CONSUMER_BYTES);
  readonly start = 0;
  end: number = SHORT_CONSUMER_BYTES;

  set(number: number, seenAtMs: number, activeAtMs: number): this {
    writePageId(this.buffer, 0, number);
    writePageId(this.buffer, PAGE_ID_BYTES, seenAtMs);
    writePageId(this.buffer, SHORT_CONSUMER_BYTES, activeAtMs + 1);
    this.end = activeAtMs === seenAtMs ? SHORT_CONSUMER_BYTES : LONG_CONSUMER_BYTES;
    return this;
  }

  copy(buffer: Uint8Array, start: number, end: number): this {
    copyBytes(buffer, start, end, this.buffer, 0);
    this.end = end - start;
    return this;
  }

  /** When the consumer last received or claimed an entry, or -1 if it never has. */
  get activeAtMs(): number {
    return this.end === SHORT_CONSUMER_BYTES
      ? this.seenAtMs
      : readPageId(this.buffer, SHORT_CONSUMER_BYTES) - 1;
  }

  get number(): number {
    return readPageId(this.buffer, 0);
  }

  get seenAtMs(): number {
    return readPageId(this.buffer, PAGE_ID_BYTES);
  }
}

export const NO_CONSUMER = 0;

const OFFSET_DELIVERIES: number = 2 * PAGE_ID_BYTES;
const SHORT_PENDING_BYTES: number = OFFSET_DELIVERIES + 1;
const LONG_PENDING_BYTES: number = OFFSET_DELIVERIES + COUNTER_BYTES;
export const PENDING_LENGTHS: readonly number[] = [SHORT_PENDING_BYTES, LONG_PENDING_BYTES];
const SHORT_DELIVERIES_MAX = 0xff;

/**
 * A pending entry (delivered but not acknowledged), as it is stored under its ID:
 *
 *   | consumer 48 bits | last delivered, Unix ms 48 bits | deliveries 8 bits, or 64 |
 *
 * An entry that was released by XNACK has consumer 0, and a sequence number in place of the time.
 */
export class PendingRecord implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(LONG_PENDING_BYTES);
  readonly start = 0;
  end: number = SHORT_PENDING_BYTES;
  consumer = 0;
  deliveredAtMs = 0;
  deliveries: Counter = 0;

  get isReleased(): boolean {
    return this.consumer === NO_CONSUMER;
  }

  /** The time of the last delivery as commands report it. */
  get reportedAtMs(): number {
    return this.isReleased ? 0 : this.deliveredAtMs;
  }

  /** A released entry satisfies every minimum idle time. */
  idleMs(nowMs: number): number {
    return this.isReleased ? Infinity : nowMs - this.deliveredAtMs;
  }

  read(buffer: Buffer, start: number, end: number): this {
    this.consumer = readPageId(buffer, start);
    this.deliveredAtMs = readPageId(buffer, start + PAGE_ID_BYTES);
    const at = start + OFFSET_DELIVERIES;
    this.deliveries = end - start === SHORT_PENDING_BYTES ? buffer[at] : readCounter(buffer, at);
    return this;
  }

  /** Serializes the fields into `buffer`. */
  write(): this {
    const { buffer, deliveries } = this;
    writePageId(buffer, 0, this.consumer);
    writePageId(buffer, PAGE_ID_BYTES, this.deliveredAtMs);
    const isShort = deliveries >= 0 && deliveries <= SHORT_DELIVERIES_MAX;
    this.end = isShort ? SHORT_PENDING_BYTES : LONG_PENDING_BYTES;
    if (isShort) buffer[OFFSET_DELIVERIES] = Number(deliveries);
    else writeCounter(buffer, OFFSET_DELIVERIES, deliveries);
    return this;
  }
}
