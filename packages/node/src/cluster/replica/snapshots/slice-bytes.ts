/**
 * Buffers a snapshot's records for the disk in a few recycled buffers. A new buffer per slice would use untouched memory, up to the
 * snapshot's size before the next garbage collection, and cause a page fault for every page.
 */
import type { SnapshotBytes } from "@ferrite/storage";
import { asBuffer } from "../../../engine/state-machine/batch.ts";

export class SliceBytes implements SnapshotBytes {
  readonly #usualBytes: number;
  readonly #spare: Buffer[] = [];
  #buffer: Buffer;
  length = 0;

  /** A buffer that has to grow beyond `usualBytes` is not recycled. */
  constructor(usualBytes: number) {
    this.#usualBytes = usualBytes;
    this.#buffer = Buffer.allocUnsafeSlow(usualBytes);
  }

  append(source: Uint8Array, start: number, end: number): void {
    const needed = this.length + (end - start);
    if (needed > this.#buffer.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2));
      this.#buffer.copy(grown, 0, 0, this.length);
      this.giveBack(this.#buffer);
      this.#buffer = grown;
    }
    asBuffer(source).copy(this.#buffer, this.length, start, end);
    this.length = needed;
  }

  /** Returns the bytes appended since the last call. They stay valid until `giveBack`. */
  take(): Buffer {
    const bytes = this.#buffer.subarray(0, this.length);
    this.#buffer = this.#spare.pop() ?? Buffer.allocUnsafeSlow(this.#usualBytes);
    this.length = 0;
    return bytes;
  }

  /** Call this once per result of `take`, when it is no longer in use. */
  giveBack({ buffer }: Buffer): void {
    if (buffer.byteLength === this.#usualBytes) this.#spare.push(Buffer.from(buffer));
  }
}
