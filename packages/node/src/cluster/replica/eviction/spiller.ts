/** The leader's decisions on moving values to disk: whether that is possible, which values are candidates, and how many move. */
import type { ColdPlace } from "@ferrite/storage";
import type { Index } from "@ferrite/raft";
import { hasEvictable } from "../../../engine/commands/memory-refusals.ts";
import type { SpillParameters } from "../../../engine/state-machine/spills.ts";
import type { Candidate } from "./candidates.ts";
import type { MemoryLimits } from "./memory-limits.ts";
import { segmentBytes } from "./memory-shares.ts";
import { SPILL_CANDIDATES_MAX, SpillCandidates } from "./spill-candidates.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";

const MIB = 1024 * 1024;
/** One entry moves at least this share of the limit, up to `MOVED_BYTES_MIN_MAX`, so that not every write causes an entry. */
const MOVED_PART_MIN = 1 / 128;
const MOVED_BYTES_MIN_MAX = MIB;
/** One entry moves no further value once it has this size, which is a few milliseconds of work. */
const MOVED_BYTES_MAX = 4 * MIB;
/** The quota counts as reached when less than this share of it is free. */
const QUOTA_FREE_PART_MIN = 1 / 256;
/** While candidates are scarce, one slice of the keys is scanned per interval, and only if the data changes. */
const SCARCE_SCAN_INTERVAL_MS = 10;
/** Below this share of the limit, an earlier scarcity says nothing about the data that will fill the rest. */
const SCARCITY_ENDS_PART = 3 / 4;

export interface EvictionContext extends ReplicaContext {
  /** Absent on a node that has no cold tier. */
  readonly tiering:
    | {
        readonly compactor: { allowsSpill(): boolean; spilled(bytes: number): void };
        readonly tier: {
          readonly loader: {
            load(places: readonly ColdPlace[], isForClient: boolean, done: () => void): ColdLoad;
          };
        };
      }
    | undefined;
}

export class Spiller extends ReplicaPart<EvictionContext> {
  readonly #limits: MemoryLimits;
  #candidates = new SpillCandidates();
  /** The unapplied entries, and the size of the values that each moves. */
  #appended: { readonly index: Index; readonly bytes: number }[] = [];
  /** The applied index at which the last scan began, and the time of its next slice. Both matter only during scarcity. */
  #scannedIndex = 0;
  #scanAtMs = 0;
  /** See `toleratedExcess`. It was computed for the lowest `maxmemory` in `#excessOfBytes`. */
  #excessBytes = 0;
  #excessOfBytes = Infinity;

  constructor(replica: EvictionContext, limits: MemoryLimits) {
    super(replica);
    this.#limits = limits;
  }

  get isOn(): boolean {
    const { maxDiskBytes } = this.replica.machine.settings.current;
    return maxDiskBytes > 0 && this.replica.tiering !== undefined;
  }

  /** Whether moving values is expected to free enough memory. If not, the eviction policy applies. */
  get canSpill(): boolean {
    return !this.#candidates.areScarce && this.#isBelowQuota();
  }

