/**
 * Batches the writes of a bare node's clients by Ferrite's rule: a batch is sealed when it has as many clients as are
 * in flight.
 */
import { answerWrites, type Waiting } from "./clients.ts";

/** Far more than the benchmark has in flight. */
const GATHERED_BYTES_MAX = 4 * 1024 * 1024;

export class OwnWrites {
  readonly #bytes = Buffer.allocUnsafe(GATHERED_BYTES_MAX);
  #length = 0;
  #gathered: Waiting[] = [];
  /** Oldest first. */
  readonly #onTheirWay: Waiting[][] = [];
  #clientsOnTheirWay = 0;
  /** The log indexes of the batches in flight, as far as they are known. */
  readonly #places: number[] = [];

  add(waiting: Waiting, bytes: Buffer, length: number): void {
    this.#length += bytes.copy(this.#bytes, this.#length, 0, length);
    this.#gathered.push(waiting);
  }

  get isGathered(): boolean {
    return this.#gathered.length > 0 && this.#gathered.length >= this.#clientsOnTheirWay;
  }

  /** Returns the batch, which is valid until the next `add`. */
  seal(): Buffer {
    const batch = this.#bytes.subarray(0, this.#length);
    this.#onTheirWay.push(this.#gathered);
    this.#clientsOnTheirWay += this.#gathered.length;
    this.#gathered = [];
    this.#length = 0;
    return batch;
  }

  /** Records the log index of the oldest batch that has none yet. */
  placed(place: number): void {
    this.#places.push(place);
  }

  answerUpTo(place: number): void {
    while (this.#places.length > 0 && this.#places[0] <= place) {
      this.#places.shift();
      const waiting = this.#onTheirWay.shift()!;
      this.#clientsOnTheirWay -= waiting.length;
      answerWrites(waiting);
    }
  }
}
