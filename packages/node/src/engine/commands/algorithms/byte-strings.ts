/**
 * Holds copies of many byte strings outside V8's heap. A string or Buffer each would take twenty times the memory of a
 * short list element. Exhausting the heap in a write would crash every node, and crash it again at each replay.
 */
import { compareBytes, copyBytes, pooledArray, wordAt } from "@ferrite/storage";

const INITIAL_BYTES = 256;
const INITIAL_STRINGS = 8;

export class ByteStrings {
  count = 0;
  /** `buffer[start, end)` is the string that `seek` selected. */
  buffer: Buffer = Buffer.allocUnsafe(INITIAL_BYTES);
  start = 0;
  end = 0;
  /** The offset of each string, followed by the offset for the next one. */
  #starts: Float64Array;

  /** It can grow beyond the `expected` number of strings. */
  constructor(expected = 0) {
    this.#starts = pooledArray(Float64Array, Math.max(expected + 1, INITIAL_STRINGS));
    this.#starts[0] = 0;
  }

  add(bytes: Uint8Array, start: number, end: number): void {
    const at = this.#startOf(this.count);
    const behind = at + end - start;
    if (behind > this.buffer.length) {
      const longer = Buffer.allocUnsafe(Math.max(behind, this.buffer.length * 2));
      this.buffer.copy(longer, 0, 0, at);
      this.buffer = longer;
    }
    copyBytes(bytes, start, end, this.buffer, at);
    this.count++;
    if (this.count === this.#starts.length) {
      const more = pooledArray(Float64Array, this.count * 2);
      more.set(this.#starts);
      this.#starts = more;
    }
    this.#starts[this.count] = behind;
  }

  /** Selects the string with this index. */
  seek(index: number): this {
    this.start = this.#startOf(index);
    this.end = this.#startOf(index + 1);
    return this;
  }

  /** Compares the strings at two indexes bytewise. */
  compare(left: number, right: number): number {
    const { buffer } = this;
    const start = this.#startOf(left);
    const end = this.#startOf(left + 1);
    return compareBytes(buffer, start, end, buffer, this.#startOf(right), this.#startOf(right + 1));
  }

  /** See `wordAt`. */
  wordOf(index: number, depth: number): number {
    return wordAt(this.buffer, this.#startOf(index), this.#startOf(index + 1), depth);
  }

  handTo(sink: { bulkRange(buffer: Buffer, start: number, end: number): void }): void {
    for (let index = 0; index < this.count; index++) {
      sink.bulkRange(this.buffer, this.#startOf(index), this.#startOf(index + 1));
    }
  }

  /** Without the conversion, V8 would treat offsets as doubles, also in the shared functions that receive them. */
  #startOf(index: number): number {
    return Math.trunc(this.#starts[index]);
  }
}
