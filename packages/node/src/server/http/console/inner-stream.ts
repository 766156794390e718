/** A stand-in for the socket of an in-process client. */
import { EventEmitter } from "node:events";

export class InProcessStream extends EventEmitter {
  /** The client consumes every write immediately. */
  readonly writableLength = 0;
  readonly #onBytes: (bytes: Buffer) => void;
  /** Input buffered while the server has paused the stream. */
  readonly #unheard: Buffer[] = [];
  #isPaused = false;
  isClosed = false;

  /** `onBytes` receives the server's output, which is valid only during the call. */
  constructor(onBytes: (bytes: Buffer) => void) {
    super();
    this.#onBytes = onBytes;
  }

  /** Sends bytes to the server. */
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

  destroy(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    process.nextTick(() => this.emit("close"));
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** Like a socket, delivers buffered input only after the caller has returned. */
  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    if (this.#unheard.length > 0) process.nextTick(() => this.#sayUnheard());
  }

  #sayUnheard(): void {
    while (!this.#isPaused && !this.isClosed && this.#unheard.length > 0) {
      this.emit("data", this.#unheard.shift());
    }
  }
}
