/**
 * Finds values and pages that can move to disk. Most keys may be cold or too small, and nothing counts the others, because that
 * would slow every write. The leader therefore scans, and concludes from a whole scan that there are too few.
 *
 * The scan notes each large collection that it passes. Their leaves are walked alongside the keys, so that a sample compares both.
 */
import {
  COLD_VALUE_BYTES_MIN,
  type EntryRef,
  type KeyspaceApi,
  type PageRun,
  type RunLimits,
} from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { BEFORE_EXPIRY_MS } from "../../../engine/commands/import.ts";
import { BACKLOG_RANK, copyKey, type Candidate, type NamedKey } from "./candidates.ts";

/** The keys that one round scans, and the leaves that it walks in large collections. Each is about a millisecond of work at most. */
const SCANNED_KEYS = 4096;
const WALKED_LEAVES = 4096;
/** The scan stops in steps of this many keys when it has enough. */
const STEP_KEYS = 256;
/** A collection with more leaves counts as large. */
const SMALL_LEAVES_MAX = 32;
/** The scan of the keys pauses while this many large collections are being walked. */
export const WALKS_MAX = 1024;
export const SPILL_CANDIDATES_MAX = 2048;

export interface SpillDraw {
  /** The memory that has to be freed. */
  readonly neededBytes: number;
  /** The draw is complete with candidates of this size. */
  readonly sampleBytes: number;
  /** A candidate from a collection has about this size at most. */
  readonly runBytes: number;
  /** This much eligible data ends a shortage of it. */
  readonly enoughBytes: number;
  /** Longer values and pages do not fit the quota. */
  readonly valueBytesMax: number;
  readonly nowMs: number;
  /** An import runs, whose unfinished values count as expired but must move to disk too. */
  readonly keepsExpired?: boolean;
}

function expiryTimeOf({ nowMs, keepsExpired }: SpillDraw): number {
  return keepsExpired === true ? BEFORE_EXPIRY_MS : nowMs;
}

type Walk = NamedKey & typeof NEW_WALK;

const NEW_WALK = {
  position: 0,
  /** The leaves before `position` may be resident, so the walk starts over at its end. */
  repeats: false,
  /** Promoted leaves are offered only after a pass that has found no others. */
  sparesPromoted: true,
  hasOffered: false,
};

export class SpillCandidates {
  /** The last complete scan has found less than was needed. */
  areScarce = false;
  /** Null when the scan has passed all keys and waits for the walks. */
  #cursor: bigint | null = 0n;
  /** The size of the eligible values that the current scan has passed. */
  #seenBytes = 0;
  /** False for a scan that began before memory was short, or has paused or waited since. It proves nothing. */
  #isWholeScan = true;
  #found: Candidate[] = [];
  #foundBytes = 0;
  /** By database and key, in the order of their next turn. */
  readonly #walks = new Map<string, Walk>();

  get isBetweenScans(): boolean {
    return this.#cursor === 0n;
  }

  /** Memory is not short any more, so the keys that the scan has passed may change before it continues. */
  pause(): void {
    this.#isWholeScan = this.#cursor === 0n;
    this.#found = [];
    this.#foundBytes = 0;
  }

  /** Scans a slice of the keys and leaves. Returns null until the draw is complete. */
  draw(keyspace: KeyspaceApi, draw: SpillDraw): readonly Candidate[] | null {
    const enoughBytes = Math.max(draw.neededBytes, draw.enoughBytes);
    const backlog = this.#walk(keyspace, draw);
    if (backlog === null) this.#scan(keyspace, draw);
    const isEnough = this.#seenBytes >= enoughBytes;
    if (isEnough) this.areScarce = false;
    const isComplete = this.#cursor === null || this.#isSampled(draw);
    if (this.#cursor === null && (isEnough || this.#walks.size === 0)) {
      this.areScarce ||= this.#isWholeScan && this.#seenBytes < draw.neededBytes;
      this.#cursor = 0n;
      this.#seenBytes = 0;
      this.#isWholeScan = true;
    }
    if (backlog !== null) return [backlog];
    if (!isComplete) return null;
    this.#foundBytes = 0;
    return this.#found.splice(0);
  }

