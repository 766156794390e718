/** MAXCOUNT and MAXSIZE, which limit a read over all of its streams. */
import type { RowReader } from "@ferrite/storage";
import { idText } from "./stream-id-text.ts";

/** A reply is measured in RESP2, whatever the client speaks, because every node must deliver the same entries. */
const headerBytes = (count: number): number => 3 + String(count).length;
const bulkBytes = (length: number): number => headerBytes(length) + length + 2;

export class ReadAllowance {
  readonly countMax: number;
  readonly bytesMax: number;
  #count = 0;
  #bytes = 0;
  #keyBytes = 0;

  constructor(countMax: number, bytesMax: number) {
    this.countMax = countMax;
    this.bytesMax = bytesMax;
  }

  /** The first entry is always allowed. */
  get isSpent(): boolean {
    const bytes = this.#bytes + this.#keyBytes;
    return this.#count >= this.countMax || (this.#count > 0 && bytes >= this.bytesMax);
  }

  beginStream(keyLength: number): void {
    this.#keyBytes = headerBytes(2) + bulkBytes(keyLength);
  }

  /** Counts an entry that is delivered, whose fields it reads. Null stands for a deleted one. */
  take(entry: RowReader | null): void {
    this.#count++;
    this.#bytes += this.#keyBytes + headerBytes(2);
    this.#keyBytes = 0;
    if (entry === null || this.bytesMax === Infinity) return;
    this.#bytes += bulkBytes(idText(entry.id).length) + headerBytes(2 * entry.fieldCount);
    for (let left = entry.fieldCount; left > 0; left -= 1) {
      entry.nextField();
      this.#bytes += bulkBytes(entry.fieldEnd - entry.fieldStart);
      this.#bytes += bulkBytes(entry.valueEnd - entry.valueStart);
    }
  }
}
