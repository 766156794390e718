/** Bytes that arrive in pieces cut anywhere, taken in order. Holds one piece, or the value that is being taken. */
import { Crc64 } from "@ferrite/node/rdb";
import { RdbError } from "./errors.ts";

export class ByteSource {
  readonly #pieces: AsyncIterator<Uint8Array>;
  #checksum = new Crc64();
  #piece: Buffer = Buffer.alloc(0);
  /** Bytes of the piece that were taken. */
  #at = 0;
  /** Bytes of the piece that are in the checksum. */
  #summed = 0;
  #bytesBefore = 0;
  /** What is kept besides being taken, up to where the piece begins; null when nothing is. */
  #kept: Buffer[] | null = null;
  /** From where of the piece on it is kept. */
  #keptFrom = 0;

  constructor(pieces: AsyncIterable<Uint8Array>) {
    this.#pieces = pieces[Symbol.asyncIterator]();
  }

  /** Bytes that were taken so far. */
  get offset(): number {
    return this.#bytesBefore + this.#at;
  }

  /** From here on all that is taken or passed over is kept, until `keptBytes`. */
  keep(): void {
    this.#kept = [];
    this.#keptFrom = this.#at;
  }

  keptBytes(): Buffer {
    const kept = [...(this.#kept ?? []), this.#piece.subarray(this.#keptFrom, this.#at)];
    this.#kept = null;
    return kept.length === 1 ? kept[0] : Buffer.concat(kept);
  }

  /** What comes next is the beginning, for offset and checksum. */
  beginAnew(): void {
    this.#sumUp();
    this.#checksum = new Crc64();
    this.#bytesBefore = -this.#at;
  }

  /** Of all bytes that were taken. */
  checksum(): Buffer {
    this.#sumUp();
    return this.#checksum.digest();
  }

  /** The next bytes, good for as long as they are kept. @throws RdbError when there are not so many */
  async take(count: number): Promise<Buffer> {
    if (this.#piece.length - this.#at < count) await this.#gather(count);
    const start = this.#at;
    this.#at += count;
    return this.#piece.subarray(start, this.#at);
  }

  /** @throws RdbError at the end */
  async takeByte(): Promise<number> {
    if (this.#piece.length === this.#at) await this.#gather(1);
    return this.#piece[this.#at++];
  }

  /** Some bytes, as they have arrived; none at the end. */
  async takeSome(bytesMax: number): Promise<Buffer> {
    if (await this.isAtEnd()) return Buffer.alloc(0);
    return this.take(Math.min(bytesMax, this.#piece.length - this.#at));
  }

  /** Passes over bytes without holding them. @throws RdbError when there are not so many */
  async skip(count: number): Promise<void> {
    let left = count;
    while (left > this.#piece.length - this.#at) {
      left -= this.#piece.length - this.#at;
      this.#at = this.#piece.length;
      await this.#gather(1);
    }
    this.#at += left;
  }

  /** Whether there is nothing more. */
  async isAtEnd(): Promise<boolean> {
    while (this.#at === this.#piece.length) {
      const next = await this.#pieces.next();
      if (next.done === true) return true;
      this.#begin(asBuffer(next.value));
    }
    return false;
  }

  /** Makes the piece hold `count` bytes that were not taken. */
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
