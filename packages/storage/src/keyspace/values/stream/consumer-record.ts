/**
 * A consumer, as it is stored under its name:
 *
 *   | number 48 bits | last seen, Unix ms 48 bits | 1 + last active, Unix ms 48 bits |
 *
 * The last field is present only if the two times differ, which they never do below feature level 10.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../pages/page-id.ts";

const SHORT_BYTES: number = 2 * PAGE_ID_BYTES;
const LONG_BYTES: number = 3 * PAGE_ID_BYTES;
export const CONSUMER_LENGTHS: readonly number[] = [SHORT_BYTES, LONG_BYTES];

export class ConsumerRecord implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(LONG_BYTES);
  readonly start = 0;
  end: number = SHORT_BYTES;

  set(number: number, seenAtMs: number, activeAtMs: number): this {
    writePageId(this.buffer, 0, number);
    writePageId(this.buffer, PAGE_ID_BYTES, seenAtMs);
    writePageId(this.buffer, SHORT_BYTES, activeAtMs + 1);
    this.end = activeAtMs === seenAtMs ? SHORT_BYTES : LONG_BYTES;
    return this;
  }

  copy(buffer: Uint8Array, start: number, end: number): this {
    copyBytes(buffer, start, end, this.buffer, 0);
    this.end = end - start;
    return this;
  }

  /** When the consumer last received or claimed an entry, or -1 if it never has. */
  get activeAtMs(): number {
    return this.end === SHORT_BYTES ? this.seenAtMs : readPageId(this.buffer, SHORT_BYTES) - 1;
  }

  get number(): number {
    return readPageId(this.buffer, 0);
  }

  get seenAtMs(): number {
    return readPageId(this.buffer, PAGE_ID_BYTES);
  }
}
