/** The stored form of a vector set: the value of its key, and its elements. */
import type { EntryRef, ByteRange } from "../../entries/ports.ts";
import type { LiveEntries } from "../../entries/live-entries.ts";
import {
  PAGE_ID_BYTES,
  readPageId,
  writePageId,
  TREE_ROOT_BYTES,
  TreeRoot,
} from "../../pages/tree-root.ts";
import { copyBytes } from "../../entries/copy-bytes.ts";
import { stringBytes, writeString } from "../../pages/prefixed.ts";

const OFFSET_FORM: number = 2 * TREE_ROOT_BYTES;
const OFFSET_COUNTERS: number = OFFSET_FORM + 11;
export const VECTOR_SET_HEAD_BYTES: number = OFFSET_COUNTERS + 3 * PAGE_ID_BYTES;

/** How vector components are stored. The values appear in snapshots and match those of Redis. */
export const Quantization = {
  /** 32-bit floats. */
  None: 0,
  /** Eight bits per component. */
  Byte: 1,
  /** One bit per component, set if it is positive. */
  Bit: 2,
} as const;
export type Quantization = (typeof Quantization)[keyof typeof Quantization];

/** The parameters that are fixed when a set is created. */
export interface VectorForm {
  readonly quantization: Quantization;
  /** The links per element in the HNSW graph that Redis would build (M). */
  readonly links: number;
  /** The dimensions of the stored vectors. */
  readonly dimensions: number;
  /** The dimensions of the vectors that clients send if the set reduces them, and 0 otherwise. */
  readonly inputDimensions: number;
}

/**
 * The value of a vector set's key: its tree roots, and the properties that all its elements share.
 *
 *   | names | rows | quantization | links u16 | dimensions u32 | input dimensions u32 | number of the set 48 bits |
 *   | newest id 48 bits | elements with an attribute 48 bits |
 *
 * `names` maps an element's name to its ID, and `rows` maps the ID to the element.
 */
export class VectorSetHead implements VectorForm {
  ref: EntryRef = 0;
  readonly names: TreeRoot = new TreeRoot();
  readonly rows: TreeRoot = new TreeRoot();
  quantization: Quantization = Quantization.None;
  links = 0;
  dimensions = 0;
  inputDimensions = 0;
  /** Differs for every set, including copies. Values are reused only after the keyspace is cleared. */
  uid = 0;
  /** The highest ID assigned so far. */
  newestId = 0;
  /** The number of elements with an attribute. */
  attributes = 0;

  /** Initializes the head of an empty set. */
  protected clear(form: VectorForm): void {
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

  /** Writes the head back to the entry from which it was read. */
  write(live: LiveEntries): void {
    const { entries } = live.store;
    this.ref = live.resizeValue(this.ref, VECTOR_SET_HEAD_BYTES);
    live.meter?.claimPages?.(this.ref);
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
/** Binary vectors are padded to 64-bit words, as in Redis. */
const WORD_BITS = 64;
const WORD_BYTES = 8;

/** The size of a stored vector. */
export function vectorBytes({ quantization, dimensions }: VectorForm): number {
  if (quantization === Quantization.None) return dimensions * FLOAT_BYTES;
  if (quantization === Quantization.Byte) return dimensions;
  return Math.ceil(dimensions / WORD_BITS) * WORD_BYTES;
}

export const ROW_ID_BYTES = 6;
export const ROW_HEAD_BYTES: number = 2 * FLOAT_BYTES;
const ROOM_BYTES = 4096;

/** A vector in its stored form, with the factors needed to reconstruct the original. */
export interface StoredVector {
  readonly bytes: Uint8Array;
  /** The Euclidean norm of the original vector. */
  readonly norm: number;
  /** The largest absolute component for 8-bit quantization, and 0 otherwise. */
  readonly range: number;
}

export class RowKey implements ByteRange {
  readonly buffer: Buffer = Buffer.alloc(ROW_ID_BYTES);
  readonly start = 0;
  readonly end: number = ROW_ID_BYTES;

  set(id: number): this {
    const high = Math.floor(id / 2 ** 32);
    this.buffer.writeUInt16BE(high, 0);
    this.buffer.writeUInt32BE(id % 2 ** 32, 2);
    return this;
  }
}

export function rowIdAt(buffer: Buffer, at: number): number {
  return buffer.readUInt16BE(at) * 2 ** 32 + buffer.readUInt32BE(at + 2);
}

/**
 * An element of a vector set, as it is stored under its ID: * | norm f32 | range f32 | vector | name, with its length in front |
 * attribute, up to the end | * IDs are six bytes, big-endian, so rows sort in insertion order. A reusable buffer, which each `set`
 * overwrites.
 */
export class VectorRow implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;

  set(vector: StoredVector, name: ByteRange, attribute: ByteRange): this {
    const { bytes } = vector;
    const nameAt = ROW_HEAD_BYTES + bytes.length;
    const attributeAt = nameAt + stringBytes(name);
    this.end = attributeAt + attribute.end - attribute.start;
    if (this.end > this.buffer.length || this.buffer.length > this.end + ROOM_BYTES * ROOM_BYTES) {
      this.buffer = Buffer.allocUnsafeSlow(Math.max(this.end, ROOM_BYTES));
    }
    this.buffer.writeFloatLE(vector.norm, 0);
    this.buffer.writeFloatLE(vector.range, FLOAT_BYTES);
    copyBytes(bytes, 0, bytes.length, this.buffer, ROW_HEAD_BYTES);
    writeString(this.buffer, nameAt, name);
    copyBytes(attribute.buffer, attribute.start, attribute.end, this.buffer, attributeAt);
    return this;
  }
}
