/**
 * Looks for the vectors of a graph, one after the other, and makes a way to each that is not found. Links go to near ones, so nothing
 * may lead from one crowd to another, as from the prompts of one template to those of the next; and what was found when it came
 * can be hidden by what came later.
 */
import { CompactVector } from "./compact-vector.ts";
import { type GraphLinks, LINKS_MAX } from "./graph-links.ts";
import { type GraphRows, LIVING } from "./graph-rows.ts";
import type { GraphSearch } from "./graph-search.ts";

/** For each vector that comes or goes so many are looked for: more than one to get round, and a graph that does not change comes to rest. */
const ROWS_PER_CHANGE = 2;
/** What a search holds, and a second one where the first has failed. Less than a query does, which is only near the vector and has to find it as well. */
const HELD: readonly number[] = [12, 32];
/** So many of those at which the search has ended get a link to it. */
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

  /** Looks at so many rows at most. False: nothing is to be done. */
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

  /** False: it is not found, and none of those that are has room for a link. */
  #leadTo(slot: number, held: number): boolean {
    const { items, size } = this.#search.glance(this.#vector, held);
    const ends = items.subarray(0, size);
    if (ends.some((end) => end === slot || this.#links.has(end, slot))) return true;
    const withRoom = ends.filter((end) => this.#links.count(end) < LINKS_MAX);
    for (const end of withRoom.subarray(0, WAYS)) this.#links.add(end, slot);
    return withRoom.length > 0;
  }
}
