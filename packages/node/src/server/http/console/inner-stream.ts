/** What the server takes for the socket of a client that sits in the same process. */
import { EventEmitter } from "node:events";

export class InnerStream extends EventEmitter {
  /** The other side takes everything at once. */
  readonly writableLength = 0;
  readonly #onBytes: (bytes: Buffer) => void;
  /** What was said while the server did not want to hear more. */
  readonly #unheard: Buffer[] = [];
  #isPaused = false;
  #isClosed = false;

  /** `onBytes`: what the server answers, to be looked at before it returns. */
  constructor(onBytes: (bytes: Buffer) => void) {
    super();
    this.#onBytes = onBytes;
  }

  /** Speaks to the server. */
  say(bytes: Buffer): void {
    if (this.#isPaused || this.#unheard.length > 0) this.#unheard.push(bytes);
    else this.emit("data", bytes);
  }

  write(bytes: Uint8Array, done: () => void): void {
    this.#onBytes(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    process.nextTick(done);
  }

  end(): void {
    this.destroy();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    process.nextTick(() => this.emit("close"));
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** As a socket does, not before whoever calls has ended what it is at. */
  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (this.#unheard.length > 0) process.nextTick(() => this.#sayUnheard());
  }

  #sayUnheard(): void {
    while (!this.#isPaused && !this.#isClosed && this.#unheard.length > 0) {
      this.emit("data", this.#unheard.shift());
    }
  }
}
