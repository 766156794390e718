/**
 * Semantic cache clients. At any node and under all faults, they insert entries, look them up by text, similarity and
 * id, delete and invalidate them, and let some expire. At the end, `test/checkers/answers.ts` checks the responses, and
 * each node's index is compared with its keyspace.
 */
import { RELEASED_LEVEL } from "@ferrite/node/simulation";
import { checkAnswers, type AnswerOperation } from "../../../checkers/answers.ts";
import { MicrotaskRunner } from "../microtask-runner.ts";
import type { SimNode } from "../sim-node.ts";
import { CacheRequestTracker, type CacheClientsOptions } from "./request-tracker.ts";
import { KnownCacheEntries } from "./known-entries.ts";
import {
  insertRequest,
  invalidateRequest,
  lookUpRequest,
  removeRequest,
  searchRequest,
  type AnswerRequest,
} from "./answer-requests.ts";
import { IndexAudit } from "./index-audit.ts";

const CLIENTS = 3;
const PAUSE_MS_MAX = 250;
const LOST_THREAD_RATE = 0.01;
/** The share of inserts that are invalidated at once on another node, which may not have applied them yet. */
const INVALIDATED_AT_ONCE_RATE = 0.1;
const BEHIND_MS = 0.01;

export class CacheClients {
  readonly turns: MicrotaskRunner = new MicrotaskRunner();
  readonly #options: CacheClientsOptions;
  readonly #requests: CacheRequestTracker;
  readonly #known = new KnownCacheEntries();
  readonly #audit: IndexAudit;
  #isStopped = false;

  constructor(options: CacheClientsOptions) {
    this.#options = options;
    this.#requests = new CacheRequestTracker(options, this.#known, (ended) => {
      if (!this.#invalidatesAtOnce(ended)) this.#next();
    });
    this.#audit = new IndexAudit({ ...options, turns: this.turns });
  }

  start(): void {
    for (let client = 0; client < CLIENTS; client++) this.#next();
  }

  /** Starts no more requests. Pending ones finish. */
  stop(): void {
    this.#isStopped = true;
  }

  get isIdle(): boolean {
    return this.#requests.isIdle;
  }

  /** Called after an event in a node, which may have settled a promise. */
  touched(node: SimNode): void {
    if (this.#requests.isAsked(node) || !this.#audit.isDone) this.turns.isDue = true;
  }

  nodeDied(node: SimNode): void {
    this.#requests.nodeDied(node);
  }

  /** Compares each index with its keyspace. Call when the clients have stopped and the nodes have converged. */
  audit(): void {
    if (this.#requests.operations.length > 0) this.#audit.begin();
  }

  get isAudited(): boolean {
    return this.#audit.isDone;
  }

  check(): readonly string[] {
    return checkAnswers(this.#requests.operations);
  }

  #next(): void {
    const { scheduler, prng, nodes } = this.#options;
    scheduler.after(prng.next() * PAUSE_MS_MAX, () => {
      if (this.#isStopped) return;
      const node = prng.pick(nodes);
      if (node.isPaused || node.answers === null) return this.#next();
      if (prng.chance(LOST_THREAD_RATE) && node.answers.loseThread()) {
        this.#options.count("vector worker thread lost");
      }
      this.#requests.ask(node, this.#draw());
      this.turns.isDue = true;
    });
  }

  #invalidatesAtOnce({ input, node: label, outcome }: AnswerOperation): boolean {
    const { prng, nodes, scheduler } = this.#options;
    if (this.#isStopped || input.kind !== "insert" || outcome !== "ok") return false;
    if (!prng.chance(INVALIDATED_AT_ONCE_RATE)) return false;
    const others = nodes.filter(({ label: other, isPaused, answers }) => {
      return other !== label && !isPaused && answers !== null;
    });
    if (others.length === 0) return false;
    const node = prng.pick(others);
    // Without a delay, the checker would treat this request as concurrent with the insert.
    scheduler.after(BEHIND_MS, () => {
      if (node.isPaused || node.answers === null) return this.#next();
      this.#requests.ask(node, invalidateRequest(prng, this.#known, input.answer));
      this.turns.isDue = true;
    });
    return true;
  }

  #draw(): AnswerRequest {
    const { prng } = this.#options;
    const kind = prng.between(0, 20);
    if (kind < 8) return insertRequest(prng, this.#known, this.#allCheckDimensions());
    if (kind === 8) return invalidateRequest(prng, this.#known);
    const { ids } = this.#known;
    if (kind < 11 && ids.length > 0) return removeRequest(this.#known, prng.pick(ids));
    if (kind === 11 && ids.length > 0) return lookUpRequest(this.#known, prng.pick(ids));
    return searchRequest(prng, this.#known);
  }

  #allCheckDimensions(): boolean {
    return this.#options.nodes.every(({ replica }) => {
      return replica === null || replica.machine.members.level >= RELEASED_LEVEL;
    });
  }
}
