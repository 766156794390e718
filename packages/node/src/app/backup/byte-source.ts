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
    const bytes = await this.peek(length);
    if (bytes.length < length) {
      throw new BackupError(
        "CUT",
        `${this.name} is truncated at byte ${this.#offset + bytes.length}: it was not written or ` +
          "copied completely",
      );
    }
    this.#held = this.#held.subarray(length);
    this.#offset += length;
    return bytes;
  }

  /** Returns the next bytes without consuming them. The result is shorter at the end of the stream. */
  async peek(length: number): Promise<Buffer> {
    const pieces = [this.#held];
    for (let heldBytes = this.#held.length; heldBytes < length;) {
      const next = await this.#pieces.next();
      if (next.done === true) break;
      pieces.push(next.value);
      heldBytes += next.value.length;
    }
    if (pieces.length > 1) this.#held = Buffer.concat(pieces);
    return this.#held.subarray(0, length);
  }

  async hasMore(): Promise<boolean> {
    return (await this.peek(1)).length > 0;
  }

  async close(): Promise<void> {
    await this.#pieces.return?.();
  }
}
