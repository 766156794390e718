/** Connects a node's cold tier to its replica: loads for clients, compaction, and the snapshots that free segments. */
import type { RaftCoreApi } from "@ferrite/raft";
import type { ColdPlace, EntryRef } from "@ferrite/storage";
import type { TieringFacts } from "./tiering-facts.ts";
import { NeededValues } from "../../../engine/state-machine/needed-values.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import type { ColdKeys, ColdLoad } from "../../../engine/commands/views/cold-keys.ts";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import type { ColdReads } from "../write-path.ts";
import type { ColdTier } from "./cold-tier.ts";
import type { ColdWait } from "./cold-wait.ts";
import { Compactor, type CompactorPorts } from "./compactor.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { MemoryLimits } from "../eviction/memory-limits.ts";
import { segmentBytes } from "../eviction/memory-shares.ts";
import { EntryGate } from "./entry-gate.ts";
import { findLostParts } from "./lost-parts.ts";
import { UpcomingEntries } from "./upcoming-entries.ts";
import type { PlacesLoad } from "./value-loader.ts";
import type { ReplicaContext } from "../context/context.ts";

/** The values of a request that has not resumed for this long are unpinned. Its client may be gone. */
export const PINNED_MS_MAX = 1000;
/** A leader hands over when its apply has waited for the disk or a repair for this long. */
export const LEADER_WAIT_MS_MAX = 2000;
/** The largest collection whose cold pages an index or a move of slots loads together. */
export const LOADED_COLLECTION_BYTES_MAX: number = 8 * 1024 * 1024;
/** A snapshot is taken when it would free this share of the cold bytes, plus half of what it has to write. */
const SUPERSEDED_PART_MAX = 1 / 8;
const SUPERSEDED_BYTES_MIN = 64 * 1024;

interface TieringPorts extends CompactorPorts {
  readonly core: Pick<RaftCoreApi, "role" | "term" | "transferLeadership">;
  /** An index that covers every committed entry, or Infinity without a lease. */
  leasedReadIndex(): number;
  readonly commands: WriteLookup;
  readonly proposals: { readonly begunBatches: number; readonly endedBatches: number };
}

interface TieringContext
  extends ReplicaContext, Pick<TieringPorts, "proposals" | "leasedReadIndex"> {
  readonly eviction: { readonly limits: MemoryLimits };
  spaceChanged(): void;
}

/** Makes a replica the owner of the tier. */
export function tieringOf(tier: ColdTier, replica: TieringContext): Tiering {
  const machine = (): StateMachine => replica.machine;
  const plan = (): void => replica.plan();
  tier.owner = {
    machine,
    maxMemoryBytes: () => replica.eviction.limits.own,
    leader: () => replica.leader(),
    wake: plan,
    spaceChanged: () => replica.spaceChanged(),
  };
  return new Tiering(tier, {
    core: replica.core,
    commands: replica.ports.commands,
    proposals: replica.proposals,
    machine,
    monotonicMs: () => replica.monotonicMs(),
    plan,
    leasedReadIndex: () => replica.leasedReadIndex(),
    segmentBytes: () => segmentBytes(replica.eviction.limits.lowest(replica.monotonicMs())),
    append: (batch) => replica.append(batch),
  });
}

export class Tiering implements ColdReads, ColdKeys {
  readonly tier: ColdTier;
  readonly gate: EntryGate;
  readonly compactor: Compactor;
  readonly upcoming: UpcomingEntries;
  readonly #ports: TieringPorts;
  /** The finished loads whose requests have not resumed, and when each is given up. */
  readonly #unclaimed = new Map<ColdLoad, number>();
  /**
   * The loads of dispatched requests. Once they are known, `batches` is the count of batches that must reach apply first, and `index` is
   * the entry that must then be finished, because apply may be interrupted within it.
   */
  #dispatched: { readonly load: ColdLoad; batches: number | null; index: number | null }[] = [];

  constructor(tier: ColdTier, ports: TieringPorts) {
    this.tier = tier;
    this.#ports = ports;
    this.gate = new EntryGate(tier, ports.commands);
    this.upcoming = new UpcomingEntries(tier, ports.commands);
    this.compactor = new Compactor(tier, ports);
  }

  get isInUse(): boolean {
    return this.#ports.machine().keyspace.cold.segments.sealed.size > 0;
  }

  /** Whether enough files are kept only for the newest snapshot to justify another one. */
  get wantsSnapshot(): boolean {
    const { supersededBytes } = this.tier.files;
    if (supersededBytes < SUPERSEDED_BYTES_MIN) return false;
    const { cold, dataBytes } = this.#ports.machine().keyspace;
    return supersededBytes > cold.segments.liveBytes * SUPERSEDED_PART_MAX + dataBytes / 2;
  }

