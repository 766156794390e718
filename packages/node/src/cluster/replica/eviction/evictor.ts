/**
 * Evicts keys when memory runs short. The leader chooses them and names them in a log entry, so that all nodes remove the same keys.
 *
 *   memory is short ─▶ sample keys ─▶ ask the peers about their usage ─▶ append an entry with the victims ─▶ apply
 *
 * This takes time, so eviction starts below the limit. Writes that outpace it wait (`holds`).
 */
import type { Index, NodeId } from "@ferrite/raft";
import type { EvictionPolicy } from "../../../engine/commands/agreed-settings.ts";
import { hasEvictable } from "../../../engine/commands/memory-refusals.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  NO_ORIGIN,
} from "../../../engine/state-machine/batch.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { EvictionWord } from "../transport.ts";
import { Candidates, chooseVictims, goesByUse, type Candidate } from "./candidates.ts";
import { answerQuestion, isAskedAbout, takeAnswer, writeQuestion } from "./usage-query.ts";

/** This share of the limit is kept free, up to `FREE_BYTES_MAX`. */
const FREE_PART = 1 / 32;
const FREE_BYTES_MAX = 16 * 1024 * 1024;
/** At most this share of the limit is freed for one batch of writes. */
const BATCH_PART_MAX = 1 / 2;
/** The limits on keys named in one entry and sampled for it, which amount to about a millisecond of work. */
const VICTIMS_MAX = 256;
const DRAWN_MAX = 1280;
/** The limit on the key names in one entry. */
const ENTRY_BYTES_MAX = 256 * 1024;
/** The limit on eviction entries in flight. */
const ENTRIES_MAX = 8;
/** How long the leader waits for usage replies. */
const ANSWER_WITHIN_MS = 20;

export interface EvictorPorts {
  readonly nodeId: NodeId;
  machine(): StateMachine;
  leader(): NodeId | null;
  monotonicMs(): number;
  /** The cluster's time, on which expiry and access times are based. */
  nowMs(): number;
  random(): number;
  connected(peer: NodeId): boolean;
  send(to: NodeId, payload: EvictionWord): void;
  /** Leader only. Returns the index of the new entry, or null if it cannot be appended now. */
  append(batch: Buffer): Index | null;
}

interface Asked {
  readonly requestId: number;
  readonly candidates: readonly Candidate[];
  /** The candidates that were included in the usage query. */
  readonly inQuestion: readonly Candidate[];
  readonly awaited: Set<NodeId>;
  readonly deadlineMs: number;
}

export class Evictor {
  readonly limits: MemoryLimits;
  /** maxmemory-samples */
  samples: number;
  /** The memory of this node's search indexes, which counts towards the limit. */
  indexBytes: () => number = () => 0;
  readonly #ports: EvictorPorts;
  readonly #indexRatio: IndexRatio = new IndexRatio();
  readonly #candidates: Candidates = new Candidates();
  readonly #builder: BatchBuilder = new BatchBuilder(BatchKind.Eviction);
  /** The unapplied eviction entries, and the memory that each will free. */
  #appended: { readonly index: Index; readonly bytes: number }[] = [];
  #asked: Asked | null = null;
  /** The size of the batch that waits for free memory. */
  #heldBytes = 0;
  /** Some peer did not reply to the last usage query in time. */
  #wasLate = false;
  #nextRequest: number;

  constructor(
    ports: EvictorPorts,
    options: {
      readonly maxMemoryBytes: number;
      readonly samples: number;
      readonly firstRequestId: number;
    },
  ) {
    this.#ports = ports;
    this.limits = new MemoryLimits(options.maxMemoryBytes);
    this.samples = options.samples;
    this.#nextRequest = options.firstRequestId;
  }

