/** The most recent bytes of the replication stream, which all replicas of this node share. */

export const BACKLOG_BLOCK_BYTES: number = 256 * 1024;

export class FeedBacklog {
  /** Null while it is empty. */
  id: string | null = null;
  /** It holds the stream's bytes `[start, end)`. */
  start = 0;
  end = 0;
  /** All but the last are full. Bytes never change once they are written, so views of them can be sent. */
  #blocks: Buffer[] = [];

  /** `offset` is the end of the previous call's bytes, unless `clear` was called since. */
  append(id: string, offset: number, bytes: Buffer): void {
    if (this.id === null) [this.id, this.start, this.end] = [id, offset, offset];
    for (let at = 0; at < bytes.length;) {
      const used = (this.end - this.start) % BACKLOG_BLOCK_BYTES;
      if (used === 0) this.#blocks.push(Buffer.allocUnsafeSlow(BACKLOG_BLOCK_BYTES));
      const copied = bytes.copy(this.#blocks.at(-1)!, used, at);
      at += copied;
      this.end += copied;
    }
  }

  has(id: string, offset: number): boolean {
    return id === this.id && offset >= this.start && offset <= this.end;
  }

  /** Returns some of the bytes from `offset`, which is below `end`. */
  read(offset: number): Buffer {
    const at = (offset - this.start) % BACKLOG_BLOCK_BYTES;
    const block = this.#blocks[Math.floor((offset - this.start) / BACKLOG_BLOCK_BYTES)];
    return block.subarray(at, at + this.end - offset);
  }

  /** Frees the blocks that end before `offset`. */
  trim(offset: number): void {
    for (; this.start + BACKLOG_BLOCK_BYTES <= offset; this.start += BACKLOG_BLOCK_BYTES)
      this.#blocks.shift();
  }

  clear(): void {
    this.id = null;
    this.start = this.end = 0;
    this.#blocks = [];
  }
}
