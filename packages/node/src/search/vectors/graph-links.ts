/** The outgoing links of each vector in a graph, and the counts of incoming links. */
import type { GraphRows } from "./graph-rows.ts";

/** With this many links, rows of 384, 768 and 1,536 dimensions are aligned to 64-byte cache lines. */
export const LINKS_MAX = 28;
/** The incoming count saturates at this value. */
const INCOMING_MANY = 255;

export class GraphLinks {
  readonly #rows: GraphRows;

  constructor(rows: GraphRows) {
    this.#rows = rows;
  }

  count(slot: number): number {
    return this.#rows.memory.words[this.start(slot) - 1];
  }

  /** The word index of the first link. The count is in the preceding word. */
  start(slot: number): number {
    return this.#rows.wordOf(slot) + this.#rows.form.words;
  }

  /** A view, valid until the next change. */
  of(slot: number): Uint32Array {
    const start = this.start(slot);
    return this.#rows.memory.words.subarray(start, start + this.count(slot));
  }

  has(slot: number, to: number): boolean {
    const { words } = this.#rows.memory;
    const start = this.start(slot);
    const end = start + this.count(slot);
    for (let at = start; at < end; at++) {
      if (words[at] === to) return true;
    }
    return false;
  }

  /** Whether the slot has an incoming link. */
  isLinked(slot: number): boolean {
    return this.#rows.incoming[slot] > 0;
  }

  add(slot: number, to: number): void {
    const { words } = this.#rows.memory;
    const start = this.start(slot);
    words[start + words[start - 1]] = to;
    words[start - 1]++;
    this.#count(to, 1);
  }

  set(slot: number, links: Uint32Array): void {
    const { words } = this.#rows.memory;
    const start = this.start(slot);
    for (const to of this.of(slot)) this.#count(to, -1);
    words.set(links, start);
    words[start - 1] = links.length;
    for (const to of links) this.#count(to, 1);
  }

  #count(slot: number, change: number): void {
    const { incoming } = this.#rows;
    if (incoming[slot] < INCOMING_MANY) incoming[slot] += change;
  }
}