  #isSampled({ sampleBytes }: SpillDraw): boolean {
    return this.#foundBytes >= sampleBytes || this.#found.length >= SPILL_CANDIDATES_MAX;
  }

  #scan(keyspace: KeyspaceApi, draw: SpillDraw): void {
    const { cold } = keyspace;
    const limits = limitsOf(draw, SMALL_LEAVES_MAX, false);
    let scanned = 0;
    const visit = (ref: EntryRef): void => {
      if (cold.isEligible(ref)) {
        const bytes = keyspace.valueLength(ref);
        if (bytes > draw.valueBytesMax) return;
        this.#add({ ...copyKey(keyspace, ref), bytes, rank: keyspace.staleness(ref, draw.nowMs) });
      } else if (cold.movesPages && cold.pages.areIn(ref)) {
        const run = cold.pages.findRun(ref, 0, limits);
        scanned += run.leaves;
        if (!run.isLast) this.#beginWalk(copyKey(keyspace, ref));
        else if (run.bytes > 0) this.#add(candidateOf(keyspace, ref, run, draw));
      }
    };
    while (this.#cursor !== null && scanned < SCANNED_KEYS && this.#walks.size < WALKS_MAX) {
      this.#cursor = keyspace.scanAll(this.#cursor, STEP_KEYS, expiryTimeOf(draw), visit) || null;
      scanned += STEP_KEYS;
      if (this.#isSampled(draw)) return;
    }
  }

  #beginWalk({ key, database }: NamedKey): void {
    const name = `${database} ${key.toString("latin1")}`;
    const walk = this.#walks.getOrInsert(name, { key, database, ...NEW_WALK });
    walk.repeats ||= walk.position > 0;
  }

  /** Advances some walks. Returns the backlog of a list or stream instead of adding it to the sample, because it always moves first. */
  #walk(keyspace: KeyspaceApi, draw: SpillDraw): Candidate | null {
    const walks = this.#walks;
    const bytesMax = this.#foundBytes + draw.runBytes;
    let leaves = WALKED_LEAVES;
    for (let turns = walks.size; turns > 0 && leaves > 0 && this.#foundBytes < bytesMax; turns--) {
      const [[name, walk]] = walks;
      const { key, database } = walk;
      const ref = withDatabase(keyspace, database, () =>
        keyspace.find(key, 0, key.length, expiryTimeOf(draw)),
      );
      if (ref === 0) {
        walks.delete(name);
        continue;
      }
      const mayRepeat = walks.size < WALKS_MAX / 2;
      const limits = limitsOf(draw, leaves, walk.sparesPromoted && mayRepeat);
      const run = keyspace.cold.pages.findRun(ref, walk.position, limits);
      this.#seenBytes += run.sparedBytes;
      walk.hasOffered ||= run.bytes > 0;
      if (run.isLast) Object.assign(walk, { sparesPromoted: walk.hasOffered, hasOffered: false });
      leaves -= run.leaves;
      walk.position = run.isLast ? 0 : run.to;
      // Leaves that are not chosen are offered again, unless that would keep the scan of the keys paused.
      walk.repeats ||= run.bytes + run.sparedBytes > 0 && mayRepeat;
      // The keys may change a lot while the scan waits for these leaves to move.
      if (run.bytes > 0 && this.#cursor === null) this.#isWholeScan = false;
      if (run.isBacklog) {
        this.#seenBytes += run.bytes;
        return candidateOf(keyspace, ref, run, draw);
      }
      if (run.bytes > 0) this.#add(candidateOf(keyspace, ref, run, draw));
      walks.delete(name);
      if (!run.isLast || walk.repeats) walks.set(name, walk);
      if (run.isLast) walk.repeats = false;
    }
    return null;
  }

  #add(candidate: Candidate): void {
    this.#seenBytes += candidate.bytes;
    this.#foundBytes += candidate.bytes;
    this.#found.push(candidate);
  }
}

function limitsOf(
  { runBytes, valueBytesMax, nowMs }: SpillDraw,
  leavesMax: number,
  sparesPromoted: boolean,
): RunLimits {
  return {
    bytesMin: COLD_VALUE_BYTES_MIN,
    bytesMax: valueBytesMax,
    runBytes,
    leavesMax,
    sparesPromoted,
    nowMs,
  };
}

function candidateOf(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  part: PageRun,
  { nowMs }: SpillDraw,
): Candidate {
  const rank = part.isBacklog ? BACKLOG_RANK : keyspace.staleness(ref, nowMs);
  const mayBeUnused = !part.hasPromoted && !(part.from === 0 && part.isLast);
  return { ...copyKey(keyspace, ref), part, bytes: part.bytes, rank, mayBeUnused };
}
