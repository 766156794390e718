/**
 * Finds values that can move to disk. Most keys may be cold or too small, and nothing counts the others, because that
 * would slow every write. The leader therefore scans, and concludes from a whole scan that there are too few.
 */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import { copyKey, type Candidate } from "./candidates.ts";

/** The keys that one round scans, which is well below a millisecond of work. */
const SCANNED_KEYS = 4096;
/** The scan stops in steps of this many keys when it has enough. */
const STEP_KEYS = 256;
export const SPILL_CANDIDATES_MAX = 2048;

export interface SpillDraw {
  /** The memory that has to be freed. */
  readonly neededBytes: number;
  /** The draw is complete with candidates of this size. */
  readonly sampleBytes: number;
  /** This much eligible data ends a shortage of it. */
  readonly enoughBytes: number;
  /** Longer values do not fit the quota. */
  readonly valueBytesMax: number;
  readonly nowMs: number;
}

export class SpillCandidates {
  /** The last complete scan has found less than was needed. */
  areScarce = false;
  #cursor = 0n;
  /** The size of the eligible values that the current scan has passed. */
  #seenBytes = 0;
  /** False for a scan that began before memory was short, or paused since. It proves nothing. */
  #isWholeScan = true;
  #found: Candidate[] = [];
  #foundBytes = 0;

  get isBetweenScans(): boolean {
    return this.#cursor === 0n;
  }

  /** Memory is not short any more, so the keys that the scan has passed may change before it continues. */
  pause(): void {
    this.#isWholeScan = this.#cursor === 0n;
    this.#found = [];
    this.#foundBytes = 0;
  }

  /** Scans a slice of the keys. Returns null until the draw is complete. */
  draw(keyspace: KeyspaceApi, draw: SpillDraw): readonly Candidate[] | null {
    const visit = (ref: EntryRef): void => {
      if (!keyspace.cold.isEligible(ref)) return;
      const bytes = keyspace.valueLength(ref);
      if (bytes > draw.valueBytesMax) return;
      this.#seenBytes += bytes;
      this.#foundBytes += bytes;
      const { key, database } = copyKey(keyspace, ref);
      this.#found.push({ key, database, bytes, rank: keyspace.staleness(ref, draw.nowMs) });
    };
    for (let scanned = 0; scanned < SCANNED_KEYS; scanned += STEP_KEYS) {
      this.#cursor = keyspace.scanAll(this.#cursor, STEP_KEYS, draw.nowMs, visit);
      if (this.#seenBytes >= Math.max(draw.neededBytes, draw.enoughBytes)) this.areScarce = false;
      const isEnd = this.#cursor === 0n;
      if (isEnd) {
        this.areScarce ||= this.#isWholeScan && this.#seenBytes < draw.neededBytes;
        this.#seenBytes = 0;
        this.#isWholeScan = true;
      }
      if (
        isEnd ||
        this.#foundBytes >= draw.sampleBytes ||
        this.#found.length >= SPILL_CANDIDATES_MAX
      ) {
        this.#foundBytes = 0;
        return this.#found.splice(0);
      }
    }
    return null;
  }
}
