/** The rows of a graph, each a vector followed by its outgoing links, with the counts of incoming links and the free slots. */
import type { CompactVector } from "./compact-vector.ts";
import { ROWS_AT } from "./memory-map.ts";
import { type RowForm, WORD_BYTES } from "./row-form.ts";
import { similarityKernel } from "./similarity-kernel.ts";
import { VectorMemory } from "./vector-memory.ts";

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

/** A free row has no links, so a search that follows a stale link stops there. */
export const FREE = 0;
export const LIVING = 1;
/** Searches traverse a removed row but do not return it. */
export const REMOVED = 2;
/** Removed, and the links to it are being replaced. */
export const LEAVING = 3;

const ROWS_FIRST = 256;
const GROWTH = 1 / 16;

export class GraphRows {
  readonly form: RowForm;
  readonly memory: VectorMemory = new VectorMemory(similarityKernel());
  /** The state of each slot. */
  states: Uint8Array = new Uint8Array(ROWS_FIRST);
  /** The incoming link count of each slot, maintained by `GraphLinks`. */
  incoming: Uint8Array = new Uint8Array(ROWS_FIRST);
  /** Slots from this one on have never been used. */
  end = 0;
  readonly #words: number;
  readonly #free: number[] = [];

  constructor(form: RowForm, linksMax: number) {
    this.form = form;
    this.#words = form.words + linksMax;
    this.memory.shape(form.blocks, this.#words);
  }

  get usedBytes(): number {
    return this.memory.usedBytes + this.states.byteLength + this.incoming.byteLength;
  }

  /** Makes room for one more row. Returns false if the address space is full. */
  reserve(): boolean {
    if (this.#free.length > 0) return true;
    if (this.end === this.states.length) {
      this.states = longer(this.states);
      this.incoming = longer(this.incoming);
    }
    return this.memory.reserve(this.end + 1, this.#words);
  }

  /** Adds a row without links. Call `reserve` first. */
  take(id: number, vector: CompactVector): number {
    const slot = this.#free.pop() ?? this.end++;
    const row = this.wordOf(slot);
    this.memory.words.set(vector.words, row);
    this.memory.words[row + this.form.idAt] = id;
    this.memory.words[row + this.form.linksAt] = 0;
    this.states[slot] = LIVING;
    return slot;
  }

  free(slot: number): void {
    this.states[slot] = FREE;
    this.#free.push(slot);
  }

  copyTo(vector: CompactVector, slot: number): void {
    const row = this.wordOf(slot);
    vector.words.set(this.memory.words.subarray(row, row + this.form.words));
  }

  hasCodesOf(vector: CompactVector, slot: number): boolean {
    const row = this.wordOf(slot);
    const { words } = this.memory;
    for (let at = 0; at < this.form.scaleAt; at++) {
      if (words[row + at] !== vector.words[at]) return false;
    }
    return true;
  }

  idOf(slot: number): number {
    return this.memory.words[this.wordOf(slot) + this.form.idAt];
  }

  setId(slot: number, id: number): void {
    this.memory.words[this.wordOf(slot) + this.form.idAt] = id;
  }

  scaleOf(slot: number): number {
    return this.memory.floats[this.wordOf(slot) + this.form.scaleAt];
  }

  slackOf(slot: number): number {
    return this.memory.floats[this.wordOf(slot) + this.form.slackAt];
  }

  /** Widens the row's slack for another vector with the same codes, if that is farther from them. */
  widen(slot: number, vector: CompactVector): void {
    const { scaleAt, slackAt } = this.form;
    if (vector.floats[slackAt] <= this.slackOf(slot)) return;
    this.memory.floats[this.wordOf(slot) + scaleAt] = vector.floats[scaleAt]!;
    this.memory.floats[this.wordOf(slot) + slackAt] = vector.floats[slackAt]!;
  }

  /** The row's start in `memory.words`. */
  wordOf(slot: number): number {
    return ROWS_AT / WORD_BYTES + slot * this.#words;
  }
}

function longer(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(Math.ceil(bytes.length * (1 + GROWTH)));
  copy.set(bytes);
  return copy;
}
