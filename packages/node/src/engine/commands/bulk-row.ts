/**
 * Writes scattered keyspace strings to a reply as bulk strings, copying short ones several bytes at a time. For
 * contiguous strings, the keyspace has its own writer (storage's `string-rows.ts`).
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

  /** `buffer` must be long-lived memory, because a view of it is cached. */
  add(buffer: Buffer, start: number, end: number): void {
    const reply = this.#reply!;
    const length = end - start;
    if (length > WORD_COPY_BYTES_MAX || reply.bulkRoom === undefined)
      return reply.bulkRange(buffer, start, end);
    if (buffer !== this.#buffer) {
      this.#buffer = buffer;
      this.#words = wordsOf(buffer);
    }
    const at = reply.bulkRoom(length);
    if (at >= 0) copyWords(this.#words, start, length, reply.room!, at);
  }

  end(): void {
    // Drop the references to keyspace memory.
    this.#buffer = NOTHING;
    this.#words = NO_WORDS;
    this.#reply = null;
  }
}
