/** Parses the vector of a request: `FP32 bytes` or `VALUES count number ...`. */
import type { Argv } from "../../resp/argv.ts";
import { parseDouble } from "../arguments/double.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { DIMENSIONS_MAX } from "./limits.ts";

export const INVALID_VECTOR = "ERR invalid vector specification";
const FLOAT_BYTES = 4;

/** An instance is reused across requests, so its contents are valid only until the next `read`. */
export class RequestVector {
  numbers: Float32Array = new Float32Array(0);
  /** The index of the argument after the vector. */
  next = 0;
  #storage: Float32Array = new Float32Array(0);

  /** Parses the vector that starts at argument `index`. Returns false if it is invalid or not finite. */
  read(argv: Argv, index: number): boolean {
    if (index + 1 >= argv.count) return false;
    if (argv.isWord(index, "FP32")) return this.#readBytes(argv, index + 1) && this.#isFinite();
    return argv.isWord(index, "VALUES") && this.#readNumbers(argv, index + 1) && this.#isFinite();
  }

  /** Changes the dimension. The contents are undefined afterwards. */
  resize(dimensions: number): Float32Array {
    if (dimensions > this.#storage.length) this.#storage = new Float32Array(dimensions);
    this.numbers = this.#storage.subarray(0, dimensions);
    return this.numbers;
  }

  #readBytes(argv: Argv, index: number): boolean {
    const length = argv.length(index);
    if (length === 0 || length % FLOAT_BYTES !== 0) return false;
    if (length > DIMENSIONS_MAX * FLOAT_BYTES) return false;
    const { buffer, byteOffset } = this.resize(length / FLOAT_BYTES);
    const bytes = new Uint8Array(buffer, byteOffset, length);
    argv.buffer.copy(bytes, 0, argv.starts[index], argv.ends[index]);
    this.next = index + 1;
    return true;
  }

  #readNumbers(argv: Argv, index: number): boolean {
    const { buffer, starts, ends } = argv;
    const count = parseSmallInteger(buffer, starts[index], ends[index]);
    if (!(count >= 1 && count <= DIMENSIONS_MAX) || index + count >= argv.count) return false;
    const numbers = this.resize(count);
    for (let place = 0; place < count; place++) {
      const at = index + 1 + place;
      numbers[place] = parseDouble(buffer, starts[at], ends[at]);
    }
    this.next = index + 1 + count;
    return true;
  }

  #isFinite(): boolean {
    const { numbers } = this;
    // The sum is finite exactly if all components are, because this many floats cannot overflow a double.
    let sum = 0;
    for (let at = 0; at < numbers.length; at++) sum += Math.abs(numbers[at]);
    return sum < Infinity;
  }
}
