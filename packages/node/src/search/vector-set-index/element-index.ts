/**
 * Finds the nearest elements of large vector sets. Each node derives the index from its own keyspace. VSIM runs twice:
 * 1. `candidates` returns "later", and the client waits. The search asks the vector thread, a worker to which
 *    indexed-sets.ts sends the elements of searched sets. Elements that the thread lacks are scanned here.
 * 2. `candidates` returns the IDs that were found, and VSIM rescores them against the current keyspace.
 */
import type { VectorSets } from "@ferrite/storage";
import { scanCost } from "../../engine/commands/vector-set/scan-cost.ts";
import type {
  ElementQuery,
  ElementSearchView,
} from "../../engine/commands/views/element-search-view.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { eventLoop } from "../../platform/os/event-loop.ts";
import { VectorsThread } from "../worker/vectors-thread.ts";
import type { IndexOptions } from "../follower/key-follower.ts";
import { DIMENSIONS_MAX } from "../vectors/memory-map.ts";
import { IndexedSets, type IndexedSet, type IndexedSetsPorts } from "./indexed-sets.ts";
import { DEFAULT_ELEMENT_INDEX_LIMITS, type ElementIndexLimits } from "./limits.ts";
import { openSet, type SetKey, type StoredState } from "./stored-sets.ts";
import { hasDirection } from "../vectors/cosine.ts";
import { Turns } from "../../platform/os/turns.ts";
import { BestElements } from "../../engine/commands/vector-set/best-elements.ts";
import { leadsClearly } from "../vectors/rough-order.ts";

type AskedQuestion = ElementQuery & SetKey;

export interface FoundElements {
  readonly uid: number;
  readonly ids: Iterable<number>;
}

/** The thread's order is approximate, so a search asks for extra candidates. */
const SPARE_CANDIDATES = 16;
const CANDIDATES_PER_ELEMENT = 2;
/** Growth factor when too few candidates exist and match the filter. */
const MORE_CANDIDATES = 8;
/** Beyond this many candidates, a full scan is faster, and it is exact. */
const CANDIDATES_MAX = 10_000;

/** Elements scanned between checks of the clock. */
const ELEMENTS_AT_ONCE = 16;

/** The state of the running command, if it is allowed to wait. */
interface Offer {
  readonly found: FoundElements | null;
  asked: AskedQuestion | null;
}

export class ElementIndex implements ElementSearchView {
  readonly searchDurations: DurationCounts = new DurationCounts();
  readonly #parts: IndexedSetsPorts;
  readonly #turns: Turns;
  readonly #sets: IndexedSets;
  #offer: Offer | null = null;

  constructor(options: IndexOptions<ElementIndexLimits> & { readonly state: StoredState }) {
    const limits = { ...DEFAULT_ELEMENT_INDEX_LIMITS, ...options.limits };
    const parts = { ...options, limits, loop: options.loop ?? eventLoop };
    const thread = new VectorsThread({
      ...parts,
      owners: "vector-sets",
      lost: () => this.#sets.startOver(),
      roomMade: () => this.#sets.plan(),
    });
    this.#parts = { ...parts, thread };
    this.#turns = new Turns(parts.loop);
    this.#sets = new IndexedSets(this.#parts);
  }

  /** The number of indexed sets. */
  get setCount(): number {
    return this.#sets.count;
  }

