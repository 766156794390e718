/** A consumer, as it stands under its name: | number 48 bits | last seen, Unix ms 48 bits | */
import type { ByteRange } from "../../entries/ports.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../pages/page-id.ts";

export const CONSUMER_BYTES: number = 2 * PAGE_ID_BYTES;

export class ConsumerRecord implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(CONSUMER_BYTES);
  readonly start = 0;
  readonly end: number = CONSUMER_BYTES;

  set(number: number, seenAtMs: number): this {
    writePageId(this.buffer, 0, number);
    writePageId(this.buffer, PAGE_ID_BYTES, seenAtMs);
    return this;
  }

  copy(buffer: Uint8Array, at: number): this {
    this.buffer.set(buffer.subarray(at, at + CONSUMER_BYTES));
    return this;
  }

  get number(): number {
    return readPageId(this.buffer, 0);
  }

  get seenAtMs(): number {
    return readPageId(this.buffer, PAGE_ID_BYTES);
  }
}
