/**
 * Reads bytes in order from a stream of arbitrary chunks. Parsers are synchronous, because a promise for each field costs many times as
 * much as reading it. A parser that runs out of bytes is run again with more, so the source holds the record that is being read.
 */
import { Crc64 } from "@ferrite/node/rdb";

/** A parse error in an RDB file, with its position. */
export class RdbError extends Error {
  /** In bytes from the start of the file. */
  readonly offset: number;

  constructor(offset: number, reason: string) {
    super(reason);
    this.name = "RdbError";
    this.offset = offset;
  }
}

/** Interrupts a parser. It is created once, because a stack trace is expensive. */
const OUT_OF_BYTES = new Error("invariant: bytes are taken outside ByteSource.parse");

/** The longest string that Redis accepts by default. A longer field is refused, because a corrupt length would fill the memory. */
export const FIELD_BYTES_MAX = 512 * 1024 * 1024;

export class ByteSource {
  readonly #pieces: AsyncIterator<Uint8Array>;
  readonly #checksum = new Crc64();
  #piece: Buffer = Buffer.alloc(0);
  /** The number of consumed bytes of the current chunk. */
  #at = 0;
  /** The offset in the current chunk at which an interrupted parser starts again. */
  #committed = 0;
  /** The offset in the current chunk up to which the interrupted parser needs bytes. */
  #wanted = 0;
  /** The number of bytes of the current chunk that the checksum includes. */
  #summed = 0;
  #bytesBefore = 0;
  #hasEnded = false;

  constructor(pieces: AsyncIterable<Uint8Array>) {
    this.#pieces = pieces[Symbol.asyncIterator]();
  }

  /** The number of bytes consumed so far. */
  get offset(): number {
    return this.#bytesBefore + this.#at;
  }

  /**
   * Runs `parser`, which may call the synchronous methods. If it runs out of bytes, it runs again from its last `commit`.
   * @throws RdbError if the stream ends first
   */
  async parse<Result>(parser: () => Result): Promise<Result> {
    for (this.commit(); ;) {
      try {
        return parser();
      } catch (error) {
        if (error !== OUT_OF_BYTES) throw error;
      }
      // Doubling the bytes keeps the total work on a large record linear.
      const count = Math.max(this.#wanted - this.#committed, 2 * (this.#at - this.#committed));
      this.#at = this.#committed;
      await this.#gather(count);
    }
  }

  /** Ends a record: the bytes consumed so far are not parsed again. */
  commit(): void {
    this.#committed = this.#at;
  }

  skip(count: number): void {
    const end = this.#at + count;
    if (end > this.#piece.length) {
      if (count > FIELD_BYTES_MAX) {
        const reason = `a length of ${count} bytes is corrupt, or exceeds the limit of 512 MiB`;
        throw new RdbError(this.offset, reason);
      }
      this.#wanted = end;
      if (!this.#hasEnded) throw OUT_OF_BYTES;
      throw new RdbError(this.#bytesBefore + this.#piece.length, "the file is truncated here");
    }
    this.#at = end;
  }

  /** Returns the next bytes, which stay valid indefinitely. */
  take(count: number): Buffer {
    this.skip(count);
    return this.#piece.subarray(this.#at - count, this.#at);
  }

  takeByte(): number {
    this.skip(1);
    return this.#piece[this.#at - 1];
  }

  /** Returns the consumed bytes from `offset` on, which must lie in the current record. */
  takenSince(offset: number): Buffer {
    return this.#piece.subarray(offset - this.#bytesBefore, this.#at);
  }

  /** The checksum of all consumed bytes. */
  checksum(): Buffer {
    this.#sumUp();
    return this.#checksum.digest();
  }

  /** Returns the bytes that are available, up to `bytesMax`, or none at the end of the stream. */
  async takeSome(bytesMax: number): Promise<Buffer> {
    if (await this.isAtEnd()) return Buffer.alloc(0);
    return this.take(Math.min(bytesMax, this.#piece.length - this.#at));
  }

  /** Skips bytes without buffering them. @throws RdbError if the stream ends first */
  async discard(count: number): Promise<void> {
    for (let left = count; left > 0;) {
      const { length } = await this.takeSome(left);
      if (length === 0) {
        const reason = `the file is truncated here, or an earlier length of ${count} bytes is corrupt`;
        throw new RdbError(this.offset, reason);
      }
      left -= length;
    }
  }

  async isAtEnd(): Promise<boolean> {
    if (this.#at === this.#piece.length) await this.#gather(1);
    return this.#at === this.#piece.length;
  }

  /** Drops the consumed bytes, and extends the rest to `count` bytes or to the end of the stream. */
  async #gather(count: number): Promise<void> {
    let held = this.#piece.length - this.#at;
    const parts = held === 0 ? [] : [this.#piece.subarray(this.#at)];
    while (held < count && !this.#hasEnded) {
      const next = await this.#pieces.next();
      if (next.done === true) this.#hasEnded = true;
      else {
        parts.push(Buffer.from(next.value.buffer, next.value.byteOffset, next.value.length));
        held += next.value.length;
      }
    }
    this.#sumUp();
    this.#bytesBefore += this.#at;
    this.#piece = parts.length === 1 ? parts[0] : Buffer.concat(parts);
    this.#at = this.#committed = this.#summed = 0;
  }

  #sumUp(): void {
    this.#checksum.update(this.#piece, this.#summed, this.#at);
    this.#summed = this.#at;
  }
}
