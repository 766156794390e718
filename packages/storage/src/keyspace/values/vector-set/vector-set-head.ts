/**
 * What the entry of a vector set's key holds: where its trees begin, and what all its elements have in common.
 *
 *   | names | rows | quantization | links u16 | dimensions u32 | input dimensions u32 | number of the set 48 bits |
 *   | newest id 48 bits | elements with an attribute 48 bits |
 *
 * The trees: `names` has the id of each element by its name, `rows` has what is known of it by its id.
 */
import type { EntryRef } from "../../entries/ports.ts";
import type { LiveEntries } from "../../entries/live-entries.ts";
import { PAGE_ID_BYTES, readPageId, writePageId } from "../../pages/page-id.ts";
import { TREE_ROOT_BYTES, TreeRoot } from "../../pages/tree-root.ts";

const OFFSET_FORM: number = 2 * TREE_ROOT_BYTES;
const OFFSET_COUNTERS: number = OFFSET_FORM + 11;
export const VECTOR_SET_HEAD_BYTES: number = OFFSET_COUNTERS + 3 * PAGE_ID_BYTES;

/** How the numbers of vectors are kept. The values stand in snapshots, and are those of Redis. */
export const Quantization = {
  /** As floats. */
  None: 0,
  /** In eight bits each. */
  Byte: 1,
  /** Whether they are above 0. */
  Bit: 2,
} as const;
export type Quantization = (typeof Quantization)[keyof typeof Quantization];

/** What is said when a set is made, and holds for all its elements. */
export interface VectorForm {
  readonly quantization: Quantization;
  /** Of each element in the graph that Redis would make (M). */
  readonly links: number;
  /** Of the vectors that are kept. */
  readonly dimensions: number;
  /** Of those that clients send, where they are reduced; else 0. */
  readonly inputDimensions: number;
}

export class VectorSetHead implements VectorForm {
  ref: EntryRef = 0;
  readonly names: TreeRoot = new TreeRoot();
  readonly rows: TreeRoot = new TreeRoot();
  quantization: Quantization = Quantization.None;
  links = 0;
  dimensions = 0;
  inputDimensions = 0;
  /** No other set has it, or had it since all keys were removed. */
  uid = 0;
  newestId = 0;
  attributes = 0;

  /** Of a set without elements. */
  begin(form: VectorForm): void {
    this.names.clear();
    this.rows.clear();
    this.quantization = form.quantization;
    this.links = form.links;
    this.dimensions = form.dimensions;
    this.inputDimensions = form.inputDimensions;
    this.uid = 0;
    this.newestId = 0;
    this.attributes = 0;
  }

  read(live: LiveEntries, ref: EntryRef): this {
    const { entries } = live.store;
    const buffer = entries.valueBuffer(ref);
    const start = entries.valueStart(ref);
    this.ref = ref;
    this.names.read(buffer, start);
    this.rows.read(buffer, start + TREE_ROOT_BYTES);
    const form = start + OFFSET_FORM;
    this.quantization = buffer[form] as Quantization;
    this.links = buffer.readUInt16LE(form + 1);
    this.dimensions = buffer.readUInt32LE(form + 3);
    this.inputDimensions = buffer.readUInt32LE(form + 7);
    const counters = start + OFFSET_COUNTERS;
    this.uid = readPageId(buffer, counters);
    this.newestId = readPageId(buffer, counters + PAGE_ID_BYTES);
    this.attributes = readPageId(buffer, counters + 2 * PAGE_ID_BYTES);
    return this;
  }

  /** Into the entry from which it was read. */
  write(live: LiveEntries): void {
    const { entries } = live.store;
    this.ref = live.resizeValue(this.ref, VECTOR_SET_HEAD_BYTES);
    const buffer = entries.valueBuffer(this.ref);
    const start = entries.valueStart(this.ref);
    this.names.write(buffer, start);
    this.rows.write(buffer, start + TREE_ROOT_BYTES);
    const form = start + OFFSET_FORM;
    buffer[form] = this.quantization;
    buffer.writeUInt16LE(this.links, form + 1);
    buffer.writeUInt32LE(this.dimensions, form + 3);
    buffer.writeUInt32LE(this.inputDimensions, form + 7);
    const counters = start + OFFSET_COUNTERS;
    writePageId(buffer, counters, this.uid);
    writePageId(buffer, counters + PAGE_ID_BYTES, this.newestId);
    writePageId(buffer, counters + 2 * PAGE_ID_BYTES, this.attributes);
  }
}

const FLOAT_BYTES = 4;
/** Bits are kept in words of 64, as in Redis. */
const WORD_BITS = 64;
const WORD_BYTES = 8;

/** Of a vector, as it is kept. */
export function vectorBytes({ quantization, dimensions }: VectorForm): number {
  if (quantization === Quantization.None) return dimensions * FLOAT_BYTES;
  if (quantization === Quantization.Byte) return dimensions;
  return Math.ceil(dimensions / WORD_BITS) * WORD_BYTES;
}
