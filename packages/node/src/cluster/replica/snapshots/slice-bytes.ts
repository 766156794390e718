/**
 * The records of a snapshot on their way to the disk, in a few buffers that go round. A new one for each slice would be memory that the
 * process has never touched, until the collector comes: as much as the snapshot is large, and a wait for the kernel at every page.
 */
import type { SnapshotBytes } from "@ferrite/storage";
import { asBuffer } from "../../../engine/state-machine/batch.ts";

export class SliceBytes implements SnapshotBytes {
  readonly #usualBytes: number;
  readonly #spare: Buffer[] = [];
  #buffer: Buffer;
  length = 0;

  /** A buffer grows beyond `usualBytes` for what does not fit, and is then used once. */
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

  /** What was appended since the last call. It stays as it is until it is given back. */
  take(): Buffer {
    const bytes = this.#buffer.subarray(0, this.length);
    this.#buffer = this.#spare.pop() ?? Buffer.allocUnsafeSlow(this.#usualBytes);
    this.length = 0;
    return bytes;
  }

  /** Once for what `take` gave, when nobody reads it any more. */
  giveBack({ buffer }: Buffer): void {
    if (buffer.byteLength === this.#usualBytes) this.#spare.push(Buffer.from(buffer));
  }
}
