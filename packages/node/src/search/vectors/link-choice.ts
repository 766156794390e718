/** Chooses which vectors of a graph are linked. */
import { LINKS_MAX, type GraphLinks, type GraphRows } from "./graph-rows.ts";
import { NearestFew } from "../../engine/vectors/nearest-few.ts";

/** The most links that a new vector makes, which leaves room for links back. */
const LINKS_NEW = 16;
/**
 * The fewest links. A vector at the centre of a cluster is nearer to all others than they are to each other. They would
 * link only to it, and it cannot link back to all.
 */
const LINKS_MIN = 10;
/** Incoming links that are preserved if there is room. With just one, two vectors could link only to each other. */
const INCOMING_MIN = 4;
/** Candidates considered when links are chosen again. */
const CONSIDERED_MAX = 64;

export class LinkChoice {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  readonly #considered = new NearestFew();

  constructor(rows: GraphRows, links: GraphLinks) {
    this.#rows = rows;
    this.#links = links;
  }

  /** @param near live vectors, best first, with their scaled similarities to the vector in `slot` */
  join(slot: number, near: NearestFew): void {
    const chosen = this.#choose(near, LINKS_NEW);
    this.#links.set(slot, chosen);
    for (const other of chosen) this.#linkBack(other, slot);
  }

  /** Chooses links among the first `count` listed rows, and returns them. */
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

  /** Keeps links to vectors with few incoming ones, which could otherwise become unreachable. */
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
   * HNSW's heuristic: takes candidates that are nearer to the vector than to any already chosen, so that links point in
   * all directions and out of clusters. The nearest others fill up to `LINKS_MIN`.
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
