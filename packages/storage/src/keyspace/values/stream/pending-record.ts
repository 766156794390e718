/**
 * A pending entry (delivered but not acknowledged), as it is stored under its ID:
 *
 *   | consumer 48 bits | last delivered, Unix ms 48 bits | deliveries 8 bits, or 64 |
 *
 * An entry that was released by XNACK has consumer 0, and a sequence number in place of the time.
 */
import type { ByteRange } from "../../entries/ports.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../pages/page-id.ts";
import { COUNTER_BYTES, readCounter, writeCounter, type Counter } from "./counter.ts";

export const NO_CONSUMER = 0;

const OFFSET_DELIVERIES: number = 2 * PAGE_ID_BYTES;
const SHORT_BYTES: number = OFFSET_DELIVERIES + 1;
const LONG_BYTES: number = OFFSET_DELIVERIES + COUNTER_BYTES;
const SHORT_DELIVERIES_MAX = 0xff;

export class PendingRecord implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(LONG_BYTES);
  readonly start = 0;
  end: number = SHORT_BYTES;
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
    this.deliveries = end - start === SHORT_BYTES ? buffer[at] : readCounter(buffer, at);
    return this;
  }

  /** Serializes the fields into `buffer`. */
  write(): this {
    const { buffer, deliveries } = this;
    writePageId(buffer, 0, this.consumer);
    writePageId(buffer, PAGE_ID_BYTES, this.deliveredAtMs);
    const isShort = deliveries >= 0 && deliveries <= SHORT_DELIVERIES_MAX;
    this.end = isShort ? SHORT_BYTES : LONG_BYTES;
    if (isShort) buffer[OFFSET_DELIVERIES] = Number(deliveries);
    else writeCounter(buffer, OFFSET_DELIVERIES, deliveries);
    return this;
  }
}

/** Whether this is a valid length for a record. */
export function isPendingLength(length: number): boolean {
  return length === SHORT_BYTES || length === LONG_BYTES;
}
