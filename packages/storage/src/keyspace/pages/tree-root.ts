/** Identifies and describes a B+ tree: the numbers of its pages, its root and its shape. */

/**
 * The numbers of pages (B+ tree nodes) have 48 bits, little-endian. At a million new pages per second they last for
 * nine years.
 */
export const PAGE_ID_BYTES = 6;

export function readPageId(buffer: Uint8Array, at: number): number {
  const low = buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
  const high = buffer[at + 4] | (buffer[at + 5] << 8);
  // The separate branch lets V8 use small integers until it sees a large number.
  return high === 0 && low >= 0 ? low : high * 2 ** 32 + (low >>> 0);
}

export function writePageId(buffer: Uint8Array, at: number, id: number): void {
  const low = id | 0;
  const high = id >= 0 && id < 2 ** 32 ? 0 : Math.floor(id / 2 ** 32);
  buffer[at] = low;
  buffer[at + 1] = low >>> 8;
  buffer[at + 2] = low >>> 16;
  buffer[at + 3] = low >>> 24;
  buffer[at + 4] = high;
  buffer[at + 5] = high >>> 8;
}

export const TREE_ROOT_BYTES: number = PAGE_ID_BYTES + 1 + PAGE_ID_BYTES;

/**
 * The root of a tree. It is stored in the value that owns the tree, read before each change and written back afterwards.
 *
 *   | page 48 bits | height | elements 48 bits |
 */
export class TreeRoot {
  /** The root page, or 0 if the tree is empty. */
  id = 0;
  /** The number of levels of inner pages, or 0 if the root is a leaf. */
  height = 0;
  /** The number of elements. */
  count = 0;

  read(buffer: Uint8Array, at: number): this {
    this.id = readPageId(buffer, at);
    this.height = buffer[at + PAGE_ID_BYTES];
    this.count = readPageId(buffer, at + PAGE_ID_BYTES + 1);
    return this;
  }

  write(buffer: Uint8Array, at: number): void {
    writePageId(buffer, at, this.id);
    buffer[at + PAGE_ID_BYTES] = this.height;
    writePageId(buffer, at + PAGE_ID_BYTES + 1, this.count);
  }

  clear(): void {
    this.id = 0;
    this.height = 0;
    this.count = 0;
  }
}

/** Describes a B+ tree's elements and the size of its nodes, which are called pages. */
export interface TreeShape {
  /** "value": elements in positional order (lists). "key": keys in byte order (sets). "pair": keys with values (hashes). */
  readonly element: "value" | "key" | "pair";
  /** The minimum key length, on which readers rely. */
  readonly keyBytesMin?: number;
  /** If keys contain a seeded hash of their remaining bytes (values/hashed-tree.ts), the offset of that hash. */
  readonly hashOffset?: number;
  /** The length of every value, if it is fixed. */
  readonly valueBytes?: number;
  /** The length of every element including its prefixes, if it is fixed. It allows direct indexing within a leaf. */
  readonly elementBytes?: number;
  /** Only a leaf with a single element, or one that was merged for the disk (cold/cold-pages.ts), may exceed this. */
  readonly leafBytesMax: number;
  /** Whether its leaves can move to disk. */
  readonly mayBeCold?: boolean;
}

/** Only an inner page with at most two children may exceed this. It is small because children are searched linearly. */
export const INNER_BYTES_MAX = 640;
