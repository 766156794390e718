/**
 * Finds candidates: the thread names those that are near, and what it does not have yet is looked through here. Whoever asks scores them
 * again as the keyspace has them.
 */
import type { VectorSets } from "@ferrite/storage";
import { BestElements } from "../../engine/commands/vector-set/best-elements.ts";
import type { ElementQuestion } from "../../engine/commands/views/element-search-view.ts";
import type { VectorsThread } from "../worker/vectors-thread.ts";
import { leadsClearly } from "../../engine/vectors/rough-order.ts";
import type { IndexedSet } from "./indexed-sets.ts";
import type { StoredSets } from "./stored-sets.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { Turns } from "../../platform/os/turns.ts";

export interface AskedQuestion extends ElementQuestion {
  /** Of its key. */
  readonly database: number;
  readonly uid: number;
}

export interface FoundElements {
  readonly uid: number;
  readonly ids: Iterable<number>;
}

export interface SearchPorts extends ScanPorts {
  readonly thread: VectorsThread;
  /** Null: there is no index for this. */
  indexed(question: AskedQuestion): IndexedSet | null;
}

/** The thread's order is about right: among so many more than wanted are mostly the right ones. */
const SPARE_CANDIDATES = 16;
const CANDIDATES_PER_ELEMENT = 2;
/** When too few of them are there and match. */
const MORE_CANDIDATES = 8;
/** More are not asked for: to look at every element is quicker then, and finds all. */
const CANDIDATES_MAX = 10_000;

export class ElementSearch {
  readonly #ports: SearchPorts;

  constructor(ports: SearchPorts) {
    this.#ports = ports;
  }

  /** Null: the key has another set now, or none. */
  async find(question: AskedQuestion): Promise<FoundElements | null> {
    const count = question.count * CANDIDATES_PER_ELEMENT + SPARE_CANDIDATES;
    const set = this.#ports.indexed(question);
    const ids =
      (set === null ? null : await this.#findIndexed(set, question, count)) ??
      (await scanSet(this.#ports, question, { fromId: 0, count }));
    return ids === null ? null : { uid: question.uid, ids };
  }

  /** Null: all have to be looked at. */
  async #findIndexed(
    set: IndexedSet,
    question: AskedQuestion,
    count: number,
  ): Promise<Iterable<number> | null> {
    const fromId = set.sentId + 1;
    const near = set.hasSent ? await this.#near(set, question, count) : null;
    if (near === null) return null;
    const others = await scanSet(this.#ports, question, { fromId, count });
    // What was sent while the thread was asked can be in both.
    return others === null ? null : new Set([...near, ...others]);
  }

  /** Those that the thread names. Null: it was lost, or so few match that it does not help. */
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

  /** The best `count` of the first that are there and match, as far as any may be among the nearest. Null: the key has another set now. */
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

/** Others have searched since. Null: the key has another set now. */
function reopen(stored: StoredSets, question: AskedQuestion): VectorSets | null {
  const sets = stored.open(question);
  if (sets !== null) question.renew();
  return sets;
}

/** Elements that are looked at without looking at the clock. */
const ELEMENTS_AT_ONCE = 16;

interface ScanPorts {
  readonly stored: StoredSets;
  readonly loop: EventLoop;
  readonly turns: Turns;
  readonly sliceMs: number;
}

/**
 * Looks at elements one by one, in slices of time: the set may change between them.
 * Ids of the `count` nearest elements that match, from `fromId` on. What comes meanwhile has a higher id, and is looked at too. Null: the
 * key has another set now.
 */
async function scanSet(
  { stored, loop, turns, sliceMs }: ScanPorts,
  question: ElementQuestion & { readonly uid: number; readonly database: number },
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
