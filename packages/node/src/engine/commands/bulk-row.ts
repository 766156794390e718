/**
 * Bulk strings that lie near each other in the keyspace and are found one by one, copied word by word. What lies in an unbroken row
 * is written by the keyspace itself (storage's `string-rows.ts`).
 */
import { copyWords, WORD_COPY_BYTES_MAX, wordsOf } from "@ferrite/storage";
import type { Reply } from "../resp/reply.ts";

const NOTHING: Buffer = Buffer.alloc(0);
const NO_WORDS = wordsOf(NOTHING);

export class BulkRow {
  #buffer: Buffer = NOTHING;
  #words: DataView = NO_WORDS;
  #reply: Reply | null = null;

  begin(reply: Reply): void {
    this.#reply = reply;
  }

  /** One in memory that stays. */
  add(buffer: Buffer, start: number, end: number): void {
    const reply = this.#reply!;
    const length = end - start;
    if (length > WORD_COPY_BYTES_MAX || reply.bulkRoom === undefined) {
      reply.bulkRange(buffer, start, end);
      return;
    }
    if (buffer !== this.#buffer) {
      this.#buffer = buffer;
      this.#words = wordsOf(buffer);
    }
    const at = reply.bulkRoom(length);
    if (at >= 0) copyWords(this.#words, start, length, reply.room!, at);
  }

  end(): void {
    // Memory of the keyspace is not held on to.
    this.#buffer = NOTHING;
    this.#words = NO_WORDS;
    this.#reply = null;
  }
}
