/**
 * Removes vectors from a graph. They stay as tombstones until there are many. Then an incremental sweep over all rows
 * redirects links from them to their neighbours, and frees their slots.
 */
import {
  LINKS_MAX,
  LEAVING,
  LIVING,
  REMOVED,
  type GraphLinks,
  type GraphRows,
} from "./graph-rows.ts";
import type { LinkChoice } from "./link-choice.ts";

/**
 * The share of tombstones that starts a sweep. More would cost memory and search time, and fewer would cause needless
 * sweeps.
 */
const REMOVED_SHARE = 1 / 8;
const REMOVED_MIN = 32;
/** A vector with fewer link candidates than this is relinked from scratch. */
const CHOICE_MIN = 8;
/** Relinking costs as much as repairing this many rows. */
const RELINK_ROWS = 8;

export class GraphSweep {
  readonly #rows: GraphRows;
  readonly #links: GraphLinks;
  readonly #linkChoice: LinkChoice;
  /** Links a vector as if it were new. */
  readonly #relink: (slot: number) => void;
  readonly #choice = new Set<number>();
  #removed: number[] = [];
  #leaving: number[] = [];
  #next = 0;
  /** The remaining budget of the current step. */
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

  /** Processes at most `rowCount` rows. Returns false if there was nothing to do. */
  step(rowCount: number): boolean {
    if (this.#leaving.length === 0 && !this.#begin()) return false;
    this.#rowsLeft = rowCount;
    const isRepaired = this.#next === this.#rows.end;
    while (this.#rowsLeft-- > 0) {
      if (isRepaired) {
        if (this.#leaving.length === 0) break;
        this.#free(this.#leaving.pop()!);
      } else {
        if (this.#next === this.#rows.end) break;
        this.#repair(this.#next++);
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

  /** Also relinks vectors that were reachable only through this one. */
  #free(slot: number): void {
    const links = this.#links.of(slot).slice();
    this.#links.set(slot, new Uint32Array(0));
    this.#rows.free(slot);
    for (const other of links) {
      const isLost = this.#rows.states[other] === LIVING && !this.#links.isLinked(other);
      if (isLost) this.#relinkCharged(other);
    }
  }

  #repair(slot: number): void {
    if (this.#rows.states[slot] !== LIVING || !this.#collectChoice(slot)) return;
    if (this.#choice.size < CHOICE_MIN) {
      this.#relinkCharged(slot);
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

  #relinkCharged(slot: number): void {
    this.#rowsLeft -= RELINK_ROWS;
    this.#relink(slot);
  }

  /** Collects the row's live neighbours, and those of its leaving neighbours. Returns false if none is leaving. */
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