  /** Memory used in the vector thread. */
  get vectorBytes(): number {
    return this.#parts.thread.usedBytes;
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

  candidates(
    sets: VectorSets,
    cost: number,
    question: () => ElementQuery,
  ): Iterable<number> | "all" | "later" {
    const offer = this.#offer;
    if (offer === null || cost <= this.#parts.limits.costAtOnceMax) return "all";
    const { uid } = sets;
    // The key may hold a different set by now.
    if (offer.found?.uid === uid) return offer.found.ids;
    offer.asked = { uid, database: this.#parts.state.keyspace.database, ...question() };
    return "later";
  }

  async close(): Promise<void> {
    this.#sets.close();
    await this.#parts.thread.close();
  }

  #indexed(question: AskedQuestion): IndexedSet | null {
    const { isExact, vector } = question;
    if (isExact || vector.length > DIMENSIONS_MAX || !hasDirection(vector)) return null;
    const sets = openSet(this.#parts.state, question);
    // A search that is expensive only because of its filter needs no index.
    if (sets === null || scanCost(sets, false) <= this.#parts.limits.costAtOnceMax) return null;
    return this.#sets.ask(sets, question);
  }

  /** Resolves to null if the key no longer holds the set. */
  async #find(question: AskedQuestion): Promise<FoundElements | null> {
    const { loop } = this.#parts;
    const sinceMs = loop.nowMs();
    const count = question.count * CANDIDATES_PER_ELEMENT + SPARE_CANDIDATES;
    const set = this.#indexed(question);
    const ids =
      (set && (await this.#findIndexed(set, question, count))) ??
      (await this.#scan(question, 0, count));
    this.searchDurations.add((loop.nowMs() - sinceMs) / 1000);
    return ids && { uid: question.uid, ids };
  }

  /** Resolves to null if a full scan is needed. */
  async #findIndexed(
    set: IndexedSet,
    question: AskedQuestion,
    count: number,
  ): Promise<Iterable<number> | null> {
    const fromId = set.sentId + 1;
    const near = set.hasSent ? await this.#near(set, question, count) : null;
    if (near === null) return null;
    const others = await this.#scan(question, fromId, count);
    // An element sent during the thread's search can be in both lists.
    return others === null ? null : new Set([...near, ...others]);
  }

  /** The thread's candidates. Null if the thread has crashed, or if too few candidates match. */
  async #near(
    set: IndexedSet,
    question: AskedQuestion,
    count: number,
  ): Promise<readonly number[] | null> {
    const { thread } = this.#parts;
    let explored = Math.max(question.explored, count);
    for (;;) {
      const { space } = set;
      const search = { kind: "nearest", space, query: question.vector, count: explored } as const;
      const numbers = await thread.find(search);
      if (numbers === null) return null;
      const wanted = await this.#wanted(set, question, { numbers, count });
      if (wanted === null) return null;
      if (wanted.length >= question.count || numbers.length < explored) return wanted;
      explored *= MORE_CANDIDATES;
      if (explored > CANDIDATES_MAX) return null;
    }
  }

  /**
   * Rescores existing, matching candidates until the best lead clearly, and returns the best `count`. Null if the key
   * no longer holds the set.
   */
  async #wanted(
    set: IndexedSet,
    question: AskedQuestion,
    { numbers, count }: { readonly numbers: Uint32Array; readonly count: number },
  ): Promise<readonly number[] | null> {
    const { loop, limits } = this.#parts;
    const best = new BestElements(count);
    const scores: number[] = [];
    let enough = count;
    let sets = this.#reopen(question);
    let endsAtMs = loop.nowMs() + limits.sliceMs;
    for (const number of numbers) {
      if (loop.nowMs() >= endsAtMs) {
        await this.#turns.next();
        sets = this.#reopen(question);
        endsAtMs = loop.nowMs() + limits.sliceMs;
      }
      if (sets === null) return null;
      const id = set.idOf(number);
      if (!sets.toId(id) || !question.matches()) continue;
      const distance = question.distance();
      best.offer(distance, id);
      if (scores.push(1 - distance) < enough) continue;
      if (leadsClearly(Float64Array.from(scores).sort().at(-question.count)!, scores)) break;
      enough *= 2;
    }
    return [...best.ids.subarray(0, best.size)];
  }

  /** Reopens the set after other commands have run. Returns null if the key no longer holds it. */
  #reopen(question: AskedQuestion): VectorSets | null {
    const sets = openSet(this.#parts.state, question);
    if (sets !== null) question.renew();
    return sets;
  }

  /**
   * Returns the IDs of the `count` nearest matching elements from `fromId` on, or null if the key no longer holds the
   * set. It scans in time slices; elements added meanwhile have higher IDs, so they are scanned too.
   */
  async #scan(
    question: AskedQuestion,
    fromId: number,
    count: number,
  ): Promise<Iterable<number> | null> {
    const { state, loop, limits } = this.#parts;
    const best = new BestElements(count);
    for (let from = fromId; ;) {
      const sets = openSet(state, question);
      if (sets === null) return null;
      if (sets.newestId < from) return best.ids.subarray(0, best.size);
      const endsAtMs = loop.nowMs() + limits.sliceMs;
      question.renew();
      sets.begin(from);
      do {
        for (let looked = 0; looked < ELEMENTS_AT_ONCE; looked++) {
          if (!sets.next()) return best.ids.subarray(0, best.size);
          if (question.matches()) best.offer(question.distance(), sets.id);
        }
      } while (loop.nowMs() < endsAtMs);
      from = sets.id + 1;
      await this.#turns.next();
    }
  }
}