  /** Whether a scan continues at the next tick. */
  get isScanning(): boolean {
    if (!this.#candidates.areScarce || !this.isOn || !this.#isBelowQuota()) return false;
    return (
      !this.#candidates.isBetweenScans || this.#scannedIndex < this.replica.machine.appliedIndex
    );
  }

  leaderChanged(): void {
    this.#appended = [];
    this.#candidates = new SpillCandidates();
    this.#excessOfBytes = Infinity;
  }

  /**
   * How far the data may exceed `limit` before writes wait. After tiering was turned on or `maxmemory` was lowered, the
   * excess may take minutes to move. Writes may use half of the memory that is freed meanwhile.
   */
  toleratedExcess(limit: number): number {
    const lowest = this.isOn ? this.#lowestLimit() : Infinity;
    const excessBytes = Math.max(this.replica.machine.keyspace.dataBytes - limit, 0);
    if (lowest < this.#excessOfBytes) this.#excessBytes = excessBytes;
    else if (excessBytes === 0 || !this.canSpill) this.#excessBytes = 0;
    this.#excessOfBytes = lowest;
    return lowest === Infinity ? 0 : this.#excessBytes;
  }

  /** Scans a slice of the keys. Returns candidates once there are enough, and only if `neededBytes` must be freed. */
  draw(neededBytes: number, limit: number, samples: number): readonly Candidate[] {
    const replica = this.replica;
    const candidates = this.#candidates;
    const { keyspace, appliedIndex } = replica.machine;
    if (keyspace.dataBytes < limit * SCARCITY_ENDS_PART) candidates.areScarce = false;
    if (candidates.areScarce) {
      if (!this.isScanning || replica.monotonicMs() < this.#scanAtMs) return [];
      this.#scanAtMs = replica.monotonicMs() + SCARCE_SCAN_INTERVAL_MS;
    } else if (neededBytes <= 0 || !this.#isBelowQuota()) {
      candidates.pause();
      return [];
    } else if (!replica.tiering!.compactor.allowsSpill()) return [];
    if (candidates.isBetweenScans) this.#scannedIndex = appliedIndex;
    const { bytes } = this.victimLimit(neededBytes);
    const found = candidates.draw(keyspace, {
      neededBytes,
      sampleBytes: bytes * samples,
      runBytes: bytes,
      enoughBytes: limit * MOVED_PART_MIN,
      valueBytesMax: this.#freeQuotaBytes(),
      nowMs: replica.clock.nowMs(),
      keepsExpired: replica.machine.imports.isRunning(replica.machine.timeMs),
    });
    if (!candidates.areScarce) replica.plan();
    return neededBytes > 0 ? (found ?? []) : [];
  }

  /** How much one entry moves. At most half of the candidates do, so that recently used values stay even under load. */
  victimLimit(neededBytes: number): { readonly bytes: number; readonly countMax: number } {
    const leastBytes = Math.min(this.#lowestLimit() * MOVED_PART_MIN, MOVED_BYTES_MIN_MAX);
    const bytes = Math.min(
      Math.max(neededBytes, leastBytes),
      MOVED_BYTES_MAX,
      this.#freeQuotaBytes(),
    );
    return { bytes, countMax: SPILL_CANDIDATES_MAX / 2 };
  }

  /** Whether the other nodes must learn that they are to reply OOM from now on, or no longer. */
  mustPublish(neededBytes: number): boolean {
    const { isExhausted } = this.replica.machine.keyspace.cold.segments;
    if (isExhausted === this.#isExhausted() || this.#pending().length > 0) return false;
    return isExhausted || neededBytes > 0;
  }

  parameters(): SpillParameters {
    const isExhausted = this.#isExhausted();
    return { segmentBytes: segmentBytes(this.#lowestLimit()), compacts: false, isExhausted };
  }

  appended(index: Index, bytes: number): void {
    this.#appended.push({ index, bytes });
    this.#excessBytes = Math.max(this.#excessBytes - bytes / 2, 0);
    this.replica.tiering!.compactor.spilled(bytes);
  }

  /** While eviction makes room, no node replies OOM anyway, and the flag would change with every entry. */
  #isExhausted(): boolean {
    const { keyspace, settings } = this.replica.machine;
    return !this.canSpill && !hasEvictable(settings.current.maxMemoryPolicy, keyspace);
  }

  #lowestLimit(): number {
    return this.#limits.lowest(this.replica.monotonicMs());
  }

  #pending(): readonly { readonly bytes: number }[] {
    const { appliedIndex } = this.replica.machine;
    while (this.#appended.length > 0 && this.#appended[0].index <= appliedIndex)
      this.#appended.shift();
    return this.#appended;
  }

  #freeQuotaBytes(): number {
    const { keyspace, settings } = this.replica.machine;
    const comingBytes = this.#pending().reduce((sum, { bytes }) => sum + bytes, 0);
    return settings.current.maxDiskBytes - keyspace.cold.segments.liveBytes - comingBytes;
  }

  #isBelowQuota(): boolean {
    const { maxDiskBytes } = this.replica.machine.settings.current;
    return this.#freeQuotaBytes() > maxDiskBytes * QUOTA_FREE_PART_MIN;
  }
}
