/**
 * Searches for each vector of a graph in turn, and adds links to those that are not found. Links connect near vectors,
 * so clusters (such as prompts from different templates) can be disconnected, and later inserts can hide earlier
 * vectors.
 */
import { CompactVector } from "./compact-vector.ts";
import { LINKS_MAX, LIVING, type GraphLinks, type GraphRows } from "./graph-rows.ts";
import type { GraphSearch } from "./graph-search.ts";

/**
 * Rows reviewed per insert or removal. More than one, so that the review completes its rounds; an unchanged graph needs
 * no work.
 */
const ROWS_PER_CHANGE = 2;
/**
 * Beam widths of the first attempt and the retry. They are smaller than a query's, which is only near the vector and
 * must find it too.
 */
const HELD: readonly number[] = [12, 32];
/** This many of the search's results get a link to the missed vector. */
const WAYS = 2;

export class GraphReview {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  readonly #search: GraphSearch;
  readonly #vector: CompactVector;
  #dueCount = 0;
  #slot = 0;

  constructor(rows: GraphRows, links: GraphLinks, search: GraphSearch) {
    this.#rows = rows;
    this.#links = links;
    this.#search = search;
    this.#vector = new CompactVector(rows.form);
  }

  changed(): void {
    this.#dueCount = Math.min(this.#dueCount + ROWS_PER_CHANGE, this.#rows.end);
  }

  /** Reviews at most `rowCount` rows. Returns false if there was nothing to do. */
  step(rowCount: number): boolean {
    const count = Math.min(rowCount, this.#dueCount);
    this.#dueCount -= count;
    for (let left = count; left > 0; left--) {
      this.#slot = (this.#slot + 1) % this.#rows.end;
      if (this.#rows.states[this.#slot] === LIVING) this.#lookFor(this.#slot);
    }
    return count > 0;
  }

  #lookFor(slot: number): void {
    this.#rows.copyTo(this.#vector, slot);
    if (HELD.some((held) => this.#leadTo(slot, held))) this.#search.strays.delete(slot);
    else this.#search.strays.add(slot);
  }

  /** Returns false if the vector is not found and no result has room for a link to it. */
  #leadTo(slot: number, held: number): boolean {
    const { items, size } = this.#search.glance(this.#vector, held);
    const ends = items.subarray(0, size);
    if (ends.some((end) => end === slot || this.#links.has(end, slot))) return true;
    const withRoom = ends.filter((end) => this.#links.count(end) < LINKS_MAX);
    for (const end of withRoom.subarray(0, WAYS)) this.#links.add(end, slot);
    return withRoom.length > 0;
  }
}
