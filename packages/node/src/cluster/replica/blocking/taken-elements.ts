import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { SilentReply } from "../../../engine/resp/reply.ts";

/** A pop with COUNT may take more than one write can hold or put back quickly. A larger element forms its own portion. */
export const PORTION_BYTES_MAX: number = 256 * 1024;
/** The approximate encoding overhead of an element: lengths, CRLFs and a score. */
const ELEMENT_OVERHEAD_BYTES = 32;

/** A reply that captures the elements served to a disconnected client. */
export class TakenElements extends SilentReply {
  /** The number of portions that are not yet confirmed as put back. */
  missingPortions = 0;
  /** The key as a byte string, or null if nothing was served. */
  key: string | null = null;
  readonly #portions: Buffer[] = [];
  #words: (Buffer | string)[] = [];
  #sizeBytes = 0;

  mark(): number {
    return 0;
  }

  /** The pop was undone. It is the only command that replies here. */
  truncate(): void {
    this.key = null;
    this.#portions.length = this.missingPortions = this.#sizeBytes = 0;
    this.#words = [];
  }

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

  /** The elements, or members with their scores, in pop order. Each portion is encoded as a RESP request. */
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