  needed(): NeededValues {
    return new NeededValues(this.#ports.machine(), this.#ports.commands);
  }

  lacks(place: ColdPlace): boolean {
    return this.tier.loader.find(place) === undefined;
  }

  newWait(): ColdWait {
    return this.tier.waits.create((places, done, earlier) => this.#load(places, done, earlier));
  }

  get attempt(): ColdWait | null {
    return this.tier.waits.current;
  }

  blocking(run: () => void): void {
    this.tier.waits.suspend(run);
  }

  isUnchangedSinceApply(key: string, mayBeAwaited: boolean): boolean {
    const machine = this.#ports.machine();
    if (mayBeAwaited && machine.waiting.clients.count > 0) return false;
    return this.upcoming.spare(key, this.#ports.leasedReadIndex(), this.#ports.core.term());
  }

  findLost(ref: EntryRef, isWanted: () => boolean): Promise<readonly ColdPlace[] | string> {
    return findLostParts(this.tier, ref, isWanted);
  }

  #load(places: readonly ColdPlace[], done: () => void, earlier: ColdLoad | null): PlacesLoad {
    const unclaimed = (): void =>
      void this.#unclaimed.set(load, this.#ports.monotonicMs() + PINNED_MS_MAX);
    if (earlier !== null) this.#unclaimed.delete(earlier);
    const load = this.tier.loader.load(places, true, () => (unclaimed(), done()), { earlier });
    if (load.isDone) unclaimed();
    return load;
  }

  lackingBytes(key: string): number {
    const places = this.isInUse ? this.#placesOf(key) : [];
    return places.reduce((sum, place) => sum + (this.lacks(place) ? place.lengthBytes : 0), 0);
  }

  loadKeys(keys: Iterable<string>, isForClient: boolean, done: () => void): ColdLoad | null {
    if (!this.isInUse) return null;
    const places = [...keys].flatMap((key) => this.#placesOf(key));
    if (!places.some((place) => this.lacks(place))) return null;
    return isForClient
      ? this.#load(places, done, null)
      : this.tier.loader.load(places, false, done);
  }

  /** A larger collection has none, because it would take too much memory. Its reader must take it in parts. */
  #placesOf(key: string): readonly ColdPlace[] {
    const { keyspace } = this.#ports.machine();
    const ref = withDatabase(keyspace, 0, () =>
      keyspace.find(Buffer.from(key, "latin1"), 0, key.length, 0),
    );
    const places: ColdPlace[] = [];
    if (ref === 0) return places;
    if (keyspace.cold.isCold(ref) || keyspace.entryBytes(ref) <= LOADED_COLLECTION_BYTES_MAX)
      keyspace.cold.forEachPlace(ref, (place) => places.push(place));
    return places;
  }

  releaseAfterWrites(wait: ColdWait): void {
    const load = wait.finish();
    if (load === null) return;
    this.#unclaimed.delete(load);
    this.#dispatched.push({ load, batches: null, index: null });
    this.#ports.plan();
  }

  /** Called in every round. */
  work(): void {
    this.tier.repairs.work();
    this.upcoming.trim();
    if (this.#dispatched.length === 0) return;
    const { begunBatches, endedBatches } = this.#ports.proposals;
    const { appliedIndex, isWithinEntry } = this.#ports.machine();
    const dispatched = this.#dispatched;
    this.#dispatched = [];
    for (const one of dispatched) {
      if ((one.batches ??= begunBatches) <= endedBatches) {
        one.index ??= appliedIndex + Number(isWithinEntry);
      }
      if (one.index !== null && one.index <= appliedIndex) one.load.release();
      else this.#dispatched.push(one);
    }
  }

  tick(nowMs: number): void {
    this.tier.tick();
    for (const [load, untilMs] of this.#unclaimed) {
      if (nowMs < untilMs) break;
      this.#unclaimed.delete(load);
      load.release();
    }
    const { core } = this.#ports;
    if (nowMs - this.gate.waitingSinceMs > LEADER_WAIT_MS_MAX && core.role() === "leader") {
      this.gate.waitingSinceMs = nowMs;
      core.transferLeadership();
    }
  }

  facts(): TieringFacts {
    const { keyspace, settings } = this.#ports.machine();
    const { segments } = keyspace.cold;
    const { store, files, loader, blockingReads, missingSegments, fetchedSegments } = this.tier;
    const lost = this.tier.repairs.lost();
    const stored = store.list();
    const unusedBytes = stored.reduce(
      (sum, { id, sizeBytes }) => sum + sizeBytes - (segments.sealed.get(id)?.liveBytes ?? 0),
      0,
    );
    return {
      maxDiskBytes: settings.current.maxDiskBytes,
      hotBytes: keyspace.dataBytes,
      coldBytes: segments.liveBytes,
      coldKeys: segments.count,
      diskBytes: store.sizeBytes,
      segments: stored.length,
      reclaimableBytes: unusedBytes,
      cacheBytes: loader.cacheBytes + files.unwrittenBytes + segments.openBytes,
      cacheHits: loader.hits,
      cacheMisses: loader.diskReads + blockingReads,
      blockingReads,
      writtenBytes: files.writtenBytes,
      missingSegments,
      lostValues: lost.count,
      lostKeys: lost.keys,
      fetchedSegments,
      isExhausted: segments.isExhausted,
    };
  }
}
