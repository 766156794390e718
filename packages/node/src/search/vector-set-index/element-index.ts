/**
 * Finds the nearest elements of large vector sets. Each node derives the index from its own keyspace. VSIM runs twice:
 * 1. `candidates` returns "later", and the client waits. element-search.ts asks the vector thread, a worker to which
 *    indexed-sets.ts sends the elements of searched sets.
 * 2. `candidates` returns the IDs that were found, and VSIM rescores them against the current keyspace.
 */
import type { Worker } from "node:worker_threads";
import type { VectorSets } from "@ferrite/storage";
import { scanCost } from "../../engine/commands/vector-set/scan-cost.ts";
import type {
  ElementQuery,
  ElementSearchView,
} from "../../engine/commands/views/element-search-view.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { eventLoop, type EventLoop } from "../../platform/os/event-loop.ts";
import type { KeyEvents } from "../follower/key-follower.ts";
import { VectorsThread } from "../worker/vectors-thread.ts";
import { DIMENSIONS_MAX } from "../vectors/memory-map.ts";
import { ElementSearch, type AskedQuestion, type FoundElements } from "./element-search.ts";
import { IndexedSets, type IndexedSet } from "./indexed-sets.ts";
import { DEFAULT_ELEMENT_INDEX_LIMITS, type ElementIndexLimits } from "./limits.ts";
import { StoredSets, type StoredState } from "./stored-sets.ts";
import { hasDirection } from "../vectors/cosine.ts";
import { Turns } from "../../platform/os/turns.ts";

export type { FoundElements } from "./element-search.ts";

export interface ElementIndexOptions {
  readonly state: StoredState;
  readonly keyEvents: KeyEvents;
  readonly logger: ServerLogger;
  readonly limits?: Partial<ElementIndexLimits>;
  /** Tests replace the event loop and the worker. */
  readonly loop?: EventLoop;
  readonly startWorker?: () => Worker;
}

/** The state of the running command, if it is allowed to wait. */
interface Offer {
  readonly found: FoundElements | null;
  asked: AskedQuestion | null;
}

export class ElementIndex implements ElementSearchView {
  readonly searchDurations: DurationCounts = new DurationCounts();
  readonly #stored: StoredSets;
  readonly #loop: EventLoop;
  readonly #thread: VectorsThread;
  readonly #sets: IndexedSets;
  readonly #search: ElementSearch;
  readonly #costAtOnceMax: number;
  #offer: Offer | null = null;

  constructor(options: ElementIndexOptions) {
    const limits = { ...DEFAULT_ELEMENT_INDEX_LIMITS, ...options.limits };
    const loop = options.loop ?? eventLoop;
    const stored = new StoredSets(options.state);
    this.#stored = stored;
    this.#loop = loop;
    this.#thread = new VectorsThread({
      owners: "vector-sets",
      logger: options.logger,
      limits,
      loop,
      startWorker: options.startWorker,
      lost: () => this.#sets.startOver(),
      roomMade: () => this.#sets.plan(),
    });
    const thread = this.#thread;
    this.#sets = new IndexedSets({ stored, keyEvents: options.keyEvents, loop, limits, thread });
    const { sliceMs, costAtOnceMax } = limits;
    this.#costAtOnceMax = costAtOnceMax;
    const indexed = (question: AskedQuestion): IndexedSet | null => this.#indexed(question);
    this.#search = new ElementSearch({
      stored,
      loop,
      thread,
      turns: new Turns(loop),
      sliceMs,
      indexed,
    });
  }

  /** The number of indexed sets. */
  get setCount(): number {
    return this.#sets.count;
  }

  /** Memory used in the vector thread. */
  get vectorBytes(): number {
    return this.#thread.usedBytes;
  }

  /**
   * Runs a command that may ask for candidates. Returns null if it replied. Otherwise, run it again with the resolved
   * value.
   */
  offer(run: () => void, found: FoundElements | null = null): Promise<FoundElements | null> | null {
    const offer: Offer = { found, asked: null };
    this.#offer = offer;
    try {
      run();
    } finally {
      this.#offer = null;
    }
    return offer.asked === null ? null : this.#find(offer.asked);
  }

  async #find(question: AskedQuestion): Promise<FoundElements | null> {
    const sinceMs = this.#loop.nowMs();
    const found = await this.#search.find(question);
    this.searchDurations.add((this.#loop.nowMs() - sinceMs) / 1000);
    return found;
  }

  candidates(
    sets: VectorSets,
    cost: number,
    question: () => ElementQuery,
  ): Iterable<number> | "all" | "later" {
    const offer = this.#offer;
    if (offer === null || cost <= this.#costAtOnceMax) return "all";
    const { uid } = sets;
    // The key may hold a different set by now.
    if (offer.found?.uid === uid) return offer.found.ids;
    offer.asked = { uid, database: this.#stored.database, ...question() };
    return "later";
  }

  async close(): Promise<void> {
    this.#sets.close();
    await this.#thread.close();
  }

  #indexed(question: AskedQuestion): IndexedSet | null {
    const { isExact, vector } = question;
    if (isExact || vector.length > DIMENSIONS_MAX || !hasDirection(vector)) return null;
    const sets = this.#stored.open(question);
    // A search that is expensive only because of its filter needs no index.
    if (sets === null || scanCost(sets, false) <= this.#costAtOnceMax) return null;
    return this.#sets.ask(sets, question);
  }
}
