/**
 * Caches the key hash that `KeyPrefetcher` has computed for the running request, and a view of its buffer. The
 * request's bytes must not change until `forget`. It only saves time: no result depends on it.
 */
import type { Hasher } from "./hash.ts";

const NO_BYTES = new Uint8Array(0);

export class CurrentRequest {
  readonly #hasher: Hasher;
  #buffer: Uint8Array = NO_BYTES;
  #words: DataView | null = null;
  #keyStart = -1;
  #keyEnd = -1;
  #hash = 0;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  /** The request lies in `buffer`, and `KeyPrefetcher.add` has returned `hash` for its key. */
  set(buffer: Uint8Array, keyStart: number, keyEnd: number, hash: number): void {
    if (buffer !== this.#buffer) {
      this.#buffer = buffer;
      this.#words = null;
    }
    this.#keyStart = keyStart;
    this.#keyEnd = keyEnd;
    this.#hash = hash;
  }

  forget(): void {
    this.set(NO_BYTES, -1, -1, 0);
  }

  /** The hash of any key. */
  hash(buffer: Uint8Array, start: number, end: number): number {
    const isKnown = start === this.#keyStart && end === this.#keyEnd && buffer === this.#buffer;
    return isKnown ? this.#hash : this.#hasher.hash(buffer, start, end);
  }

  /** A view of the request's buffer, which the other requests in it share. Null for any other buffer. */
  wordsOf(buffer: Uint8Array): DataView | null {
    if (buffer !== this.#buffer) return null;
    return (this.#words ??= new DataView(buffer.buffer, buffer.byteOffset, buffer.length));
  }
}
