/** The encodings of hashes, and the creation of one from its first fields. */
import type { EntryRef, ByteRange } from "../../entries/ports.ts";
import { TREE_ROOT_BYTES, TreeRoot, type TreeShape } from "../../pages/tree-root.ts";
import { ENCODING_PACKED, ENCODING_PAGED, type CollectionEntries } from "../collection-entries.ts";
import { HASH_PREFIX_BYTES, writeHash } from "../hashed-tree.ts";
import { ValueType } from "../value-type.ts";
import { copyBytes } from "../../entries/copy-bytes.ts";
import { prefixBytes, startAt, writePrefix } from "../../pages/prefixed.ts";
import type { FieldsAndValues } from "../stream/row-writer.ts";

export const HASH_SHAPE: TreeShape = {
  element: "pair",
  keyBytesMin: HASH_PREFIX_BYTES,
  hashOffset: 0,
  leafBytesMax: 1000,
  mayBeCold: true,
};

export const PACKED_HASH: number = (ENCODING_PACKED << 4) | ValueType.Hash;
export const PAGED_HASH: number = (ENCODING_PAGED << 4) | ValueType.Hash;

const FIELDS_MAX = 32;

/**
 * Creates a hash from the first fields of a command in one write. It takes only as many fields as fit into one leaf, so the entry and
 * the page are the same as after setting the fields one by one.
 */
export class FirstFields {
  readonly #entries: CollectionEntries;
  readonly #root: TreeRoot = new TreeRoot();
  /** The hashes of the chosen fields in ascending order, and their indexes in the source. */
  readonly #hashes: Int32Array = new Int32Array(FIELDS_MAX);
  readonly #indexes: Int32Array = new Int32Array(FIELDS_MAX);
  #count = 0;
  #from = 0;
  #leafBytes = 0;
  #longest = 0;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
  }

  /** Chooses fields from the indexes `[from, to)` of `source`, and returns their number. It stops at a field that may be a repetition. */
  choose(source: FieldsAndValues, from: number, to: number): number {
    const { buffer, starts, ends } = source;
    const { live, limits } = this.#entries;
    const most = Math.min((to - from) / 2, FIELDS_MAX, limits.hashPackedEntriesMax);
    this.#from = from;
    this.#count = this.#leafBytes = this.#longest = 0;
    for (let index = from; this.#count < most; index += 2) {
      const bytes = this.#leafBytes + pairBytes(source, index, HASH_PREFIX_BYTES);
      if (bytes > HASH_SHAPE.leafBytesMax) break;
      if (!this.#insert(live.hasher.hash(buffer, starts[index], ends[index]), index)) break;
      this.#leafBytes = bytes;
      const valueLength = ends[index + 1] - starts[index + 1];
      this.#longest = Math.max(this.#longest, ends[index] - starts[index], valueLength);
    }
    return this.#count;
  }

  /** Replaces the key's value with a hash of the chosen fields, of which there must be at least one. */
  make(key: ByteRange, source: FieldsAndValues, nowMs: number): EntryRef {
    return this.#longest <= this.#entries.limits.hashPackedValueBytesMax
      ? this.#makePacked(key, source, nowMs)
      : this.#makePaged(key, source, nowMs);
  }

  /** Returns false if another field has this hash. */
  #insert(hash: number, index: number): boolean {
    const hashes = this.#hashes;
    const indexes = this.#indexes;
    let place = this.#count;
    while (place > 0 && hashes[place - 1] > hash) place -= 1;
    if (place > 0 && hashes[place - 1] === hash) return false;
    for (let at = this.#count; at > place; at -= 1) {
      hashes[at] = hashes[at - 1];
      indexes[at] = indexes[at - 1];
    }
    hashes[place] = hash;
    indexes[place] = index;
    this.#count += 1;
    return true;
  }

  #makePacked(key: ByteRange, source: FieldsAndValues, nowMs: number): EntryRef {
    const to = this.#from + 2 * this.#count;
    let bytes = 0;
    for (let index = this.#from; index < to; index += 2) bytes += pairBytes(source, index, 0);
    const ref = this.#entries.make(key, PACKED_HASH, bytes, nowMs);
    const { entries } = this.#entries.live.store;
    const buffer = entries.valueBuffer(ref);
    let at = entries.valueStart(ref);
    for (let index = this.#from; index < to; index += 1) at = write(buffer, at, source, index, 0);
    return ref;
  }

  #makePaged(key: ByteRange, source: FieldsAndValues, nowMs: number): EntryRef {
    const { live, pages } = this.#entries;
    const ref = this.#entries.make(key, PAGED_HASH, TREE_ROOT_BYTES, nowMs);
    const root = this.#root;
    // Scripts are charged for the initial length of a page, so it stays that of the first field.
    root.id = pages.make(pairBytes(source, this.#from, HASH_PREFIX_BYTES));
    root.count = this.#count;
    root.write(live.store.entries.valueBuffer(ref), live.store.entries.valueStart(ref));
    const leaf = pages.live.resizeValue(pages.find(root.id), this.#leafBytes);
    live.meter?.claimPages?.(ref);
    const buffer = pages.live.store.entries.valueBuffer(leaf);
    let at = pages.live.store.entries.valueStart(leaf);
    for (let place = 0; place < this.#count; place += 1) {
      const index = this.#indexes[place];
      const fieldEnd = write(buffer, at, source, index, HASH_PREFIX_BYTES);
      writeHash(buffer, startAt(buffer, at), this.#hashes[place]);
      at = write(buffer, fieldEnd, source, index + 1, 0);
    }
    return ref;
  }
}

function pairBytes({ starts, ends }: FieldsAndValues, index: number, hashBytes: number): number {
  const field = hashBytes + ends[index] - starts[index];
  const value = ends[index + 1] - starts[index + 1];
  return prefixBytes(field) + field + prefixBytes(value) + value;
}

/** Writes a string with its length, leaves `hashBytes` free between the two, and returns where the next string goes. */
function write(
  target: Buffer,
  at: number,
  { buffer, starts, ends }: FieldsAndValues,
  index: number,
  hashBytes: number,
): number {
  const length = ends[index] - starts[index];
  const from = writePrefix(target, at, hashBytes + length) + hashBytes;
  copyBytes(buffer, starts[index], ends[index], target, from);
  return from + length;
}
