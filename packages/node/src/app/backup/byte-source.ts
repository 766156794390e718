/** Reads exact byte counts from a stream of buffers. */
import { BackupError } from "../export/errors.ts";

export class ByteSource {
  /** The file name, for error messages. */
  readonly name: string;
  readonly #pieces: AsyncIterator<Buffer>;
  #held: Buffer = Buffer.alloc(0);
  #offset = 0;

  constructor(name: string, pieces: AsyncIterable<Buffer>) {
    this.name = name;
    this.#pieces = pieces[Symbol.asyncIterator]();
  }

  /** The position of the next unread byte. */
  get offset(): number {
    return this.#offset;
  }

  /** @throws BackupError CUT if the stream ends first */
  async read(length: number): Promise<Buffer> {
    const pieces = [this.#held];
    let heldBytes = this.#held.length;
    while (heldBytes < length) {
      const next = await this.#pieces.next();
      if (next.done === true) {
        throw new BackupError(
          "CUT",
          `${this.name} is truncated at byte ${this.#offset + heldBytes}: it was not written or ` +
            "copied completely",
        );
      }
      pieces.push(next.value);
      heldBytes += next.value.length;
    }
    const all = pieces.length === 1 ? this.#held : Buffer.concat(pieces);
    this.#held = all.subarray(length);
    this.#offset += length;
    return all.subarray(0, length);
  }

  async hasMore(): Promise<boolean> {
    while (this.#held.length === 0) {
      const next = await this.#pieces.next();
      if (next.done === true) return false;
      this.#held = next.value;
    }
    return true;
  }

  async close(): Promise<void> {
    await this.#pieces.return?.();
  }
}
