/**
 * Searches a graph: landmarks locate the region, and a walk follows the links from there. One vector in 128 is a
 * landmark. Landmarks have their own collection, which becomes a graph with landmarks when it is large.
 */
import { CompactQuery, type CompactVector } from "./compact-vector.ts";
import { LIVING, type GraphLinks, type GraphRows } from "./graph-rows.ts";
import { GraphWalk } from "./graph-walk.ts";
import { NOWHERE } from "./id-table.ts";
import { mixedNumber } from "../../engine/vectors/mixed-number.ts";
import { NearestFew } from "../../engine/vectors/nearest-few.ts";

/** The entry points of a graph. */
export interface Landmarks {
  readonly size: number;
  readonly usedBytes: number;
  add(id: number, vector: CompactVector): void;
  remove(id: number): boolean;
  /** `held` is the beam width if the landmarks form a graph. */
  nearest(query: CompactQuery, found: NearestFew, held: number): void;
  work(): boolean;
  review(): boolean;
}

const LANDMARK_SHARE = 128;
/** The number of landmarks at which a search starts. */
const ENTRIES = 4;
/** The beam width (HNSW's ef). A larger one misses less and takes longer. */
const HELD_MIN = 192;
/** The beam width for a single nearest result. Such walks stop early, so only queries with no near match use all of it. */
const HELD_FOR_BEST = 320;
/** The beam width for finding a new vector's neighbours. */
const HELD_LINKING = 72;
/** The beam width among landmarks, where any near one will do. */
const HELD_LANDMARKS = 16;

export class GraphSearch {
  /** Slots that could not be made reachable. Every query scores them. */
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

  /** Landmarks are chosen by ID, so that the choice is deterministic. */
  add(id: number, slot: number, vector: CompactVector): void {
    const isLandmark = mixedNumber(id) % LANDMARK_SHARE === 0 || this.#landmarks.size === 0;
    if (isLandmark) this.#landmarks.add(slot, vector);
  }

  /** @param vector scratch space, which is overwritten */
  remove(slot: number, vector: CompactVector): void {
    this.strays.delete(slot);
    this.#landmarks.remove(slot);
    if (this.#landmarks.size > 0) return;
    const other = this.#rows.states.indexOf(LIVING);
    if (other === NOWHERE) return;
    this.#rows.copyTo(vector, other);
    this.#landmarks.add(other, vector);
  }

  /** Slots, best first, with unscaled scores. The result is valid until the next search. */
  nearest(
    query: CompactQuery,
    count: number,
    held: number = query.wantsBest ? HELD_FOR_BEST : HELD_MIN,
  ): NearestFew {
    const near = this.#search(query, count, held);
    this.#walk.lookAt(this.strays, near);
    return near.sort();
  }

  /** Link candidates for a new vector, with scaled similarities. */
  nearVector(vector: CompactVector): NearestFew {
    this.#query.repeat(vector);
    const near = this.#search(this.#query, HELD_LINKING, HELD_LINKING).sort();
    near.scale(this.#query.factor);
    return near;
  }

  /** The results of a short search for the vector. */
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
