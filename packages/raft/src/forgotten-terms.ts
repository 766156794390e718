/**
 * The terms of entries that were compacted from memory. Index and term identify an entry (the paper's Log Matching Property). The
 * leader uses them to find where a follower's log matches, and to distinguish its entries on disk from overwritten ones.
 */
import type { LogPosition } from "./damage-floor.ts";
import type { RaftLog } from "./log.ts";
import type { Index, Term } from "./types.ts";

/** A follower that is more terms behind than this gets a snapshot. */
export const forgottenTermsMax = 1024;

export class ForgottenTerms {
  /** The oldest known position, followed by the last position of each term. */
  readonly #ends: LogPosition[];

  constructor({ index, term }: LogPosition) {
    this.#ends = [{ index, term }];
  }

  get oldestIndex(): Index {
    return this.#ends[0]!.index;
  }

  /** Records the terms up to `index`. Must be called before `log` is compacted to that index. */
  keep(log: RaftLog, index: Index): void {
    const ends = this.#ends;
    for (let last = ends.at(-1)!; last.index < index; last = ends.at(-1)!) {
      const term = log.termAt(last.index + 1)!;
      if (term === last.term && ends.length > 1) {
        ends.pop();
      }
      ends.push({ index: log.lastIndexOfTermAtMost(index, term)!, term });
    }
    ends.splice(0, ends.length - 1 - forgottenTermsMax);
  }

  termAt(index: Index): Term | null {
    if (index < this.oldestIndex) {
      return null;
    }
    return this.#ends.find((end) => end.index >= index)?.term ?? null;
  }

  /** See `RaftLog.lastIndexOfTermAtMost`. */
  lastIndexOfTermAtMost(index: Index, term: Term): Index | null {
    const end = this.#ends.findLast((each) => each.term <= term);
    return end === undefined || index < this.oldestIndex ? null : Math.min(index, end.index);
  }
}
