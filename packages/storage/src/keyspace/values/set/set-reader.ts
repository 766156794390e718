/** Reads one set by member, by rank or in sequence. It is valid until the next change. */
import type { EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { endAt, lengthAt, startAt } from "../../pages/prefixed.ts";
import { SharedKeys } from "../../pages/shared-keys.ts";
import { TreeCursor } from "../../pages/tree-cursor.ts";
import { TreeRoot } from "../../pages/tree-root.ts";
import { TreeWalk, WALKED_RATIO } from "../../pages/tree-walk.ts";
import { INTEGER_TEXT_BYTES_MAX } from "../canonical-integer.ts";
import type { CollectionEntries } from "../collection-entries.ts";
import { scanByHash } from "../hash-order-scan.ts";
import { HASH_PREFIX_BYTES, hashAt, HashedKey } from "../hashed-key.ts";
import { Int64 } from "./int64.ts";
import { findInteger, readInteger } from "./integer-row.ts";
import { findPacked, layoutOf, SET_SHAPE, widthOfEncoding, type SetLayout } from "./set-layout.ts";

export class SetReader {
  /** The location of the current member. */
  buffer: Buffer;
  start = 0;
  end = 0;

  readonly #entries: CollectionEntries;
  readonly #tree: PageTree;
  readonly #walk: TreeWalk;
  readonly #root: TreeRoot = new TreeRoot();
  readonly #name: HashedKey;
  readonly #shared: SharedKeys = new SharedKeys();
  readonly #integer: Int64 = new Int64();
  readonly #probe: Int64 = new Int64();
  readonly #text: Buffer = Buffer.alloc(INTEGER_TEXT_BYTES_MAX);

  #layout: SetLayout = "packed";
  /** For a set without a tree: its bytes, and the width of its integers. */
  #row: Buffer;
  #from = 0;
  #to = 0;
  #width = 0;
  /** The offset of the next member, and the rank of the current one. */
  #next = 0;
  #rank = -1;

  constructor(entries: CollectionEntries) {
    this.#entries = entries;
    this.#tree = new PageTree(entries.pages, SET_SHAPE);
    this.#walk = new TreeWalk(entries.pages, SET_SHAPE, this.#root);
    this.#name = new HashedKey(entries.live.hasher);
    this.buffer = this.#text;
    this.#row = this.#text;
  }

  /** `ref` 0 stands for an empty set. */
  open(ref: EntryRef): this {
    this.#rank = -1;
    this.#from = 0;
    this.#to = 0;
    this.#next = 0;
    this.#layout = "packed";
    if (ref === 0) return this;
    const { entries } = this.#entries.live.store;
    const encoding = this.#entries.encoding(ref);
    this.#layout = layoutOf(encoding);
    this.#row = entries.valueBuffer(ref);
    this.#from = entries.valueStart(ref);
    this.#to = this.#from + entries.valueLength(ref);
    this.#next = this.#from;
    if (this.#layout === "tree") {
      this.#root.read(this.#row, this.#from);
      this.#walk.begin();
    } else if (this.#layout === "integers") this.#width = widthOfEncoding(encoding);
    return this;
  }

  /** The number of members. It takes O(n) for a packed set. */
  get length(): number {
    if (this.#layout === "tree") return this.#root.count;
    if (this.#layout === "integers") return (this.#to - this.#from) / this.#width;
    let count = 0;
    for (let at = this.#from; at < this.#to; at = endAt(this.#row, at)) count += 1;
    return count;
  }

  /** See `Member`. */
  get storedHash(): number | undefined {
    return this.#layout === "tree"
      ? hashAt(this.buffer, this.start - HASH_PREFIX_BYTES)
      : undefined;
  }

  has(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#layout === "tree") {
      const name = this.#name.set(bytes, start, end);
      return this.#tree.find(this.#root, name.buffer, name.start, name.end);
    }
    if (this.#layout === "integers") {
      return this.#integer.read(bytes, start, end) && this.#hasInteger(this.#integer);
    }
    return findPacked(this.#row, this.#from, this.#to, bytes, start, end) >= 0;
  }

  /**
   * Whether this set contains the current member of `other`, which must iterate forwards. Two large sets have the same order, so they can
   * be merged instead of searched.
   */
  hasThatOf(other: SetReader): boolean {
    if (this.#layout === "tree" && other.#layout === "tree") {
      const { buffer, keyStart, keyEnd } = other.#walk;
      return this.#root.count > other.#root.count * WALKED_RATIO
        ? this.#tree.find(this.#root, buffer, keyStart, keyEnd)
        : this.#walk.nextIs(buffer, keyStart, keyEnd);
    }
    if (this.#layout === "integers" && other.#layout === "integers") {
      return this.#hasInteger(other.#integer);
    }
    return this.has(other.buffer, other.start, other.end);
  }

  /** Advances to the next member. Returns false at the end. */
  next(): boolean {
    this.#rank += 1;
    if (this.#layout === "tree") return this.#walk.next() && this.#stand(this.#walk);
    const at = this.#next;
    if (at === this.#to) return false;
    if (this.#layout === "integers") {
      readInteger(this.#row, at, this.#width, this.#integer);
      this.#next = at + this.#width;
      this.buffer = this.#text;
      this.start = 0;
      this.end = this.#integer.write(this.#text, 0);
      return true;
    }
    this.buffer = this.#row;
    this.start = startAt(this.#row, at);
    this.end = this.start + lengthAt(this.#row, at);
    this.#next = this.end;
    return true;
  }

  /**
   * Prepares a merge for `nextShared`, or returns false if a merge is impossible or slower. Both sets must have just been opened, and must
   * not be iterated otherwise meanwhile.
   */
  share(other: SetReader): boolean {
    const isBeside =
      this.#layout === "tree" &&
      other.#layout === "tree" &&
      other.#root.count <= this.#root.count * WALKED_RATIO;
    if (isBeside) this.#shared.begin(this.#walk, other.#walk);
    return isBeside;
  }

  /** Advances to the next member that both sets contain. Returns false at the end. */
  nextShared(): boolean {
    return this.#shared.next() && this.#stand(this.#shared);
  }

  /** Moves to the member at this rank, which must exist. Ascending ranks are cheapest. */
  seek(rank: number): void {
    if (this.#layout === "tree") {
      this.#tree.seek(this.#root, rank);
      this.#stand(this.#tree.at);
      return;
    }
    if (this.#layout === "integers") {
      this.#next = this.#from + rank * this.#width;
      this.#rank = rank - 1;
    } else if (rank < this.#rank) {
      this.#next = this.#from;
      this.#rank = -1;
    }
    while (this.#rank < rank) this.next();
  }

  /** Visits some members from the cursor, or all members of a small set. Returns the next cursor, or 0 at the end. */
  scan(cursor: number, count: number, visit: () => void): number {
    if (this.#layout === "tree") {
      const members = new TreeCursor(this.#entries.pages, SET_SHAPE, this.#root);
      return scanByHash(members, cursor, count, () => {
        this.#stand(members.at);
        visit();
      });
    }
    while (this.next()) visit();
    return 0;
  }

  #hasInteger(integer: Int64): boolean {
    return findInteger(this.#row, this.#from, this.#to, this.#width, integer, this.#probe) >= 0;
  }

  #stand(at: {
    readonly buffer: Buffer;
    readonly keyStart: number;
    readonly keyEnd: number;
  }): true {
    this.buffer = at.buffer;
    this.start = at.keyStart + HASH_PREFIX_BYTES;
    this.end = at.keyEnd;
    return true;
  }
}
