/** The encodings of sets, and the reader that hides their differences. */
import { endAt, startAt, lengthAt } from "../../pages/prefixed.ts";
import { startsWith } from "../../pages/byte-order.ts";
import { ENCODING_PACKED, ENCODING_PAGED, type CollectionEntries } from "../collection-entries.ts";
import { HASH_PREFIX_BYTES, scanByHash, hashAt, HashedKey } from "../hashed-tree.ts";
import { ExpiringElements } from "../expiry/expiring-elements.ts";
import type { ExpiringPages } from "../expiry/expiring-pages.ts";
import { ValueType } from "../value-type.ts";
import { TreeRoot, type TreeShape } from "../../pages/tree-root.ts";
import {
  INTEGER_TEXT_BYTES_MAX,
  isCanonicalInteger,
  smallIntegerAt,
} from "../canonical-integer.ts";
import type { EntryRef } from "../../entries/ports.ts";
import { PageTree } from "../../pages/page-tree.ts";
import { SharedKeys } from "../../pages/shared-keys.ts";
import { TreeCursor, TreeWalk, WALKED_RATIO, type TreeElement } from "../../pages/tree-walk.ts";

/*
 * How the members of a set lie in memory.
 *
 *   integers  | the numbers in rising order, see set-reader.ts |     while there are no others and they are few
 *   packed    | members in the order in which they came |             while few and short
 *   tree      | the root of a tree of members by hash |            followed by two more roots while members expire
 */

export type SetLayout = "integers" | "packed" | "tree";

export const SET_SHAPE: TreeShape = {
  element: "key",
  keyBytesMin: HASH_PREFIX_BYTES,
  hashOffset: 0,
  leafBytesMax: 1000,
  mayBeCold: true,
};

/** Encodings of integers, by the bytes that each takes. */
const ENCODING_BY_WIDTH: Readonly<Record<number, number>> = { 2: 2, 4: 3, 8: 4 };
export const INTEGER_ENCODINGS: readonly number[] = Object.values(ENCODING_BY_WIDTH);
const WIDTHS = [0, 0, 2, 4, 8];

export const PACKED_SET: number = (ENCODING_PACKED << 4) | ValueType.Set;
export const PAGED_SET: number = (ENCODING_PAGED << 4) | ValueType.Set;

export function integerSetOf(width: number): number {
  return (ENCODING_BY_WIDTH[width] << 4) | ValueType.Set;
}

export function layoutOf(encoding: number): SetLayout {
  if (encoding >= ENCODING_PAGED) return "tree";
  return encoding === ENCODING_PACKED ? "packed" : "integers";
}

/** Bytes of each integer; 0 for an encoding of something else. */
export function widthOfEncoding(encoding: number): number {
  return WIDTHS[encoding] ?? 0;
}

/** Returns the offset of a member's length prefix in a packed set, or -1. */
export function findPacked(
  buffer: Uint8Array,
  from: number,
  to: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  const length = end - start;
  for (let at = from, next = from; at < to; at = next) {
    const member = startAt(buffer, at);
    next = endAt(buffer, at);
    if (next - member === length && startsWith(buffer, member, bytes, start, end)) return at;
  }
  return -1;
}

const TWO_32 = 0x100000000;
/** A double represents an integer of up to this many characters exactly, including the sign. */
const SMALL_TEXT_BYTES_MAX = 15;
const MINUS = 0x2d;
const DIGIT_0 = 0x30;
/** The bound on the high half of integers between -2^53 and 2^53. */
const SAFE_HIGH = 0x200000;

/** A mutable 64-bit integer in two halves, which is exact and avoids an allocation per value. Its text form is Redis' canonical one. */
export class Int64 {
  /** Signed. */
  high = 0;
  /** The low 32 bits, as a signed number. */
  low = 0;

  /** Parses `bytes[start, end)`. Returns false if it is not a canonical integer. */
  read(bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start > INTEGER_TEXT_BYTES_MAX || !isCanonicalInteger(bytes, start, end))
      return false;
    if (end - start > SMALL_TEXT_BYTES_MAX) {
      const value = BigInt(String.fromCharCode(...bytes.subarray(start, end)));
      this.high = Number(value >> 32n);
      this.low = Number(BigInt.asIntN(32, value));
      return true;
    }
    const value = smallIntegerAt(bytes, start, end);
    this.high = Math.floor(value / TWO_32);
    this.low = value | 0;
    return true;
  }

  /** Writes the decimal form (at most 20 bytes) and returns its end offset. */
  write(buffer: Buffer, at: number): number {
    const { high, low } = this;
    if (high >= SAFE_HIGH || high < -SAFE_HIGH) {
      const value = (BigInt(high) << 32n) | BigInt(low >>> 0);
      return at + buffer.write(value.toString(), at, "latin1");
    }
    let rest = high * TWO_32 + (low >>> 0);
    let from = at;
    if (rest < 0) {
      buffer[from] = MINUS;
      from += 1;
      rest = -rest;
    }
    let end = from + 1;
    for (let bound = 10; rest >= bound; bound *= 10) end += 1;
    for (let digit = end - 1; digit >= from; digit -= 1) {
      const next = Math.floor(rest / 10);
      buffer[digit] = DIGIT_0 + (rest - next * 10);
      rest = next;
    }
    return end;
  }
}

/* The intset encoding: distinct integers in ascending order, little-endian, all as wide as the widest needs (2, 4 or 8 bytes). */

const WIDTH_MAX = 8;

/** The bytes that an integer needs. */
export function widthOf({ high, low }: Int64): number {
  if (high !== low >> 31) return WIDTH_MAX;
  return low === (low << 16) >> 16 ? 2 : 4;
}

