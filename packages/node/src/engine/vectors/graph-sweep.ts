/**
 * Takes removed vectors out of a graph. They stay as passages until there are many; then a sweep over all rows, in small steps,
 * leads links that end at them on to their neighbours. After it nothing links to them, and their slots are free.
 */
import { type GraphLinks, LINKS_MAX } from "./graph-links.ts";
import { type GraphRows, LEAVING, LIVING, REMOVED } from "./graph-rows.ts";
import type { LinkChoice } from "./link-choice.ts";

/** Of all rows. More cost memory and time in searches, fewer a sweep for little. */
const REMOVED_SHARE = 1 / 8;
const REMOVED_MIN = 32;
/** A vector with fewer to choose from has lost its surroundings. */
const CHOICE_MIN = 8;
/** To find neighbours anew takes as long as to mend so many rows. */
const ANEW_ROWS = 8;

export class GraphSweep {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  readonly #linkChoice: LinkChoice;
  /** Finds neighbours for a vector as if it were new. */
  readonly #relink: (slot: number) => void;
  readonly #choice = new Set<number>();
  #removed: number[] = [];
  #leaving: number[] = [];
  #next = 0;
  /** Of this step. */
  #rowsLeft = 0;

  constructor(
    rows: GraphRows,
    links: GraphLinks,
    linkChoice: LinkChoice,
    relink: (slot: number) => void,
  ) {
    this.#rows = rows;
    this.#links = links;
    this.#linkChoice = linkChoice;
    this.#relink = relink;
  }

  remove(slot: number): void {
    this.#rows.states[slot] = REMOVED;
    this.#removed.push(slot);
  }

  /** Looks at so many rows, or at fewer that take longer. False: nothing is to be done. */
  step(rowCount: number): boolean {
    if (this.#leaving.length === 0 && !this.#begin()) return false;
    this.#rowsLeft = rowCount;
    const isMended = this.#next === this.#rows.end;
    while (this.#rowsLeft-- > 0) {
      if (isMended) {
        if (this.#leaving.length === 0) break;
        this.#free(this.#leaving.pop()!);
      } else {
        if (this.#next === this.#rows.end) break;
        this.#mend(this.#next++);
      }
    }
    return true;
  }

  #begin(): boolean {
    const due = Math.max(REMOVED_MIN, this.#rows.end * REMOVED_SHARE);
    if (this.#removed.length < due) return false;
    this.#leaving = this.#removed;
    this.#removed = [];
    for (const slot of this.#leaving) this.#rows.states[slot] = LEAVING;
    this.#next = 0;
    return true;
  }

  /** Whoever was found by its links only gets new ones. */
  #free(slot: number): void {
    const links = this.#links.of(slot).slice();
    this.#links.set(slot, new Uint32Array(0));
    this.#rows.free(slot);
    for (const other of links) {
      const isLost = this.#rows.states[other] === LIVING && !this.#links.isLinked(other);
      if (isLost) this.#linkAnew(other);
    }
  }

  #mend(slot: number): void {
    if (this.#rows.states[slot] !== LIVING || !this.#collectChoice(slot)) return;
    if (this.#choice.size < CHOICE_MIN) {
      this.#linkAnew(slot);
      return;
    }
    const { listed } = this.#rows.memory;
    let count = 0;
    for (const other of this.#choice) listed[count++] = other;
    for (const other of this.#linkChoice.choose(slot, count)) {
      const hasRoom = this.#links.count(other) < LINKS_MAX;
      if (hasRoom && !this.#links.has(other, slot)) this.#links.add(other, slot);
    }
  }

  #linkAnew(slot: number): void {
    this.#rowsLeft -= ANEW_ROWS;
    this.#relink(slot);
  }

  /** The living ones that it has links to, and those behind others that leave. False: none of them leaves. */
  #collectChoice(slot: number): boolean {
    this.#choice.clear();
    let anyLeaves = false;
    for (const other of this.#links.of(slot)) {
      if (this.#rows.states[other] === LEAVING) {
        anyLeaves = true;
        for (const behind of this.#links.of(other)) this.#consider(behind, slot);
      } else {
        this.#consider(other, slot);
      }
    }
    return anyLeaves;
  }

  #consider(other: number, slot: number): void {
    if (other !== slot && this.#rows.states[other] === LIVING) this.#choice.add(other);
  }
}
