/**
 * Finds candidates for VSIM: the vector thread, a worker with an approximate index, returns near elements, and elements
 * that it lacks are scanned here. The caller rescores them against the keyspace.
 */
import type { VectorSets } from "@ferrite/storage";
import { BestElements } from "../../engine/commands/vector-set/best-elements.ts";
import type { ElementQuery } from "../../engine/commands/views/element-search-view.ts";
import type { VectorsThread } from "../worker/vectors-thread.ts";
import { leadsClearly } from "../vectors/rough-order.ts";
import type { IndexedSet } from "./indexed-sets.ts";
import type { StoredSets } from "./stored-sets.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { Turns } from "../../platform/os/turns.ts";

export interface AskedQuestion extends ElementQuery {
  /** The database of the key. */
  readonly database: number;
  readonly uid: number;
}

export interface FoundElements {
  readonly uid: number;
  readonly ids: Iterable<number>;
}

export interface SearchPorts {
  readonly stored: StoredSets;
  readonly loop: EventLoop;
  readonly turns: Turns;
  readonly sliceMs: number;
  readonly thread: VectorsThread;
  /** Returns null if no index can serve the query. */
  indexed(question: AskedQuestion): IndexedSet | null;
}

/** The thread's order is approximate, so a search asks for extra candidates. */
const SPARE_CANDIDATES = 16;
const CANDIDATES_PER_ELEMENT = 2;
/** Growth factor when too few candidates exist and match the filter. */
const MORE_CANDIDATES = 8;
/** Beyond this many candidates, a full scan is faster, and it is exact. */
const CANDIDATES_MAX = 10_000;

export class ElementSearch {
  readonly #ports: SearchPorts;

  constructor(ports: SearchPorts) {
    this.#ports = ports;
  }

  /** Resolves to null if the key no longer holds the set. */
  async find(question: AskedQuestion): Promise<FoundElements | null> {
    const count = question.count * CANDIDATES_PER_ELEMENT + SPARE_CANDIDATES;
    const set = this.#ports.indexed(question);
    const ids =
      (set === null ? null : await this.#findIndexed(set, question, count)) ??
      (await scanSet(this.#ports, question, { fromId: 0, count }));
    return ids === null ? null : { uid: question.uid, ids };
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
    const others = await scanSet(this.#ports, question, { fromId, count });
    // An element sent during the thread's search can be in both lists.
    return others === null ? null : new Set([...near, ...others]);
  }

  /** The thread's candidates. Null if the thread has crashed, or if too few candidates match. */
  async #near(
    set: IndexedSet,
    question: AskedQuestion,
    count: number,
  ): Promise<readonly number[] | null> {
    const { thread } = this.#ports;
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
    const { stored, loop, turns, sliceMs } = this.#ports;
    const best = new BestElements(count);
    const scores: number[] = [];
    let enough = count;
    let sets = reopen(stored, question);
    let endsAtMs = loop.nowMs() + sliceMs;
    for (const number of numbers) {
      if (loop.nowMs() >= endsAtMs) {
        await turns.next();
        sets = reopen(stored, question);
        endsAtMs = loop.nowMs() + sliceMs;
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
}

/** Reopens the set after other commands have run. Returns null if the key no longer holds it. */
function reopen(stored: StoredSets, question: AskedQuestion): VectorSets | null {
  const sets = stored.open(question);
  if (sets !== null) question.renew();
  return sets;
}

/** Elements scanned between checks of the clock. */
const ELEMENTS_AT_ONCE = 16;

/**
 * Returns the IDs of the `count` nearest matching elements from `fromId` on, or null if the key no longer holds the
 * set. It scans in time slices; elements added meanwhile have higher IDs, so they are scanned too.
 */
async function scanSet(
  { stored, loop, turns, sliceMs }: SearchPorts,
  question: AskedQuestion,
  { fromId, count }: { readonly fromId: number; readonly count: number },
): Promise<Iterable<number> | null> {
  const best = new BestElements(count);
  for (let from = fromId; ;) {
    const sets = stored.open(question);
    if (sets === null) return null;
    if (sets.newestId < from) return idsOf(best);
    const endsAtMs = loop.nowMs() + sliceMs;
    question.renew();
    sets.begin(from);
    do {
      for (let looked = 0; looked < ELEMENTS_AT_ONCE; looked++) {
        if (!sets.next()) return idsOf(best);
        if (question.matches()) best.offer(question.distance(), sets.id);
      }
    } while (loop.nowMs() < endsAtMs);
    from = sets.id + 1;
    await turns.next();
  }
}

function idsOf(best: BestElements): Iterable<number> {
  return best.ids.subarray(0, best.size);
}