export function readInteger(buffer: Uint8Array, at: number, width: number, into: Int64): void {
  if (width === 2) {
    into.low = ((buffer[at] | (buffer[at + 1] << 8)) << 16) >> 16;
  } else {
    into.low = readWord(buffer, at);
  }
  into.high = width === WIDTH_MAX ? readWord(buffer, at + 4) : into.low >> 31;
}

export function writeInteger(buffer: Uint8Array, at: number, width: number, value: Int64): void {
  writeHalf(buffer, at, value.low);
  if (width === 2) return;
  writeHalf(buffer, at + 2, value.low >> 16);
  if (width === 4) return;
  writeHalf(buffer, at + 4, value.high);
  writeHalf(buffer, at + 6, value.high >> 16);
}

/** Returns the index of an integer in `buffer[start, end)`, or -1 minus its insertion point. `probe` is scratch space. */
export function findInteger(
  buffer: Uint8Array,
  start: number,
  end: number,
  width: number,
  value: Int64,
  probe: Int64,
): number {
  let low = 0;
  let high = (end - start) / width - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    readInteger(buffer, start + middle * width, width, probe);
    const order = orderOf(probe, value);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return -1 - low;
}

/** Whether the bytes are complete integers in strictly ascending order. The last argument is scratch space. */
export function areIntegersInOrder(
  buffer: Uint8Array,
  start: number,
  end: number,
  width: number,
  [before, integer]: readonly [Int64, Int64],
): boolean {
  if ((end - start) % width !== 0) return false;
  readInteger(buffer, start, width, before);
  for (let at = start + width; at < end; at += width) {
    readInteger(buffer, at, width, integer);
    if (orderOf(before, integer) >= 0) return false;
    before.high = integer.high;
    before.low = integer.low;
  }
  return true;
}

/** Re-encodes the integers with a larger width. */
export function widened(row: Uint8Array, width: number, wider: number, integer: Int64): Buffer {
  const result = Buffer.allocUnsafeSlow((row.length / width) * wider);
  for (let from = 0, to = 0; from < row.length; from += width, to += wider) {
    readInteger(row, from, width, integer);
    writeInteger(result, to, wider, integer);
  }
  return result;
}

function orderOf(left: Int64, right: Int64): number {
  return left.high - right.high || (left.low >>> 0) - (right.low >>> 0);
}

function readWord(buffer: Uint8Array, at: number): number {
  return buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
}

function writeHalf(buffer: Uint8Array, at: number, half: number): void {
  buffer[at] = half;
  buffer[at + 1] = half >>> 8;
}

/** Reads one set by member, by rank or in sequence. It is valid until the next change. */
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
  readonly #expiry: ExpiringElements;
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

  constructor(entries: CollectionEntries, paged: ExpiringPages) {
    this.#entries = entries;
    this.#tree = new PageTree(entries.pages, SET_SHAPE);
    this.#walk = new TreeWalk(entries.pages, SET_SHAPE, this.#root);
    this.#name = new HashedKey(entries.live.hasher);
    this.#expiry = new ExpiringElements(entries, paged, this.#tree, this.#root);
    this.buffer = this.#text;
    this.#row = this.#text;
  }

  /** `ref` 0 stands for an empty set. The members that have expired by `nowMs` are hidden. */
  open(ref: EntryRef, nowMs: number): this {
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
      this.#expiry.open(ref, entries.typeByte(ref), nowMs);
      if (this.#expiry.hidden > 0) this.#entries.live.announceOverdue(ref, this.#expiry.hidden);
    } else if (this.#layout === "integers") this.#width = widthOfEncoding(encoding);
    return this;
  }

  /** The number of members. It takes O(n) for a packed set. */
  get length(): number {
    if (this.#layout === "tree") return this.#root.count - this.#expiry.hidden;
    if (this.#layout === "integers") return (this.#to - this.#from) / this.#width;
    let count = 0;
    for (let at = this.#from; at < this.#to; at = endAt(this.#row, at)) count += 1;
    return count;
  }

  /** Whether a member may have a deadline. */
  get isExpiring(): boolean {
    return this.#layout === "tree" && this.#expiry.isOn;
  }

  /** The deadline of the current member in Unix ms, or 0 if it has none. */
  get currentDeadlineMs(): number {
    if (!this.isExpiring) return 0;
    return this.#expiry.deadlineOf(this.buffer, this.start - HASH_PREFIX_BYTES, this.end);
  }

  /** Like `currentDeadlineMs`, for the member last passed to `has`. */
  get deadlineMs(): number {
    const { buffer, start, end } = this.#name;
    return this.isExpiring ? this.#expiry.deadlineOf(buffer, start, end) : 0;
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
      return (
        this.#tree.find(this.#root, name.buffer, name.start, name.end) &&
        !this.#expiry.hides(name.buffer, name.start, name.end)
      );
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
    if (this.#layout === "tree" && other.#layout === "tree" && !this.#expiry.isOn) {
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
    if (this.#layout === "tree") {
      if (this.#expiry.hidden > 0) this.#expiry.passHidden(this.#walk, this.#rank);
      return this.#walk.next() && this.#stand(this.#walk);
    }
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
      !this.#expiry.isOn &&
      !other.#expiry.isOn &&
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
      this.#tree.seek(this.#root, this.#expiry.rankAmongAll(rank));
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
        if (this.#expiry.hides(members.at.buffer, members.at.keyStart, members.at.keyEnd)) return;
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

  #stand(at: Pick<TreeElement, "buffer" | "keyStart" | "keyEnd">): true {
    this.buffer = at.buffer;
    this.start = at.keyStart + HASH_PREFIX_BYTES;
    this.end = at.keyEnd;
    return true;
  }
}
