/** A flat array of vectors, all of which every search scores. */
import type { CompactQuery, CompactVector } from "./compact-vector.ts";
import { IdTable, NOWHERE } from "./id-table.ts";
import { LISTED_MAX, ROWS_AT } from "./memory-map.ts";
import type { NearestFew, Neighbour } from "../../engine/vectors/nearest-few.ts";
import type { Reach } from "./reach.ts";
import { WORD_BYTES, type RowForm } from "./row-form.ts";
import { VectorMemory } from "./vector-memory.ts";
import { similarityKernel } from "./similarity-kernel.ts";
import { PAGE_BYTES } from "../../engine/vectors/web-assembly.ts";

const GROWTH = 1.25;
/** The array shrinks when less than this share of it is used. */
const FILL_MIN = 0.25;
const ROWS_FIRST = 4;

export class ScannedVectors {
  readonly #form: RowForm;
  readonly #slots = new IdTable();
  readonly #chunkRows: number;
  #words: Uint32Array;
  #floats: Float32Array;

  constructor(form: RowForm) {
    this.#form = form;
    this.#chunkRows = Math.floor(CHUNK_BYTES / WORD_BYTES / form.words);
    this.#words = new Uint32Array(0);
    this.#floats = new Float32Array(0);
  }

  get size(): number {
    return this.#slots.size;
  }

  get usedBytes(): number {
    return this.#words.byteLength + this.#slots.usedBytes;
  }

  has(id: number): boolean {
    return this.#slots.get(id) !== NOWHERE;
  }

  add(id: number, vector: CompactVector): void {
    forgetRows(this);
    const slot = this.size;
    const start = slot * this.#form.words;
    if (start === this.#words.length) this.#resize();
    this.#words.set(vector.words, start);
    this.#words[start + this.#form.idAt] = id;
    this.#slots.set(id, slot);
  }

  /** The last row moves into the gap. */
  remove(id: number): boolean {
    const slot = this.#slots.get(id);
    if (slot === NOWHERE) return false;
    const { words } = this.#form;
    const last = this.size - 1;
    forgetRows(this);
    this.#slots.delete(id);
    if (slot !== last) {
      this.#words.copyWithin(slot * words, last * words, (last + 1) * words);
      this.#slots.set(this.#idOf(slot), slot);
    }
    this.#shrink();
    return true;
  }

  /** Removes the last row into `vector`, and returns its ID. */
  takeLast(vector: CompactVector): number {
    const slot = this.size - 1;
    const { words } = this.#form;
    vector.words.set(this.#words.subarray(slot * words, (slot + 1) * words));
    const id = this.#idOf(slot);
    forgetRows(this);
    this.#slots.delete(id);
    this.#shrink();
    return id;
  }

  /** Removes and returns all rows, with their IDs (row-form.ts). */
  takeAll(): Uint32Array {
    const rows = this.#words.slice(0, this.size * this.#form.words);
    forgetRows(this);
    this.#slots.clear();
    this.#resize();
    return rows;
  }

  nearest(query: CompactQuery, found: NearestFew): void {
    this.#score(query, (scores, first, count) => {
      for (let place = 0; place < count; place++) {
        const similarity = scores[place];
        if (similarity > found.worst) found.offer(this.#idOf(first + place), similarity);
      }
    });
  }

  within(query: CompactQuery, reach: Reach, found: Neighbour[]): void {
    const { words, slackAt } = this.#form;
    this.#score(query, (scores, first, count) => {
      for (let place = 0; place < count; place++) {
        const slot = first + place;
        const similarity = scores[place] * query.factor;
        const slack = this.#floats[slot * words + slackAt];
        if (reach.holds(similarity, slack)) found.push({ id: this.#idOf(slot), similarity });
      }
    });
  }

  some(step: number, ids: number[]): void {
    for (let slot = 0; slot < this.size; slot += step) ids.push(this.#idOf(slot));
  }

  #score(
    query: CompactQuery,
    read: (scores: Float32Array, first: number, count: number) => void,
  ): void {
    for (let chunk = 0; chunk < this.size; chunk += this.#chunkRows) {
      const end = Math.min(chunk + this.#chunkRows, this.size);
      const memory = this.#load(chunk, end);
      memory.ask(query);
      for (let first = chunk; first < end; first += LISTED_MAX) {
        const count = Math.min(LISTED_MAX, end - first);
        memory.similarities.scoreRange(first - chunk, count);
        read(memory.scores, first, count);
      }
    }
  }

  #load(first: number, end: number): VectorMemory {
    const { words } = this.#form;
    const rows = this.#words.subarray(first * words, end * words);
    return loadRows(this.#form, rows, end - first === this.size ? this : null);
  }

  #idOf(slot: number): number {
    return this.#words[slot * this.#form.words + this.#form.idAt];
  }

  #shrink(): void {
    const rows = this.#words.length / this.#form.words;
    if (rows > ROWS_FIRST && this.size < rows * FILL_MIN) this.#resize();
  }

  #resize(): void {
    const rows = Math.max(ROWS_FIRST, Math.ceil(this.size * GROWTH));
    const words = new Uint32Array(rows * this.#form.words);
    words.set(this.#words.subarray(0, this.size * this.#form.words));
    this.#words = words;
    this.#floats = new Float32Array(words.buffer);
  }
}

/** Rows are copied in chunks of this size, so that they are still in the CPU cache when scored. */
const CHUNK_BYTES: number = 1024 * 1024;
/** The memory never grows, because that would detach its buffer. */
const PAGES = Math.ceil((ROWS_AT + CHUNK_BYTES) / PAGE_BYTES);

let memory: VectorMemory | undefined;
/** The owner whose rows are all loaded and unchanged. */
let holder: object | null = null;

/**
 * Copies rows into the thread's shared scoring memory. A process has address space for only about 13,000 WebAssembly
 * memories, and there may be a space per tenant.
 * @param rows at most CHUNK_BYTES
 * @param owner the owner if these are all its rows, or else null
 */
function loadRows(form: RowForm, rows: Uint32Array, owner: object | null): VectorMemory {
  memory ??= new VectorMemory(similarityKernel(PAGES));
  if (owner !== null && owner === holder) return memory;
  memory.shape(form.blocks, form.words);
  memory.setRows(rows);
  holder = owner;
  return memory;
}

/** Call when the owner's rows change. */
function forgetRows(owner: object): void {
  if (owner === holder) holder = null;
}
