/**
 * Evicts keys when memory runs short. The leader chooses them and names them in an entry of the log; every node removes them there,
 * so that all hold the same keys.
 *
 *   memory is short ─▶ keys are drawn ─▶ the others say what they know of their use ─▶ the worst are named in an entry ─▶ applied
 *
 * It begins before the limit is reached, as all of this takes a while. When writes are faster they wait (`holds`).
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
import { IndexRatio } from "./index-ratio.ts";
import { MemoryLimits } from "./memory-limits.ts";
import { answerQuestion, isAskedAbout, takeAnswer, writeQuestion } from "./use-question.ts";

/** So much of the limit is kept free, up to the bytes below it. */
const FREE_PART = 1 / 32;
const FREE_BYTES_MAX = 16 * 1024 * 1024;
/** And for one batch of writes at most this part. */
const BATCH_PART_MAX = 1 / 2;
/** Keys that one entry names, and that are drawn for it: about a millisecond of work. */
const VICTIMS_MAX = 256;
const DRAWN_MAX = 1280;
/** Of the keys' own bytes in one entry. */
const ENTRY_BYTES_MAX = 256 * 1024;
/** Entries on their way at once. */
const ENTRIES_MAX = 8;
/** Who does not answer by then is not waited for. */
const ANSWER_WITHIN_MS = 20;

export interface EvictorPorts {
  readonly nodeId: NodeId;
  machine(): StateMachine;
  leader(): NodeId | null;
  monotonicMs(): number;
  /** The leader's clock, as expiry and access go by it. */
  nowMs(): number;
  random(): number;
  connected(peer: NodeId): boolean;
  send(to: NodeId, payload: EvictionWord): void;
  /** Leader only: appends an entry of its own. Its index, or null when it can not be appended now. */
  append(batch: Buffer): Index | null;
}

interface Asked {
  readonly requestId: number;
  readonly candidates: readonly Candidate[];
  /** Of those, the ones that the others were asked about. */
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
  /** Entries that are not applied yet, and what they will give. */
  #appended: { readonly index: Index; readonly bytes: number }[] = [];
  #asked: Asked | null = null;
  /** Of the batch that waits for room. */
  #heldBytes = 0;
  /** The last question was not answered by all in time. */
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

  /** There is nothing to be done. */
  get isIdle(): boolean {
    if (this.#asked !== null) return false;
    const { keyspace } = this.#ports.machine();
    const canEvict = keyspace.hasWaste || hasEvictable(this.#policy(), keyspace);
    return !canEvict || this.#neededBytes() <= 0;
  }

  /** Another term or leader: what was appended may be gone. */
  leaderChanged(): void {
    this.#appended = [];
    this.#asked = null;
    this.#heldBytes = 0;
  }

  /**
   * Leader only: whether a batch of clients has to wait for evictions. `appendedBytes` are those of batches that are not applied
   * yet. Never when there is nothing to be evicted: then the edge refuses what needs memory.
   */
  holds(sizeBytes: number, appendedBytes: number): boolean {
    const limit = this.#limit();
    if (limit === Infinity || !hasEvictable(this.#policy(), this.#ports.machine().keyspace)) {
      return false;
    }
    const { dataBytes } = this.#ports.machine().keyspace;
    // Behind others it waits until it is known what those have taken; alone until there is room for it.
    const wanted = appendedBytes + Math.min(sizeBytes, limit * BATCH_PART_MAX);
    const isHeld = dataBytes + wanted > limit;
    this.#heldBytes = isHeld && appendedBytes === 0 ? wanted : 0;
    return isHeld;
  }

  /** Leader only, in every round. */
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
    // What is left of large collections is freed by entries that name nothing.
    if (keyspace.hasWaste) return this.#append([]);
    const candidates = this.#draw(needed);
    if (candidates.length === 0) return;
    if (!this.#ask(candidates)) this.#decide(candidates);
  }

  /** Any node but the leader, once a tick. */
  tell(): void {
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

  /** How much more has to go than is on its way. */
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
    // Where any key will do none is compared with others.
    const samples = policy.endsWith("-random") ? 1 : this.samples;
    const count = Math.min(DRAWN_MAX, Math.min(victims, VICTIMS_MAX) * samples);
    const random = (): number => this.#ports.random();
    return this.#candidates.draw(keyspace, { policy, count, nowMs: this.#ports.nowMs(), random });
  }

  /** False when nobody is asked: what this node knows has to do, or writes wait already and others are slow to answer. */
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
