/** The members of a large sorted set in the order of their hashes, which all large ones share. Void after the next change. */
import type { ByteRange } from "../../entries/ports.ts";
import type { TreeWalk } from "../../pages/tree-walk.ts";
import { HASH_PREFIX_BYTES } from "../hashed-key.ts";
import { readScore } from "./score-bytes.ts";

/** Either walks by `next`, or is asked by `scoreOfThat`. */
export class ScoresReader implements ByteRange {
  /** Where the member lies on which it stands. */
  buffer: Buffer;
  start = 0;
  end = 0;
  readonly #walk: TreeWalk;

  constructor(walk: TreeWalk) {
    this.#walk = walk;
    this.buffer = walk.buffer;
  }

  get score(): number {
    return readScore(this.buffer, this.#walk.valueStart);
  }

  /** To the next member; false when there is none. */
  next(): boolean {
    const walk = this.#walk;
    if (!walk.next()) return false;
    this.buffer = walk.buffer;
    this.start = walk.keyStart + HASH_PREFIX_BYTES;
    this.end = walk.keyEnd;
    return true;
  }

  /** The score of the member on which another one stands, which only goes forwards; NaN when it is not here. */
  scoreOfThat(other: ScoresReader): number {
    const walk = this.#walk;
    const isThere = walk.nextIs(other.buffer, other.start - HASH_PREFIX_BYTES, other.end);
    return isThere ? readScore(walk.buffer, walk.valueStart) : NaN;
  }
}
