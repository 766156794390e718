/** Goes from vector to vector along the links, always on from the one that is most similar to the query. */
import type { CompactQuery } from "./compact-query.ts";
import type { GraphLinks } from "./graph-links.ts";
import { type GraphRows, LIVING } from "./graph-rows.ts";
import { LeastHeap } from "./least-heap.ts";
import type { NearestFew } from "./nearest-few.ts";

const ROUNDS_MAX = 255;
/** The best is looked for in so many steps at least: the first ones may have led into another crowd. */
const STEPS_MIN = 64;
/**
 * After those it is taken for the very nearest when all that lies ahead is farther from the query by this factor, and by a little
 * more for what similarities are off by. Distance is 1 less the cosine.
 */
const FAR_FACTOR = 1.5;
const FAR_MORE = 0.02;

export class GraphWalk {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  /** Where to go on from, with negative similarities, so that the best is first. */
  readonly #ahead = new LeastHeap();
  /** In which walk a slot was last seen. */
  #seen = new Uint8Array(0);
  #round = 0;
  /** Of the living ones that this walk has met. */
  #best = -Infinity;

  constructor(rows: GraphRows, links: GraphLinks) {
    this.#rows = rows;
    this.#links = links;
  }

  get usedBytes(): number {
    return this.#seen.byteLength;
  }

  /**
   * The memory of the rows has been asked the query. Removed vectors are passed through, however many there are: the walk ends
   * when what lies ahead is worse than all of the living ones that were to be found, or far worse than the only one that matters.
   */
  nearest(query: CompactQuery, entries: NearestFew, found: NearestFew): void {
    this.#begin();
    for (let place = 0; place < entries.size; place++) {
      const slot = entries.items[place];
      this.#seen[slot] = this.#round;
      this.#meet(slot, entries.similarities[place], found);
    }
    const { memory } = this.#rows;
    for (let steps = 0; this.#ahead.size > 0; steps++) {
      const next = -this.#ahead.keys[0];
      if (next < found.worst) break;
      if (query.wantsBest && steps >= STEPS_MIN && this.#isFar(next, query.factor)) break;
      const slot = this.#ahead.items[0];
      this.#ahead.shift();
      const count = this.#listUnseen(slot);
      if (count === 0) continue;
      memory.similarities.scoreListed(count);
      const { listed, scores } = memory;
      for (let place = 0; place < count; place++) {
        this.#meet(listed[place], scores[place], found);
      }
    }
  }

  #meet(slot: number, similarity: number, found: NearestFew): void {
    if (similarity <= found.worst) return;
    this.#ahead.push(-similarity, slot);
    if (this.#rows.states[slot] !== LIVING) return;
    found.offer(slot, similarity);
    if (similarity > this.#best) this.#best = similarity;
  }

  #isFar(similarity: number, factor: number): boolean {
    return 1 - similarity * factor > FAR_FACTOR * (1 - this.#best * factor) + FAR_MORE;
  }

  #listUnseen(from: number): number {
    const { words, listed } = this.#rows.memory;
    const seen = this.#seen;
    const round = this.#round;
    let count = 0;
    const start = this.#links.start(from);
    const end = start + this.#links.count(from);
    for (let at = start; at < end; at++) {
      const slot = words[at];
      if (seen[slot] === round) continue;
      seen[slot] = round;
      listed[count++] = slot;
    }
    return count;
  }

  #begin(): void {
    this.#ahead.size = 0;
    this.#best = -Infinity;
    if (this.#seen.length < this.#rows.end) {
      this.#seen = new Uint8Array(this.#rows.states.length);
      this.#round = 0;
    }
    if (this.#round === ROUNDS_MAX) {
      this.#seen.fill(0);
      this.#round = 0;
    }
    this.#round++;
  }
}
