/**
 * Frees memory when it runs short: it moves values to disk while that is possible (spiller.ts), and otherwise evicts keys. The leader
 * chooses the victims and names them in a log entry, so that all nodes treat the same keys.
 *
 *   memory is short ─▶ sample keys ─▶ ask the peers about their usage ─▶ append an entry with the victims ─▶ apply
 *
 * This takes time, so eviction starts below the limit. Writes that outpace it wait (`holds`).
 */
import type { Index, NodeId } from "@ferrite/raft";
import type { EvictionPolicy } from "../../../engine/commands/setting-declarations.ts";
import { hasEvictable } from "../../../engine/commands/memory-refusals.ts";
import type { Quota } from "../../../engine/commands/memory-quotas.ts";
import type { EvictionWord } from "../transport.ts";
import { Candidates, chooseVictims, goesByUse, keyBatches, type Candidate } from "./candidates.ts";
import { IndexRatio, MemoryLimits } from "./memory-limits.ts";
import { residentBytesMax } from "./memory-shares.ts";
import { Promoter, type PromotionBudget } from "./promoter.ts";
import { QuotaCandidates } from "./quota-candidates.ts";
import { Spiller, type EvictionContext } from "./spiller.ts";
import { answerQuestion, isAskedAbout, takeAnswer, writeQuestion } from "./usage-query.ts";
import { ReplicaPart } from "../context/context.ts";

/** This share of the limit is kept free, up to `FREE_BYTES_MAX`. */
const FREE_PART = 1 / 32;
const FREE_BYTES_MAX = 16 * 1024 * 1024;
/** At most this share of the limit is freed for one batch of writes. */
const BATCH_PART_MAX = 1 / 2;
/** A long popular value may exceed the limit by this share until others have moved. That stays below `maxmemory`. */
const PROMOTED_VALUE_PART_MAX = 1 / 16;
/** The limits on keys named in one entry and sampled for it, which amount to about a millisecond of work. */
const VICTIMS_MAX = 256;
const DRAWN_MAX = 1280;
/** The limit on eviction entries in flight. */
const ENTRIES_MAX = 8;
/** How long the leader waits for usage replies. */
const ANSWER_WITHIN_MS = 20;

/** What candidates are chosen for: a move to disk, or eviction because of `maxmemory` or of a memory quota. */
type Purpose = "spill" | "maxmemory" | Quota;

interface Asked {
  readonly requestId: number;
  readonly candidates: readonly Candidate[];
  readonly purpose: Purpose;
  /** The candidates that were included in the usage query. */
  readonly inQuestion: readonly Candidate[];
  readonly awaited: Set<NodeId>;
  readonly deadlineMs: number;
}

export class Evictor extends ReplicaPart<EvictionContext> {
  readonly limits: MemoryLimits;
  /** maxmemory-samples */
  samples: number;
  /** The memory of this node's search indexes, which counts towards the limit. */
  indexBytes: () => number = () => 0;
  readonly #indexRatio: IndexRatio = new IndexRatio();
  readonly #candidates: Candidates = new Candidates();
  readonly #quotaCandidates: QuotaCandidates = new QuotaCandidates();
  /** Lets the quotas take turns. */
  #nextQuota = 0;
  #favoursQuotas = true;
  readonly #spiller: Spiller;
  readonly #promoter: Promoter;
  /** The unapplied eviction entries, and the memory that each will free. */
  #appended: { readonly index: Index; readonly bytes: number; readonly purpose: Purpose }[] = [];
  #asked: Asked | null = null;
  /** The size of the batch that waits for free memory. */
  #heldBytes = 0;
  /** Some peer did not reply to the last usage query in time. */
  #wasLate = false;
  #nextRequest: number;

  constructor(replica: EvictionContext) {
    super(replica);
    this.limits = new MemoryLimits(
      replica.limits.maxMemoryBytes,
      () => replica.machine.settings.current.maxMemoryBytes,
    );
    this.#spiller = new Spiller(replica, this.limits);
    this.#promoter = new Promoter(replica);
    this.samples = replica.limits.maxMemorySamples;
    this.#nextRequest = replica.firstRequestId;
  }

