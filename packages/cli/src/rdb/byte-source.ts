/**
 * Reads bytes in order from a stream of arbitrary chunks. It holds only the current chunk, or the value that is being
 * read.
 */
import { Crc64 } from "@ferrite/node/rdb";
import { RdbError } from "./errors.ts";

export class ByteSource {
  readonly #pieces: AsyncIterator<Uint8Array>;
  readonly #checksum = new Crc64();
  #piece: Buffer = Buffer.alloc(0);
  /** The number of consumed bytes of the current chunk. */
  #at = 0;
  /** The number of bytes of the current chunk that the checksum includes. */
  #summed = 0;
  #bytesBefore = 0;
  /** The recorded bytes before the current chunk, or null if `keep` is not active. */
  #kept: Buffer[] | null = null;
  /** The offset in the current chunk at which recording starts. */
  #keptFrom = 0;

  constructor(pieces: AsyncIterable<Uint8Array>) {
    this.#pieces = pieces[Symbol.asyncIterator]();
  }

  /** The number of bytes consumed so far. */
  get offset(): number {
    return this.#bytesBefore + this.#at;
  }

  /** Records all bytes that are read or skipped, until `keptBytes` is called. */
  keep(): void {
    this.#kept = [];
    this.#keptFrom = this.#at;
  }

  keptBytes(): Buffer {
    const kept = [...(this.#kept ?? []), this.#piece.subarray(this.#keptFrom, this.#at)];
    this.#kept = null;
    return kept.length === 1 ? kept[0] : Buffer.concat(kept);
  }

  /** The checksum of all consumed bytes. */
  checksum(): Buffer {
    this.#sumUp();
    return this.#checksum.digest();
  }

  /** Returns the next bytes, which stay valid indefinitely. @throws RdbError if the stream ends first */
  async take(count: number): Promise<Buffer> {
    if (this.#piece.length - this.#at < count) await this.#gather(count);
    const start = this.#at;
    this.#at += count;
    return this.#piece.subarray(start, this.#at);
  }

  /** @throws RdbError at the end of the stream */
  async takeByte(): Promise<number> {
    if (this.#piece.length === this.#at) await this.#gather(1);
    return this.#piece[this.#at++];
  }

  /** Returns the bytes that are available, up to `bytesMax`, or none at the end of the stream. */
  async takeSome(bytesMax: number): Promise<Buffer> {
    if (await this.isAtEnd()) return Buffer.alloc(0);
    return this.take(Math.min(bytesMax, this.#piece.length - this.#at));
  }

  /** Skips bytes without buffering them. @throws RdbError if the stream ends first */
  async skip(count: number): Promise<void> {
    let left = count;
    while (left > this.#piece.length - this.#at) {
      left -= this.#piece.length - this.#at;
      this.#at = this.#piece.length;
      await this.#gather(1);
    }
    this.#at += left;
  }

  async isAtEnd(): Promise<boolean> {
    while (this.#at === this.#piece.length) {
      const next = await this.#pieces.next();
      if (next.done === true) return true;
      this.#begin(asBuffer(next.value));
    }
    return false;
  }

  /** Extends the current chunk until it holds `count` unconsumed bytes. */
  async #gather(count: number): Promise<void> {
    let held = this.#piece.length - this.#at;
    const parts = held === 0 ? [] : [this.#piece.subarray(this.#at)];
    while (held < count) {
      const next = await this.#pieces.next();
      if (next.done === true) {
        throw new RdbError(this.offset + held, "the file is truncated here");
      }
      parts.push(asBuffer(next.value));
      held += next.value.length;
    }
    const [first] = parts;
    this.#begin(first !== undefined && parts.length === 1 ? first : Buffer.concat(parts));
  }

  #begin(piece: Buffer): void {
    this.#sumUp();
    if (this.#kept !== null) {
      this.#kept.push(this.#piece.subarray(this.#keptFrom, this.#at));
      this.#keptFrom = 0;
    }
    this.#bytesBefore += this.#at;
    this.#piece = piece;
    this.#at = 0;
    this.#summed = 0;
  }

  #sumUp(): void {
    this.#checksum.update(this.#piece, this.#summed, this.#at);
    this.#summed = this.#at;
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
