/**
 * Which part of the log has been handed to the disk, and which part is known to be on it.
 *
 *   1 ......... durableIndex ......... nextUnwritten - 1 | nextUnwritten ......... lastIndex
 *     on disk                handed out, unconfirmed        not handed out yet
 *
 * A write that was truncated afterwards must not count, even if the same entry is appended again, because the truncation and the second
 * write are still in flight. Comparing terms on completion would miss this, so each in-flight batch records how much of it has survived
 * later truncations.
 */
import type { LogPosition } from "./damage-floor.ts";
import type { RaftLog } from "./log.ts";
import type { Entry, Index, Term } from "./types.ts";

interface Batch {
  readonly index: Index;
  readonly term: Term;
  /** The highest index, in or before this batch, that no later truncation has removed. */
  survivesTo: Index;
}

export class Durability {
  #durableIndex: Index;
  #nextUnwritten: Index;
  /** In-flight batches, oldest first. They become durable in this order. */
  #batches: Batch[] = [];

  /** The restored log is durable, because it was read from disk. */
  constructor(lastIndex: Index) {
    this.#durableIndex = lastIndex;
    this.#nextUnwritten = lastIndex + 1;
  }

  get durableIndex(): Index {
    return this.#durableIndex;
  }

  hasUnwritten(log: RaftLog): boolean {
    return this.#nextUnwritten <= log.lastIndex;
  }

  /** Returns the entries not yet handed to the driver, and records them as an in-flight batch. */
  takeUnwritten(log: RaftLog): readonly Entry[] {
    const entries = log.slice(this.#nextUnwritten, log.lastIndex);
    if (entries.length > 0) {
      this.#nextUnwritten = log.lastIndex + 1;
      this.#batches.push({
        index: log.lastIndex,
        term: log.lastTerm,
        survivesTo: log.lastIndex,
      });
    }
    return entries;
  }

  /** Marks a batch as durable, and returns true if the durable index advanced. Ignores duplicates and batches from before a reset. */
  persisted(position: LogPosition): boolean {
    const done = this.#batches.findIndex(
      (batch) => batch.index === position.index && batch.term === position.term,
    );
    const batch = this.#batches[done];
    if (batch === undefined) {
      return false;
    }
    this.#batches = this.#batches.slice(done + 1);
    if (batch.survivesTo <= this.#durableIndex) {
      return false;
    }
    this.#durableIndex = batch.survivesTo;
    return true;
  }

  /** Called when the in-memory log is truncated from `index` on. The next batch truncates the stored log. */
  cutFrom(index: Index): void {
    this.#durableIndex = Math.min(this.#durableIndex, index - 1);
    this.#nextUnwritten = Math.min(this.#nextUnwritten, index);
    for (const batch of this.#batches) {
      batch.survivesTo = Math.min(batch.survivesTo, index - 1);
    }
  }

  /** Called when a snapshot has replaced the log, both in memory and on disk. */
  reset(index: Index): void {
    this.#durableIndex = index;
    this.#nextUnwritten = index + 1;
    this.#batches = [];
  }
}