  get isIdle(): boolean {
    if (this.#asked !== null || this.#spiller.isScanning || !this.#promoter.isIdle) return false;
    const { keyspace, settings } = this.replica.machine;
    if (settings.quotas.evicting.some((quota) => this.#neededBytesOf(quota) > 0)) return false;
    return !(keyspace.hasWaste || this.#canFree()) || this.#neededBytes() <= 0;
  }

  /** Forgets the appended entries, which a change of term or leader may have discarded. */
  leaderChanged(): void {
    this.#appended = [];
    this.#asked = null;
    this.#heldBytes = 0;
    this.#spiller.leaderChanged();
    this.#promoter.leaderChanged();
  }

  /**
   * Leader only. Whether a client batch must wait for evictions. `appendedBytes` is the size of the unapplied batches. Never true if
   * no memory can be freed, because the clients' nodes then reject commands that need memory.
   */
  holds(sizeBytes: number, appendedBytes: number): boolean {
    const limit = this.#limit();
    if (limit === Infinity || !this.#canFree()) return false;
    const { dataBytes } = this.replica.machine.keyspace;
    // While earlier batches are unapplied, the batch waits until their memory use is known. Otherwise it waits for
    // enough free memory.
    const wanted = appendedBytes + Math.min(sizeBytes, limit * BATCH_PART_MAX);
    const isHeld = dataBytes + wanted > limit + this.#spiller.toleratedExcess(limit);
    this.#heldBytes = isHeld && appendedBytes === 0 ? wanted : 0;
    return isHeld;
  }

  /** Leader only. Called in every pass of the replica's loop. */
  work(): void {
    if (!this.#promoter.isIdle) this.#promoter.work(() => this.#promotionBudget());
    if (this.#asked !== null) {
      const { candidates, purpose, awaited, deadlineMs } = this.#asked;
      if (awaited.size > 0 && this.replica.monotonicMs() < deadlineMs) return;
      this.#wasLate = awaited.size > 0;
      this.#decide(candidates, purpose);
      // The next pass begins with the other kind of work.
      this.#favoursQuotas = typeof purpose === "string";
      return;
    }
    const needed = this.#neededBytes();
    if (this.#appended.length >= ENTRIES_MAX) return;
    const { keyspace, settings } = this.replica.machine;
    if (settings.quotas.evicting.length > 0 && (needed <= 0 || this.#favoursQuotas))
      this.#evictForQuota();
    if (this.#asked !== null) return;
    // Entries without keys free the remaining memory of deleted large collections.
    if (needed > 0 && keyspace.hasWaste) return this.#append([], "maxmemory");
    const spiller = this.#spiller;
    if (spiller.isOn) {
      const movable = spiller.draw(needed, this.#limit(), this.samples);
      if (spiller.mustPublish(needed)) this.#append([], "spill");
      if (movable.length > 0) return this.#choose(movable, "spill");
      if (spiller.canSpill) return;
    }
    // A starting leader may still be applying a part of the log in which `maxmemory` was lower.
    if (needed > 0 && this.replica.service.isCaughtUp)
      this.#choose(this.#draw(needed), "maxmemory");
  }

  #evictForQuota(): void {
    const { machine, clock, service } = this.replica;
    const { keyspace } = machine;
    const { quotas } = machine.settings;
    const needy = quotas.evicting.filter((each) => this.#neededBytesOf(each) > 0);
    if (needy.length === 0 || !service.isCaughtUp) return;
    const quota = needy[this.#nextQuota++ % needy.length];
    const victims = (this.#neededBytesOf(quota) * quotas.keyCount(quota)) / quotas.usedBytes(quota);
    const count = this.#sampleCount(quota.policy, Math.ceil(victims));
    const times = { nowMs: clock.nowMs(), monotonicMs: this.replica.monotonicMs() };
    this.#choose(
      this.#quotaCandidates.draw({ keyspace, quotas }, quota, { count, ...times }),
      quota,
    );
  }

  /** Like `#neededBytes`. It is not positive while the quota has nothing to evict. */
  #neededBytesOf(quota: Quota): number {
    const { settings, appliedIndex } = this.replica.machine;
    const keptFree = Math.min(quota.limitBytes * FREE_PART, FREE_BYTES_MAX);
    let bytes = settings.quotas.usedBytes(quota) - (quota.limitBytes - keptFree);
    if (bytes <= 0 || !settings.quotas.canEvict(quota)) return 0;
    for (const entry of this.#appended)
      if (entry.purpose === quota && entry.index > appliedIndex) bytes -= entry.bytes;
    return bytes;
  }

  #choose(candidates: readonly Candidate[], purpose: Purpose): void {
    if (candidates.length > 0 && !this.#ask(candidates, purpose)) this.#decide(candidates, purpose);
  }

  #canFree(): boolean {
    const spills = this.#spiller.isOn && this.#spiller.canSpill;
    return spills || hasEvictable(this.#policy(), this.replica.machine.keyspace);
  }

  /** Called at every tick. A follower reports its popular cold values to the leader, and its limit if it is near that. */
  notify(): void {
    this.#promoter.report();
    const leader = this.replica.leader();
    const { dataBytes, cold } = this.replica.machine.keyspace;
    if (leader === null || leader === this.replica.nodeId) return;
    if (!this.#hasLimit() && cold.segments.count === 0) return;
    const { own } = this.limits;
    const usedBytes = dataBytes + this.indexBytes() + own - this.#dataBytesOf(own);
    const report = this.limits.dueReport(usedBytes, this.replica.monotonicMs());
    if (report !== null) this.replica.send(leader, report);
  }

  receive(from: NodeId, payload: EvictionWord): void {
    if (payload.kind === "memoryLimit" || payload.kind === "memoryCapacity") {
      return this.limits.heard(from, payload, this.replica.monotonicMs());
    }
    if (payload.kind === "popularValues") return this.#promoter.receive(payload.report);
    if (payload.kind === "useQuestion") {
      const { requestId, question } = payload;
      const { keyspace } = this.replica.machine;
      const answer = answerQuestion(question, keyspace, this.replica.clock.nowMs()) ?? NO_ANSWER;
      return this.replica.send(from, { kind: "useAnswer", requestId, answer });
    }
    const asked = this.#asked;
    if (asked?.requestId !== payload.requestId || !asked.awaited.delete(from)) return;
    takeAnswer(asked.inQuestion, payload.answer);
  }

  #policy(): EvictionPolicy {
    return this.replica.machine.settings.current.maxMemoryPolicy;
  }

  #hasLimit(): boolean {
    const { maxMemoryPolicy, maxDiskBytes } = this.replica.machine.settings.current;
    return maxMemoryPolicy !== "noeviction" || maxDiskBytes > 0;
  }

  /** What tiering leaves of `maxmemory` to the data and the search indexes. */
  #dataBytesOf(maxMemoryBytes: number): number {
    const { settings, keyspace } = this.replica.machine;
    const isTiered = settings.current.maxDiskBytes > 0 || keyspace.cold.segments.count > 0;
    return isTiered ? residentBytesMax(maxMemoryBytes) : maxMemoryBytes;
  }

  /** The part of the limit that tiering and the search indexes leave to the data. Infinity: no memory is ever freed. */
  #limit(): number {
    return this.#hasLimit() ? this.#dataLimit() : Infinity;
  }

  #dataLimit(): number {
    const nowMs = this.replica.monotonicMs();
    const limit = this.#dataBytesOf(this.limits.lowest(nowMs));
    if (limit === Infinity) return limit;
    const { dataBytes } = this.replica.machine.keyspace;
    return limit / (1 + this.#indexRatio.update(this.indexBytes(), dataBytes, nowMs));
  }

  /** The memory to free beyond what the entries in flight will free. */
  #neededBytes(): number {
    const { keyspace, appliedIndex } = this.replica.machine;
    if (this.#appended.length > 0) {
      this.#appended = this.#appended.filter(({ index }) => index > appliedIndex);
    }
    const limit = this.#limit();
    if (limit === Infinity) return 0;
    // A quota counts its cold values too, so its victims may free no memory.
    const going = this.#appended.reduce(
      (sum, { bytes, purpose }) => sum + (typeof purpose === "string" ? bytes : 0),
      0,
    );
    const free = Math.max(this.#heldBytes, Math.min(limit * FREE_PART, FREE_BYTES_MAX));
    return keyspace.dataBytes - going - (limit - free);
  }

  /** Values displace others only while those can move to disk, so a promotion never causes an eviction or OOM. */
  #promotionBudget(): PromotionBudget {
    const limit = this.#dataLimit();
    const keptFree = Math.min(limit * FREE_PART, FREE_BYTES_MAX);
    const leftBytes = limit - this.replica.machine.keyspace.dataBytes;
    // A value takes more memory than its length.
    const freeBytes = (leftBytes - keptFree) / 2;
    if (!this.#spiller.isOn || !this.#spiller.canSpill)
      return { freeBytes, displacingBytes: freeBytes, valueBytes: freeBytes, isBusy: false };
    // The other half of the free memory is left to writes.
    const displacingBytes = leftBytes - keptFree / 2;
    const valueBytes = leftBytes + limit * PROMOTED_VALUE_PART_MAX;
    return { freeBytes, displacingBytes, valueBytes, isBusy: displacingBytes < keptFree / 4 };
  }

  #draw(needed: number): Candidate[] {
    const { keyspace } = this.replica.machine;
    const policy = this.#policy();
    if (!hasEvictable(policy, keyspace)) return [];
    const victims = Math.ceil((needed * keyspace.size) / keyspace.dataBytes);
    const count = this.#sampleCount(policy, victims);
    const random = (): number => this.replica.ports.random();
    return this.#candidates.draw(keyspace, {
      policy,
      count,
      nowMs: this.replica.clock.nowMs(),
      random,
    });
  }

  #sampleCount(policy: EvictionPolicy, victims: number): number {
    // Random policies rank nothing, so one sample per victim suffices.
    const samples = policy.endsWith("-random") ? 1 : this.samples;
    return Math.min(DRAWN_MAX, Math.min(victims, VICTIMS_MAX) * samples);
  }

  /** Returns false if no query is sent, because it is not needed or possible, or because writes are waiting and peers are slow. */
  #ask(candidates: readonly Candidate[], purpose: Purpose): boolean {
    const replica = this.replica;
    const { keyspace, members } = this.replica.machine;
    const policy = typeof purpose === "string" ? this.#policy() : purpose.policy;
    if (purpose !== "spill" && !goesByUse(policy)) return false;
    if (this.#wasLate && keyspace.dataBytes > this.#limit()) return (this.#wasLate = false);
    const peers = members.all().flatMap(({ record: { id } }) => {
      return id !== replica.nodeId && replica.connected(id) ? [id] : [];
    });
    const inQuestion = candidates.filter(isAskedAbout);
    if (peers.length === 0 || inQuestion.length === 0) return false;
    const requestId = this.#nextRequest++;
    const question = writeQuestion(inQuestion, keyspace.countsUses);
    for (const peer of peers) replica.send(peer, { kind: "useQuestion", requestId, question });
    const deadlineMs = replica.monotonicMs() + ANSWER_WITHIN_MS;
    this.#asked = {
      requestId,
      candidates,
      purpose,
      inQuestion,
      awaited: new Set(peers),
      deadlineMs,
    };
    return true;
  }

  #decide(candidates: readonly Candidate[], purpose: Purpose): void {
    this.#asked = null;
    const spills = purpose === "spill";
    const bytes = typeof purpose === "string" ? this.#neededBytes() : this.#neededBytesOf(purpose);
    if (bytes <= 0) return;
    const limit = spills ? this.#spiller.victimLimit(bytes) : { bytes, countMax: VICTIMS_MAX };
    const victims = chooseVictims(candidates, limit);
    if (spills) this.#promoter.displaced(victims);
    this.#append(victims, purpose);
  }

  #append(victims: readonly Candidate[], purpose: Purpose): void {
    const spills = purpose === "spill";
    for (const { batch, named } of keyBatches(
      victims,
      spills ? this.#spiller.parameters() : null,
    )) {
      const index = this.replica.append(batch);
      if (index === null) continue;
      const bytes = named.reduce((sum, victim) => sum + victim.bytes, 0);
      this.#appended.push({ index, bytes, purpose });
      if (spills) this.#spiller.appended(index, bytes);
    }
  }
}

const NO_ANSWER = new Uint8Array(0);
