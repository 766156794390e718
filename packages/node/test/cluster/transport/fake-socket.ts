/** A socket that finishes its writes when the test says so. */
import type { OutboundSocket } from "../../../src/cluster/transport/link/outbound-queue.ts";

interface PendingWrite {
  readonly bytes: number;
  readonly done: (() => void) | undefined;
}

export class FakeSocket implements OutboundSocket {
  writableLength = 0;
  /** Everything that was written, in order. */
  readonly written: Buffer[] = [];
  /** Number of uncorks and uncorked writes, each of which is one system call on a real socket. */
  batches = 0;
  readonly #pending: PendingWrite[] = [];
  #isCorked = false;

  cork(): void {
    this.#isCorked = true;
  }

  uncork(): void {
    this.#isCorked = false;
    this.batches++;
  }

  write(bytes: Uint8Array, done?: () => void): boolean {
    if (!this.#isCorked) this.batches++;
    this.writableLength += bytes.length;
    this.written.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    this.#pending.push({ bytes: bytes.length, done });
    return true;
  }

  /** Completes the oldest write. Returns false if there is none. */
  finishOne(): boolean {
    const write = this.#pending.shift();
    if (write === undefined) return false;
    this.writableLength -= write.bytes;
    write.done?.();
    return true;
  }

  finishAll(): void {
    while (this.finishOne());
  }
}