  get isIdle(): boolean {
    if (this.#asked !== null) return false;
    const { keyspace } = this.#ports.machine();
    const canEvict = keyspace.hasWaste || hasEvictable(this.#policy(), keyspace);
    return !canEvict || this.#neededBytes() <= 0;
  }

  /** Forgets the appended entries, which a change of term or leader may have discarded. */
  leaderChanged(): void {
    this.#appended = [];
    this.#asked = null;
    this.#heldBytes = 0;
  }

  /**
   * Leader only. Whether a client batch must wait for evictions. `appendedBytes` is the size of the unapplied batches. Never true if
   * nothing is evictable, because the clients' nodes then reject commands that need memory.
   */
  holds(sizeBytes: number, appendedBytes: number): boolean {
    const limit = this.#limit();
    if (limit === Infinity || !hasEvictable(this.#policy(), this.#ports.machine().keyspace)) {
      return false;
    }
    const { dataBytes } = this.#ports.machine().keyspace;
    // While earlier batches are unapplied, the batch waits until their memory use is known. Otherwise it waits for
    // enough free memory.
    const wanted = appendedBytes + Math.min(sizeBytes, limit * BATCH_PART_MAX);
    const isHeld = dataBytes + wanted > limit;
    this.#heldBytes = isHeld && appendedBytes === 0 ? wanted : 0;
    return isHeld;
  }

  /** Leader only. Called in every pass of the replica's loop. */
  work(): void {
    if (this.#asked !== null) {
      const { candidates, awaited, deadlineMs } = this.#asked;
      if (awaited.size > 0 && this.#ports.monotonicMs() < deadlineMs) return;
      this.#wasLate = awaited.size > 0;
      return this.#decide(candidates);
    }
    const needed = this.#neededBytes();
    if (needed <= 0 || this.#appended.length >= ENTRIES_MAX) return;
    const { keyspace } = this.#ports.machine();
    // Entries without keys free the remaining memory of deleted large collections.
    if (keyspace.hasWaste) return this.#append([]);
    const candidates = this.#draw(needed);
    if (candidates.length === 0) return;
    if (!this.#ask(candidates)) this.#decide(candidates);
  }

  /** Called at every tick. A follower that is near its limit reports the limit to the leader. */
  notify(): void {
    const leader = this.#ports.leader();
    if (leader === null || leader === this.#ports.nodeId || this.#policy() === "noeviction") return;
    const { dataBytes } = this.#ports.machine().keyspace;
    if (this.limits.isDue(dataBytes + this.indexBytes(), this.#ports.monotonicMs())) {
      this.#ports.send(leader, { kind: "memoryLimit", bytes: this.limits.own });
    }
  }

  receive(from: NodeId, payload: EvictionWord): void {
    if (payload.kind === "memoryLimit") {
      return this.limits.heard(from, payload.bytes, this.#ports.monotonicMs());
    }
    if (payload.kind === "useQuestion") {
      const { requestId, question } = payload;
      const { keyspace } = this.#ports.machine();
      const answer = answerQuestion(question, keyspace, this.#ports.nowMs()) ?? NO_ANSWER;
      return this.#ports.send(from, { kind: "useAnswer", requestId, answer });
    }
    const asked = this.#asked;
    if (asked?.requestId !== payload.requestId || !asked.awaited.delete(from)) return;
    takeAnswer(asked.inQuestion, payload.answer);
  }

  #policy(): EvictionPolicy {
    return this.#ports.machine().settings.current.maxMemoryPolicy;
  }

  /** The part of the limit that the search indexes leave to the data. Infinity: nothing is ever evicted. */
  #limit(): number {
    if (this.#policy() === "noeviction") return Infinity;
    const nowMs = this.#ports.monotonicMs();
    const limit = this.limits.lowest(nowMs);
    if (limit === Infinity) return limit;
    const { dataBytes } = this.#ports.machine().keyspace;
    return limit / (1 + this.#indexRatio.update(this.indexBytes(), dataBytes, nowMs));
  }

  /** The memory to free beyond what the entries in flight will free. */
  #neededBytes(): number {
    const limit = this.#limit();
    if (limit === Infinity) return 0;
    const { keyspace, appliedIndex } = this.#ports.machine();
    if (this.#appended.length > 0) {
      this.#appended = this.#appended.filter(({ index }) => index > appliedIndex);
    }
    const going = this.#appended.reduce((sum, { bytes }) => sum + bytes, 0);
    const free = Math.max(this.#heldBytes, Math.min(limit * FREE_PART, FREE_BYTES_MAX));
    return keyspace.dataBytes - going - (limit - free);
  }

  #draw(needed: number): Candidate[] {
    const { keyspace } = this.#ports.machine();
    const policy = this.#policy();
    if (!hasEvictable(policy, keyspace)) return [];
    const victims = Math.ceil((needed * keyspace.size) / keyspace.dataBytes);
    // Random policies rank nothing, so one sample per victim suffices.
    const samples = policy.endsWith("-random") ? 1 : this.samples;
    const count = Math.min(DRAWN_MAX, Math.min(victims, VICTIMS_MAX) * samples);
    const random = (): number => this.#ports.random();
    return this.#candidates.draw(keyspace, { policy, count, nowMs: this.#ports.nowMs(), random });
  }

  /** Returns false if no query is sent, because it is not needed or possible, or because writes are waiting and peers are slow. */
  #ask(candidates: readonly Candidate[]): boolean {
    const ports = this.#ports;
    const { keyspace, members } = this.#ports.machine();
    if (!goesByUse(this.#policy())) return false;
    if (this.#wasLate && keyspace.dataBytes > this.#limit()) return (this.#wasLate = false);
    const peers = members.all().flatMap(({ record: { id } }) => {
      return id !== ports.nodeId && ports.connected(id) ? [id] : [];
    });
    const inQuestion = candidates.filter(isAskedAbout);
    if (peers.length === 0 || inQuestion.length === 0) return false;
    const requestId = this.#nextRequest++;
    const question = writeQuestion(inQuestion, keyspace.countsUses);
    for (const peer of peers) ports.send(peer, { kind: "useQuestion", requestId, question });
    const deadlineMs = ports.monotonicMs() + ANSWER_WITHIN_MS;
    this.#asked = { requestId, candidates, inQuestion, awaited: new Set(peers), deadlineMs };
    return true;
  }

  #decide(candidates: readonly Candidate[]): void {
    this.#asked = null;
    const bytes = this.#neededBytes();
    if (bytes <= 0) return;
    const victims = chooseVictims(candidates, { bytes, countMax: VICTIMS_MAX });
    for (const database of new Set(victims.map((victim) => victim.database))) {
      this.#append(
        victims.filter((victim) => victim.database === database),
        database,
      );
    }
  }

  /** An entry names keys of one database. */
  #append(victims: readonly Candidate[], database = 0): void {
    let bytes = 0;
    for (const victim of victims) {
      if (
        this.#builder.count > 0 &&
        this.#builder.sizeBytes + victim.key.length > ENTRY_BYTES_MAX
      ) {
        break;
      }
      this.#builder.add(victim.key, 0, victim.key.length, NODE_ACTOR_ID);
      bytes += victim.bytes;
    }
    const index = this.#ports.append(this.#builder.seal(NO_ORIGIN, database));
    if (index !== null) this.#appended.push({ index, bytes });
  }
}

const NO_ANSWER = new Uint8Array(0);

/**
 * The bytes of search indexes per byte of data. An index frees the memory of an evicted key a moment after the eviction, so the
 * measured ratio is too high until then, and following it would evict ever more keys. The ratio therefore falls at once, but rises only
 * after it has been exceeded for `RISE_DELAY_MS`.
 */
const RISE_DELAY_MS = 1000;

class IndexRatio {
  #ratio = 0;
  #confirmedAtMs = -Infinity;

  update(indexBytes: number, dataBytes: number, nowMs: number): number {
    const measured = dataBytes === 0 ? 0 : indexBytes / dataBytes;
    if (measured <= this.#ratio || nowMs - this.#confirmedAtMs >= RISE_DELAY_MS) {
      this.#ratio = measured;
      this.#confirmedAtMs = nowMs;
    }
    return this.#ratio;
  }
}

const REPORT_INTERVAL_MS = 500;
/** How long a reported limit stays valid. */
const REPORT_VALID_MS = 2000;
/** A member reports its limit once it uses this share of it. */
const NEAR = 0.9;

/**
 * Each node has its own `maxmemory` but all hold the same keys, so the lowest limit applies. A member that nears its limit reports it to
 * the leader.
 */
export class MemoryLimits {
  /** Bytes; 0: this node has no limit. */
  own: number;
  readonly #reported: Map<NodeId, { readonly bytes: number; readonly untilMs: number }> = new Map();
  #nextReportMs = 0;

  constructor(own: number) {
    this.own = own;
  }

  /** Infinity if no member has a limit. */
  lowest(nowMs: number): number {
    let lowest = this.own === 0 ? Infinity : this.own;
    for (const [id, { bytes, untilMs }] of this.#reported) {
      if (nowMs > untilMs) this.#reported.delete(id);
      else lowest = Math.min(lowest, bytes);
    }
    return lowest;
  }

  heard(from: NodeId, bytes: number, nowMs: number): void {
    this.#reported.set(from, { bytes, untilMs: nowMs + REPORT_VALID_MS });
  }

  /** Whether to report the limit now. */
  isDue(usedBytes: number, nowMs: number): boolean {
    if (this.own === 0 || usedBytes < this.own * NEAR || nowMs < this.#nextReportMs) return false;
    this.#nextReportMs = nowMs + REPORT_INTERVAL_MS;
    return true;
  }
}
