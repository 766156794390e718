/** Iterates over a large sorted set in hash order, which all large sets share. It is valid until the next change. */
import type { ByteRange } from "../../entries/ports.ts";
import type { TreeWalk } from "../../pages/tree-walk.ts";
import { HASH_PREFIX_BYTES, hashAt } from "../hashed-key.ts";
import { readScore } from "../score-bytes.ts";

/** Use either `next` or `scoreOfThat` on one reader, not both. */
export class ScoresReader implements ByteRange {
  /** The location of the current member. */
  buffer: Buffer;
  start = 0;
  end = 0;
  readonly #walk: TreeWalk;

  constructor(walk: TreeWalk) {
    this.#walk = walk;
    this.buffer = walk.buffer;
  }

  /** See `Member`. */
  get storedHash(): number {
    return hashAt(this.buffer, this.#walk.keyStart);
  }

  get score(): number {
    return readScore(this.buffer, this.#walk.valueStart);
  }

  /** Advances to the next member. Returns false at the end. */
  next(): boolean {
    const walk = this.#walk;
    if (!walk.next()) return false;
    this.buffer = walk.buffer;
    this.start = walk.keyStart + HASH_PREFIX_BYTES;
    this.end = walk.keyEnd;
    return true;
  }

  /** Returns this set's score for the current member of `other`, or NaN. `other` must only move forwards. */
  scoreOfThat(other: ScoresReader): number {
    const walk = this.#walk;
    const isThere = walk.nextIs(other.buffer, other.start - HASH_PREFIX_BYTES, other.end);
    return isThere ? readScore(walk.buffer, walk.valueStart) : NaN;
  }
}
