/**
 * Batches the writes of a bare node's clients by Ferrite's rule: a batch is sent once it has at least as many clients as the
 * batches in flight have together.
 */
import { answerWrites, type Waiting } from "./clients.ts";

/** The maximum size of a batch, which is far more than the benchmark ever has in flight. */
const GATHERED_BYTES_MAX = 4 * 1024 * 1024;

export class OwnWrites {
  readonly #bytes = Buffer.allocUnsafe(GATHERED_BYTES_MAX);
  #length = 0;
  #gathered: Waiting[] = [];
  /** The batches in flight, oldest first. */
  readonly #inFlight: Waiting[][] = [];
  #clientsInFlight = 0;
  /** The log indexes of the batches in flight, as far as they are known. */
  readonly #indexes: number[] = [];

  add(waiting: Waiting, bytes: Buffer, length: number): void {
    this.#length += bytes.copy(this.#bytes, this.#length, 0, length);
    this.#gathered.push(waiting);
  }

  get isGathered(): boolean {
    return this.#gathered.length > 0 && this.#gathered.length >= this.#clientsInFlight;
  }

  /** Returns the batch, which is valid until the next `add`. */
  seal(): Buffer {
    const batch = this.#bytes.subarray(0, this.#length);
    this.#inFlight.push(this.#gathered);
    this.#clientsInFlight += this.#gathered.length;
    this.#gathered = [];
    this.#length = 0;
    return batch;
  }

  /** Records the log index of the oldest batch that has none yet. */
  placed(index: number): void {
    this.#indexes.push(index);
  }

  answerUpTo(index: number): void {
    while (this.#indexes.length > 0 && this.#indexes[0] <= index) {
      this.#indexes.shift();
      const waiting = this.#inFlight.shift()!;
      this.#clientsInFlight -= waiting.length;
      answerWrites(waiting);
    }
  }
}
