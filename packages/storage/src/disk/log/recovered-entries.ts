/**
 * Collects the entries after the snapshot during recovery. They can be as large as the state, so the oldest committed ones are left on
 * disk and only their terms are kept.
 */
import type { Entry, Index, LogPosition } from "@ferrite/raft";
import type { RecoveredLog } from "../ports.ts";

/** Entries are dropped from memory in batches, once their size reaches this multiple of `wantedBytes`. */
const slack = 1.125;

export class RecoveredEntries {
  readonly #wantedBytes: number;
  readonly #afterIndex: Index;
  readonly #held: Entry[] = [];
  #heldBytes = 0;
  readonly #ends: LogPosition[] = [];
  #leftBytes = 0;

  constructor(afterIndex: Index, wantedBytes: number) {
    this.#afterIndex = afterIndex;
    this.#wantedBytes = wantedBytes;
  }

  get found(): Pick<RecoveredLog, "entries" | "left"> {
    const entries = this.#held;
    const left = { ends: this.#ends, sizeBytes: this.#leftBytes };
    return this.#ends.length === 0 ? { entries } : { entries, left };
  }

  add(entry: Entry): void {
    this.#held.push(entry);
    this.#heldBytes += entry.data.length;
  }

  cutFrom(index: Index): void {
    while ((this.#held.at(-1)?.index ?? -1) >= index) {
      this.#heldBytes -= this.#held.pop()!.data.length;
    }
    const ends = this.#ends;
    while ((ends.at(-1)?.index ?? -1) >= index) {
      const { term } = ends.pop()!;
      if ((ends.at(-1)?.index ?? this.#afterIndex) < index - 1) {
        ends.push({ index: index - 1, term });
      }
    }
  }

  /** Drops the oldest entries beyond the memory target, but only committed ones. */
  leaveUpTo(commitIndex: Index): void {
    if (this.#heldBytes < this.#wantedBytes * slack) {
      return;
    }
    let count = 0;
    for (const { index, term, data } of this.#held) {
      if (index > commitIndex || this.#heldBytes - data.length < this.#wantedBytes) {
        break;
      }
      if (this.#ends.at(-1)?.term === term) {
        this.#ends.pop();
      }
      this.#ends.push({ index, term });
      this.#heldBytes -= data.length;
      this.#leftBytes += data.length;
      count += 1;
    }
    this.#held.splice(0, count);
  }
}
