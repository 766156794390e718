/**
 * The terms of entries that the log in memory has forgotten. Index and term name one entry (paper, log matching): by them a leader finds
 * where a follower agrees, and knows its own entries on a disk that also holds replaced ones.
 */
import type { LogPosition } from "./damage-floor.ts";
import type { RaftLog } from "./log.ts";
import type { Index, Term } from "./types.ts";

/** Who has missed more leaders gets a snapshot. */
export const forgottenTermsMax = 1024;

export class ForgottenTerms {
  /** The oldest position that is known, then the last one of each term. */
  readonly #ends: LogPosition[];

  constructor({ index, term }: LogPosition) {
    this.#ends = [{ index, term }];
  }

  get oldestIndex(): Index {
    return this.#ends[0]!.index;
  }

  /** Before `log` forgets its entries up to `index`. */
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

  /** See RaftLog. */
  lastIndexOfTermAtMost(index: Index, term: Term): Index | null {
    const end = this.#ends.findLast((each) => each.term <= term);
    return end === undefined || index < this.oldestIndex ? null : Math.min(index, end.index);
  }
}
