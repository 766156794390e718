/** The keys, bulk loads and scans of trees that are ordered by hash. */
import type { ByteRange } from "../entries/ports.ts";
import { copyBytes } from "../entries/copy-bytes.ts";
import { HASH_END, type Hasher } from "../entries/hash.ts";
import { TreeBuilder } from "../pages/tree-builder.ts";
import type { TreeRoot, TreeShape } from "../pages/tree-root.ts";
import type { CollectionEntries } from "./collection-entries.ts";
import type { MemberList } from "./member-list.ts";
import type { TreeCursor } from "../pages/tree-walk.ts";

const ROOM_BYTES = 256;

/** A reusable buffer for a tree key that consists of a fixed-size prefix and arbitrary bytes. */
export class PrefixedKey implements ByteRange {
  buffer: Buffer = Buffer.allocUnsafeSlow(ROOM_BYTES);
  readonly start = 0;
  end = 0;
  readonly #prefixBytes: number;

  constructor(prefixBytes: number) {
    this.#prefixBytes = prefixBytes;
  }

  /** Copies the bytes and leaves the prefix uninitialized. A greatly oversized buffer is replaced. */
  protected copy(bytes: Uint8Array, start: number, end: number): void {
    this.end = this.#prefixBytes + end - start;
    if (this.end > this.buffer.length || this.buffer.length > this.end + ROOM_BYTES * ROOM_BYTES) {
      this.buffer = Buffer.allocUnsafeSlow(Math.max(this.end, ROOM_BYTES));
    }
    copyBytes(bytes, start, end, this.buffer, this.#prefixBytes);
  }
}

export const HASH_PREFIX_BYTES = 4;

/** The hash with which a key begins. */
export function hashAt(key: Uint8Array, at: number): number {
  return (key[at] << 24) | (key[at + 1] << 16) | (key[at + 2] << 8) | key[at + 3];
}

export function writeHash(key: Uint8Array, at: number, hash: number): void {
  key[at] = hash >>> 24;
  key[at + 1] = hash >>> 16;
  key[at + 2] = hash >>> 8;
  key[at + 3] = hash;
}

/**
 * The tree key of a field or member in a large collection: its big-endian hash, followed by its bytes. The keyspace's seeded hash
 * gives the same order on every node, and spreads keys evenly whatever clients choose. A reusable buffer, which each `set`
 * overwrites.
 */
export class HashedKey extends PrefixedKey {
  readonly #hasher: Hasher;

  constructor(hasher: Hasher) {
    super(HASH_PREFIX_BYTES);
    this.#hasher = hasher;
  }

  /** Takes a copy of the field or member. */
  set(bytes: Uint8Array, start: number, end: number): this {
    return this.setHashed(this.#hasher.hash(bytes, start, end), bytes, start, end);
  }

  /** Like `set`, with a precomputed hash. */
  setHashed(hash: number, bytes: Uint8Array, start: number, end: number): this {
    this.copy(bytes, start, end);
    writeHash(this.buffer, 0, hash);
    return this;
  }
}

/** Bulk-loads a tree ordered by hash from a non-empty list. `valueOf` is called while `members` points to each member. */
export function buildHashedTree(
  { live, pages }: CollectionEntries,
  shape: TreeShape,
  members: MemberList,
  valueOf: () => ByteRange | null,
): TreeRoot {
  const builder = new TreeBuilder(pages, shape);
  const name = new HashedKey(live.hasher);
  members.sortByHash();
  for (let place = 0; place < members.count; place += 1) {
    const { hash, buffer, start, end } = members.seek(place);
    builder.add(name.setHashed(hash, buffer, start, end), valueOf());
  }
  return builder.end();
}

const from = Buffer.alloc(HASH_PREFIX_BYTES);

/**
 * Cursors for HSCAN, SSCAN and ZSCAN on large collections, whose trees are ordered by hash. A cursor is the hash at which to resume.
 * So it is valid on every node, and a member that exists throughout the scan is visited exactly once. Visits `count` elements from
 * the cursor, plus any that share the last one's hash. `elements.at` points to each during `visit`. Returns the next cursor, or 0 at
 * the end.
 */
export function scanByHash(
  elements: TreeCursor,
  cursor: number,
  count: number,
  visit: () => void,
): number {
  if (cursor >= HASH_END) return 0;
  from.writeUInt32BE(cursor);
  elements.toKey(from, 0, HASH_PREFIX_BYTES);
  let left = count;
  let last = -1;
  for (; elements.isAtElement; elements.next()) {
    const hash = hashAt(elements.at.buffer, elements.at.keyStart);
    if (left <= 0 && hash !== last) return hash;
    visit();
    left -= 1;
    last = hash;
  }
  return 0;
}
