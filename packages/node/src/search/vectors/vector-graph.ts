/** A proximity graph: each vector links to near ones in all directions, and a search visits only a small part. */
import { CompactVector, type CompactQuery } from "./compact-vector.ts";
import { GraphLinks, LINKS_MAX, GraphRows, LIVING, REMOVED } from "./graph-rows.ts";
import { GraphReview } from "./graph-review.ts";
import { GraphSearch, type Landmarks } from "./graph-search.ts";
import { GraphSweep } from "./graph-sweep.ts";
import { NOWHERE, IdTable } from "./id-table.ts";
import { LinkChoice } from "./link-choice.ts";
import { LISTED_MAX } from "./memory-map.ts";
import type { NearestFew, Neighbour } from "../../engine/vectors/nearest-few.ts";
import type { Reach } from "./reach.ts";
import type { RowForm } from "./row-form.ts";

/** A graph is rebuilt when fewer than one in this many rows is live. */
const SPARSE_SHARE = 2;
/** A vector's similarity to its own codes is 1, apart from rounding. */
const SAME_CODES_MIN = 1 - 1e-5;

export class VectorGraph {
  readonly #rows: GraphRows;
  readonly #ids: GraphIds;
  readonly #search: GraphSearch;
  readonly #linkChoice: LinkChoice;
  readonly #sweep: GraphSweep;
  readonly #review: GraphReview;
  readonly #vector: CompactVector;
  /** `takeAny` has emptied the rows before this one. */
  #taken = 0;

