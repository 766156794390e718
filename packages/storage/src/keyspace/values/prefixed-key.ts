/** A reusable buffer for a tree key that consists of a fixed-size prefix and arbitrary bytes. */
import type { ByteRange } from "../entries/ports.ts";
import { copyBytes } from "../entries/copy-bytes.ts";

const ROOM_BYTES = 256;

export class PrefixedKey implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;
  readonly #prefixBytes: number;

  constructor(prefixBytes: number) {
    this.#prefixBytes = prefixBytes;
  }

  /** Copies the bytes and leaves the prefix uninitialized. A greatly oversized buffer is replaced. */
  protected copy(bytes: Uint8Array, start: number, end: number): void {
    this.end = this.#prefixBytes + end - start;
    if (this.end > this.buffer.length || this.buffer.length > this.end + ROOM_BYTES * ROOM_BYTES) {
      this.buffer = Buffer.allocUnsafeSlow(Math.max(this.end, ROOM_BYTES));
    }
    copyBytes(bytes, start, end, this.buffer, this.#prefixBytes);
  }
}
