/**
 * Finds what is near in a graph: by landmarks the region, then along the links. Landmarks are one in 128 of the vectors, in a
 * collection of their own, which becomes a graph with landmarks itself when it is large.
 */
import { CompactQuery } from "./compact-query.ts";
import type { CompactVector } from "./compact-vector.ts";
import type { GraphLinks } from "./graph-links.ts";
import { type GraphRows, LIVING } from "./graph-rows.ts";
import { GraphWalk } from "./graph-walk.ts";
import { NOWHERE } from "./id-table.ts";
import { mixedNumber } from "./mixed-number.ts";
import { NearestFew } from "./nearest-few.ts";

/** A few vectors of a graph, by which the way into it is found. */
export interface Landmarks {
  readonly size: number;
  readonly usedBytes: number;
  add(id: number, vector: CompactVector): void;
  remove(id: number): boolean;
  /** `held`: how many of the best a walk holds, where they are a graph. */
  nearest(query: CompactQuery, found: NearestFew, held: number): void;
  work(): boolean;
  review(): boolean;
}

const LANDMARK_SHARE = 128;
/** Landmarks that a search begins at. */
const ENTRIES = 4;
/** A search holds so many of the best while it goes on: with more it misses less, and takes longer. */
const HELD_MIN = 192;
/** The same where the walk ends once the best is far ahead: only those that find nothing near go so far. */
const HELD_FOR_BEST = 320;
/** The same for the neighbours of a new vector. */
const HELD_LINKING = 72;
/** The same among landmarks, of which near ones do as well as the nearest. */
const HELD_LANDMARKS = 16;

export class GraphSearch {
  /** Slots to which no way could be made: each query looks at them. */
  readonly strays: Set<number> = new Set();
  readonly #rows: GraphRows;
  readonly #landmarks: Landmarks;
  readonly #walk: GraphWalk;
  readonly #query: CompactQuery;
  readonly #entries = new NearestFew();
  readonly #near = new NearestFew();

  constructor(rows: GraphRows, links: GraphLinks, landmarks: Landmarks) {
    this.#rows = rows;
    this.#landmarks = landmarks;
    this.#walk = new GraphWalk(rows, links);
    this.#query = new CompactQuery(rows.form.dimensions);
  }

  get usedBytes(): number {
    return this.#walk.usedBytes + this.#landmarks.usedBytes;
  }

  /** Which vectors are landmarks follows from their ids, so that all nodes have the same. */
  add(id: number, slot: number, vector: CompactVector): void {
    const isLandmark = mixedNumber(id) % LANDMARK_SHARE === 0 || this.#landmarks.size === 0;
    if (isLandmark) this.#landmarks.add(slot, vector);
  }

  /** @param vector is written over */
  remove(slot: number, vector: CompactVector): void {
    this.strays.delete(slot);
    this.#landmarks.remove(slot);
    if (this.#landmarks.size > 0) return;
    const other = this.#rows.states.indexOf(LIVING);
    if (other === NOWHERE) return;
    this.#rows.copyTo(vector, other);
    this.#landmarks.add(other, vector);
  }

  /** Slots, best first, with similarities as the query has them. They last until the next search. */
  nearest(
    query: CompactQuery,
    count: number,
    held: number = query.wantsBest ? HELD_FOR_BEST : HELD_MIN,
  ): NearestFew {
    const near = this.#search(query, count, held);
    this.#walk.lookAt(this.strays, near);
    return near.sort();
  }

  /** What a new vector may be linked with, with true similarities. */
  nearVector(vector: CompactVector): NearestFew {
    this.#query.repeat(vector);
    const near = this.#search(this.#query, HELD_LINKING, HELD_LINKING).sort();
    near.scale(this.#query.factor);
    return near;
  }

  /** Where a short search for a vector ends. */
  glance(vector: CompactVector, held: number): NearestFew {
    this.#query.repeat(vector);
    return this.#search(this.#query, held, held).sort();
  }

  work(): boolean {
    return this.#landmarks.work();
  }

  review(): boolean {
    return this.#landmarks.review();
  }

  #search(query: CompactQuery, count: number, held: number): NearestFew {
    this.#landmarks.nearest(query, this.#entries.reset(ENTRIES), HELD_LANDMARKS);
    this.#rows.memory.ask(query);
    this.#walk.nearest(query, this.#entries, held, this.#near.reset(count));
    return this.#near;
  }
}