  constructor(form: RowForm, landmarks: Landmarks) {
    this.#rows = new GraphRows(form, LINKS_MAX);
    this.#ids = new GraphIds(this.#rows);
    const links = new GraphLinks(this.#rows);
    this.#search = new GraphSearch(this.#rows, links, landmarks);
    this.#linkChoice = new LinkChoice(this.#rows, links);
    this.#sweep = new GraphSweep(this.#rows, links, this.#linkChoice, (slot) => this.#relink(slot));
    this.#review = new GraphReview(this.#rows, links, this.#search);
    this.#vector = new CompactVector(form);
  }

  get size(): number {
    return this.#ids.size;
  }

  get usedBytes(): number {
    return this.#rows.usedBytes + this.#ids.usedBytes + this.#search.usedBytes;
  }

  get isSparse(): boolean {
    return this.size < this.#rows.end / SPARSE_SHARE;
  }

  has(id: number): boolean {
    return this.#ids.slotOf(id) !== NOWHERE;
  }

  /** Makes room for one more row. Returns false if the address space is full. */
  reserve(): boolean {
    return this.#rows.reserve();
  }

  /** Call `reserve` first. */
  add(id: number, vector: CompactVector): void {
    const near = this.#search.nearVector(vector);
    const twin = this.#twinOf(vector, near);
    if (twin !== NOWHERE) {
      this.#rows.widen(twin, vector);
      this.#ids.join(id, twin);
      return;
    }
    const slot = this.#rows.take(id, vector);
    this.#ids.begin(id, slot);
    this.#linkChoice.join(slot, near);
    this.#search.add(id, slot, vector);
    this.#review.changed();
  }

  remove(id: number): boolean {
    const slot = this.#ids.slotOf(id);
    if (slot === NOWHERE) return false;
    if (this.#ids.leave(id, slot)) {
      this.#sweep.remove(slot);
      this.#search.remove(slot, this.#vector);
      this.#review.changed();
    }
    return true;
  }

  /** Removes some vector into `vector` and returns its ID. The graph must get no new vectors. */
  takeAny(vector: CompactVector): number {
    const slot = this.#rows.states.indexOf(LIVING, this.#taken);
    this.#taken = slot;
    this.#rows.copyTo(vector, slot);
    const id = this.#rows.idOf(slot);
    this.remove(id);
    return id;
  }

  nearest(query: CompactQuery, found: NearestFew, held?: number): void {
    const near = this.#search.nearest(query, found.capacity, held);
    for (let place = 0; place < near.size; place++) {
      const similarity = near.similarities[place];
      if (similarity <= found.worst) break;
      this.#ids.each(near.items[place], (id) => found.offer(id, similarity));
    }
  }

  /** Scans every row. */
  within(query: CompactQuery, reach: Reach, found: Neighbour[]): void {
    const { memory, states, end } = this.#rows;
    memory.ask(query);
    for (let first = 0; first < end; first += LISTED_MAX) {
      const count = Math.min(LISTED_MAX, end - first);
      memory.similarities.scoreRange(first, count);
      for (let slot = first; slot < first + count; slot++) {
        const similarity = memory.scores[slot - first] * query.factor;
        if (states[slot] !== LIVING || !reach.holds(similarity, this.#rows.slackOf(slot))) continue;
        this.#ids.each(slot, (id) => found.push({ id, similarity }));
      }
    }
  }

  some(step: number, ids: number[]): void {
    const { states, end } = this.#rows;
    for (let slot = 0; slot < end; slot += step) {
      if (states[slot] === LIVING) ids.push(this.#rows.idOf(slot));
    }
  }

  /** Does one step of at most `rowCount` rows. Returns false if there was nothing to do. */
  work(rowCount: number): boolean {
    return this.#sweep.step(rowCount) || this.#search.work();
  }

  /** Like `work`, for the lower-priority review. */
  review(rowCount: number): boolean {
    return this.#search.review() || this.#review.step(rowCount);
  }

  #twinOf(vector: CompactVector, near: NearestFew): number {
    for (let place = 0; place < near.size; place++) {
      if (near.similarities[place] < SAME_CODES_MIN) break;
      if (this.#rows.hasCodesOf(vector, near.items[place])) return near.items[place];
    }
    return NOWHERE;
  }

  /** Links a vector that has lost its neighbours as if it were new. */
  #relink(slot: number): void {
    this.#rows.copyTo(this.#vector, slot);
    // Hides the vector from its own search.
    this.#rows.states[slot] = REMOVED;
    const near = this.#search.nearVector(this.#vector);
    this.#rows.states[slot] = LIVING;
    this.#linkChoice.join(slot, near);
  }
}

/**
 * Maps IDs to rows. Vectors with equal codes share a row, because otherwise they would link only to each other and
 * disconnect from the graph.
 */
class GraphIds {
  readonly #rows: GraphRows;
  readonly #slots = new IdTable();
  /** The IDs other than the one stored in the row. */
  readonly #others = new Map<number, Set<number>>();

  constructor(rows: GraphRows) {
    this.#rows = rows;
  }

  get size(): number {
    return this.#slots.size;
  }

  get usedBytes(): number {
    return this.#slots.usedBytes;
  }

  /** Registers the ID of a new row. */
  begin(id: number, slot: number): void {
    this.#slots.set(id, slot);
  }

  join(id: number, slot: number): void {
    this.#slots.set(id, slot);
    this.#others.getOrInsertComputed(slot, () => new Set()).add(id);
  }

  /** Returns `NOWHERE` for an unknown ID. */
  slotOf(id: number): number {
    return this.#slots.get(id);
  }

  /** Returns true if the row has no ID left. */
  leave(id: number, slot: number): boolean {
    this.#slots.delete(id);
    const others = this.#others.get(slot);
    if (others === undefined) return true;
    if (this.#rows.idOf(slot) === id) {
      const [heir] = others;
      this.#rows.setId(slot, heir);
      others.delete(heir);
    } else {
      others.delete(id);
    }
    if (others.size === 0) this.#others.delete(slot);
    return false;
  }

  each(slot: number, meet: (id: number) => void): void {
    meet(this.#rows.idOf(slot));
    this.#others.get(slot)?.forEach(meet);
  }
}
