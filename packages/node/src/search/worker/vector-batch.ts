/** Changes of vectors, packed for their thread. */
import { DIMENSIONS_MAX } from "../../engine/vectors/memory-map.ts";
import type { VectorChanges } from "./vector-messages.ts";

/** Room for some vectors, and for one of the longest. */
const FLOATS = 16 * DIMENSIONS_MAX;
const WORD_BYTES = 4;

export class VectorBatch {
  #words: number[] = [];
  readonly #floats = new Float32Array(FLOATS);
  #floatCount = 0;

  get isEmpty(): boolean {
    return this.#words.length === 0;
  }

  /** What they take on their way. */
  get bytes(): number {
    if (this.isEmpty) return 0;
    return (this.#words.length + this.#floatCount) * WORD_BYTES;
  }

  hasRoomFor(vector: Float32Array): boolean {
    return this.#floatCount + vector.length <= FLOATS;
  }

  /** There is room for it. */
  add(space: number, number: number, vector: Float32Array): void {
    this.#words.push(space, number, vector.length);
    this.#floats.set(vector, this.#floatCount);
    this.#floatCount += vector.length;
  }

  remove(space: number, number: number): void {
    this.#words.push(space, number, 0);
  }

  /** All of them; then there is none. To be posted before another is added. */
  take(): VectorChanges {
    const floats = this.#floats.subarray(0, this.#floatCount);
    const changes = {
      words: Uint32Array.from(this.#words),
      // A message copies all the memory behind a view. Large copies of our own would only make V8 collect the whole heap more often.
      floats: floats.length > FLOATS - DIMENSIONS_MAX ? floats : floats.slice(),
    };
    this.clear();
    return changes;
  }

  clear(): void {
    this.#words = [];
    this.#floatCount = 0;
  }
}
