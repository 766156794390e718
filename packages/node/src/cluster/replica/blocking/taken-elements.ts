import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { SilentReply } from "../../../engine/resp/silent-reply.ts";

/** A pop with COUNT may take more than a write may hold, or than is put back in a moment. A larger element is a portion alone. */
export const PORTION_BYTES_MAX: number = 256 * 1024;
/** About what stands around an element in a request: lengths, line ends, a score. */
const ELEMENT_OVERHEAD_BYTES = 32;

/** What a client was given who had left. */
export class TakenElements extends SilentReply {
  /** How many portions are not known to be back. */
  missingPortions = 0;
  /** A byte string; null: it was given nothing. */
  key: string | null = null;
  readonly #portions: Buffer[] = [];
  #words: (Buffer | string)[] = [];
  #sizeBytes = 0;

  override bulkRange(buffer: Uint8Array, start: number, end: number): void {
    const word = Buffer.from(buffer.subarray(start, end));
    if (this.key === null) {
      this.key = word.toString("latin1");
      return;
    }
    const sizeBytes = word.length + ELEMENT_OVERHEAD_BYTES;
    if (this.#sizeBytes + sizeBytes > PORTION_BYTES_MAX) this.#endPortion();
    this.#words.push(word);
    this.#sizeBytes += sizeBytes;
  }

  override double(value: number): void {
    this.#words.push(String(value).replace("Infinity", "inf"));
  }

  /** Elements, or members with their scores, in the order in which they were taken. Each portion is in the form of a request. */
  takePortions(): readonly Buffer[] {
    this.#endPortion();
    return this.#portions.splice(0);
  }

  #endPortion(): void {
    if (this.#words.length === 0) return;
    this.#portions.push(encodeRequest(this.#words));
    this.missingPortions++;
    this.#words = [];
    this.#sizeBytes = 0;
  }
}
