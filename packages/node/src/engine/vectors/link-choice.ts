/** Chooses which vectors of a graph are linked. */
import { type GraphLinks, LINKS_MAX } from "./graph-links.ts";
import type { GraphRows } from "./graph-rows.ts";
import { NearestFew } from "./nearest-few.ts";

/** A new vector links to so many at most: others will link to it. */
const LINKS_NEW = 16;
/**
 * And to so many at least. One in the middle of a crowd is nearer to all others than they are to each other: they would link to it
 * alone, and it can not link back to all.
 */
const LINKS_MIN = 10;
/** Links to a vector that are kept where there is room: with one, two vectors that link to each other would do. */
const INCOMING_MIN = 4;
/** So many are considered when links are chosen anew. */
const CONSIDERED_MAX = 64;

export class LinkChoice {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  readonly #considered = new NearestFew();

  constructor(rows: GraphRows, links: GraphLinks) {
    this.#rows = rows;
    this.#links = links;
  }

  /** @param near living vectors, best first, with their true similarities to that in `slot` */
  join(slot: number, near: NearestFew): void {
    const chosen = this.#choose(near, LINKS_NEW);
    this.#links.set(slot, chosen);
    for (const other of chosen) this.#linkBack(other, slot);
  }

  /** Chooses links among the first `count` that the memory lists, and returns them. */
  choose(slot: number, count: number): Uint32Array {
    const { memory } = this.#rows;
    memory.similarities.repeatRow(slot);
    memory.similarities.scoreListed(count);
    const { listed, scores } = memory;
    const scale = this.#rows.scaleOf(slot);
    const considered = this.#considered.reset(CONSIDERED_MAX);
    for (let place = 0; place < count; place++) {
      considered.offer(listed[place], scores[place] * scale);
    }
    const chosen = this.#choose(considered.sort(), LINKS_MAX);
    this.#links.set(slot, chosen);
    this.#keepFound(slot);
    return chosen;
  }

  /** Nobody is left without links to it: it could not be found any more. */
  #keepFound(slot: number): void {
    const { items, size } = this.#considered;
    for (let place = 0; place < size && this.#links.count(slot) < LINKS_MAX; place++) {
      const other = items[place];
      const isRare = this.#rows.incoming[other] < INCOMING_MIN;
      if (isRare && !this.#links.has(slot, other)) this.#links.add(slot, other);
    }
  }

  #linkBack(from: number, to: number): void {
    if (this.#links.has(from, to)) return;
    const count = this.#links.count(from);
    if (count < LINKS_MAX) {
      this.#links.add(from, to);
      return;
    }
    const { listed } = this.#rows.memory;
    listed.set(this.#links.of(from));
    listed[count] = to;
    this.choose(from, count + 1);
  }

  /**
   * Those that are nearer to the vector than to any that was chosen before. So links go in all directions, also out of a crowd
   * of vectors that are much alike. Where these are few, the nearest of the others too.
   */
  #choose(near: NearestFew, countMax: number): Uint32Array {
    const { memory } = this.#rows;
    const { listed } = memory;
    const { items, similarities, size } = near;
    let count = 0;
    for (let place = 0; place < size && count < countMax; place++) {
      const slot = items[place];
      if (!this.#isNearChosen(slot, similarities[place], count)) listed[count++] = slot;
    }
    const spread = listed.subarray(0, count);
    for (let place = 0; place < size && count < LINKS_MIN; place++) {
      if (!spread.includes(items[place])) listed[count++] = items[place];
    }
    return listed.slice(0, count);
  }

  #isNearChosen(slot: number, similarity: number, count: number): boolean {
    if (count === 0) return false;
    const { memory } = this.#rows;
    memory.similarities.repeatRow(slot);
    memory.similarities.scoreListed(count);
    const scale = this.#rows.scaleOf(slot);
    for (let place = 0; place < count; place++) {
      if (memory.scores[place] * scale > similarity) return true;
    }
    return false;
  }
}
