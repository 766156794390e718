/**
 * A member as it stands in the order of a sorted set: its score (`score-bytes.ts`) and its bytes. So the order of these bytes
 * is that of the set: by score, and by member where scores are the same.
 */
import { copyBytes } from "../../entries/copy-bytes.ts";
import type { ByteRange } from "../../entries/ports.ts";
import { SCORE_BYTES, writeScore } from "./score-bytes.ts";

const ROOM_BYTES = 256;
const KEPT_BYTES_MAX = 65_536;

/** Made anew by each `set`; one is enough for a room. */
export class ScoredMember implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;
  /** The bytes of the score alone. */
  readonly score: ByteRange = { buffer: Buffer.alloc(SCORE_BYTES), start: 0, end: SCORE_BYTES };

  /** Takes a copy of the member. */
  set(score: number, bytes: Uint8Array, start: number, end: number): this {
    this.#makeRoom(SCORE_BYTES + end - start);
    writeScore(this.score.buffer, 0, score);
    copyBytes(this.score.buffer, 0, SCORE_BYTES, this.buffer, 0);
    copyBytes(bytes, start, end, this.buffer, SCORE_BYTES);
    return this;
  }

  /** What comes before every member with this score, or behind all of them and before those with the next one. */
  setBound(score: number, isBehind: boolean): this {
    this.end = SCORE_BYTES;
    writeScore(this.buffer, 0, score);
    if (isBehind) {
      let at = SCORE_BYTES - 1;
      while (this.buffer[at] === 0xff) {
        this.buffer[at] = 0;
        at -= 1;
      }
      this.buffer[at] += 1;
    }
    return this;
  }

  /** What comes directly behind the member that was set. */
  moveBehind(): this {
    const { buffer, end } = this;
    this.#makeRoom(end + 1);
    if (buffer !== this.buffer) copyBytes(buffer, 0, end, this.buffer, 0);
    this.buffer[end] = 0;
    return this;
  }

  #makeRoom(bytes: number): void {
    this.end = bytes;
    if (bytes > this.buffer.length || this.buffer.length > bytes + KEPT_BYTES_MAX) {
      this.buffer = Buffer.allocUnsafeSlow(Math.max(bytes, ROOM_BYTES));
    }
  }
}
