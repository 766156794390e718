/** Vectors with links to some that are near them, in all directions. A search goes along the links and sees a small part of them. */
import type { CompactQuery } from "./compact-query.ts";
import { CompactVector } from "./compact-vector.ts";
import { GraphLinks, LINKS_MAX } from "./graph-links.ts";
import { GraphReview } from "./graph-review.ts";
import { GraphRows, LIVING, REMOVED } from "./graph-rows.ts";
import { GraphSearch, type Landmarks } from "./graph-search.ts";
import { GraphSweep } from "./graph-sweep.ts";
import { NOWHERE, IdTable } from "./id-table.ts";
import { LinkChoice } from "./link-choice.ts";
import { LISTED_MAX } from "./memory-map.ts";
import type { NearestFew, Neighbour } from "./nearest-few.ts";
import type { Reach } from "./reach.ts";
import type { RowForm } from "./row-form.ts";

/** A graph that has a living vector in less than one of so many rows is not worth its memory. */
const SPARSE_SHARE = 2;
/** The product of a vector with its own codes is 1, but for rounding. */
const SAME_CODES_MIN = 1 - 1e-5;

export class VectorGraph {
  readonly #rows: GraphRows;
  readonly #ids: GraphIds;
  readonly #search: GraphSearch;
  readonly #linkChoice: LinkChoice;
  readonly #sweep: GraphSweep;
  readonly #review: GraphReview;
  readonly #vector: CompactVector;
  /** Rows before this one have been taken out. */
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

  /** Few of the rows have a living vector. */
  get isSparse(): boolean {
    return this.size < this.#rows.end / SPARSE_SHARE;
  }

  has(id: number): boolean {
    return this.#ids.slotOf(id) !== NOWHERE;
  }

  /** Makes room for one more. False: it is more than can be addressed. */
  reserve(): boolean {
    return this.#rows.reserve();
  }

  /** After `reserve`. */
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

  /** Takes out any one, from a graph that gets no new ones. Returns its id. */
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

  /** Looks at every row. */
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

  /** One small step, with `rowCount` rows at most. False: nothing is to be done. */
  work(rowCount: number): boolean {
    return this.#sweep.step(rowCount) || this.#search.work();
  }

  /** The same for what may wait until all else is done. */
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

  /** Finds neighbours for a vector that has lost its own, as if it were new. */
  #relink(slot: number): void {
    this.#rows.copyTo(this.#vector, slot);
    // It is not to find itself.
    this.#rows.states[slot] = REMOVED;
    const near = this.#search.nearVector(this.#vector);
    this.#rows.states[slot] = LIVING;
    this.#linkChoice.join(slot, near);
  }
}

/**
 * Whose vector is in which row of a graph. Vectors with the same codes share a row: they would link to each other only, and
 * nobody would find the way out of such a crowd or into it.
 */
class GraphIds {
  readonly #rows: GraphRows;
  readonly #slots = new IdTable();
  /** Ids besides that in the row. */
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

  /** For the id that the row was made with. */
  begin(id: number, slot: number): void {
    this.#slots.set(id, slot);
  }

  join(id: number, slot: number): void {
    this.#slots.set(id, slot);
    const others = this.#others.get(slot);
    if (others === undefined) this.#others.set(slot, new Set([id]));
    else others.add(id);
  }

  /** `NOWHERE` for an id that is not there. */
  slotOf(id: number): number {
    return this.#slots.get(id);
  }

  /** True: the row has no id any more. */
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
