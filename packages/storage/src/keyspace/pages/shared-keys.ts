/**
 * Intersects two trees whose keys begin with a 31-bit hash, by merging them leaf by leaf. The order of two hashes is unpredictable, and a
 * branch misprediction costs more than a step. So the merge is branchless, and keys with equal hashes are compared in full afterwards.
 */
import { compareBytes } from "./byte-order.ts";
import { endAt, SHORT_BYTES_MAX, startAt } from "./prefixed.ts";
import type { TreeWalk } from "./tree-walk.ts";
import { viewOf } from "../entries/copy-bytes.ts";

const HASH_BYTES = 4;
const WORD_BYTES = 4;
/** The initial capacity of the arrays. They grow for the rare leaf with more keys. */
const KEYS = 256;

/** The decoded keys of one leaf, and the position of the merge in them. */
class LeafKeys {
  buffer: Buffer = Buffer.alloc(0);
  /** The same bytes, to compare four at a time. */
  view: DataView = viewOf(this.buffer);
  hashes: Int32Array = new Int32Array(KEYS);
  /** The offset of each key's length prefix, followed by the end of the leaf. */
  places: Int32Array = new Int32Array(KEYS + 1);
  next = 0;
  count = 0;

  /** Loads the next leaf if this one is exhausted. Returns false at the end of the tree. */
  fill(walk: TreeWalk): boolean {
    if (this.next < this.count) return true;
    if (!walk.nextLeaf()) return false;
    const { buffer, leafStart, leafEnd } = walk;
    if (buffer !== this.buffer) {
      this.buffer = buffer;
      this.view = viewOf(buffer);
    }
    // No key is shorter than its hash.
    const most = (leafEnd - leafStart) / (1 + HASH_BYTES);
    if (most > this.hashes.length) this.#grow(most);
    const { view, hashes, places } = this;
    let count = 0;
    for (let at = leafStart; at < leafEnd;) {
      const mark = view.getUint8(at);
      const start = mark <= SHORT_BYTES_MAX ? at + 1 : startAt(buffer, at);
      hashes[count] = view.getInt32(start);
      places[count] = at;
      count += 1;
      at = mark <= SHORT_BYTES_MAX ? start + mark : endAt(buffer, at);
    }
    places[count] = leafEnd;
    this.next = 0;
    this.count = count;
    return true;
  }

  #grow(most: number): void {
    this.hashes = new Int32Array(Math.ceil(most));
    this.places = new Int32Array(this.hashes.length + 1);
  }
}

/** Compares two keys whose hashes are known to be equal. */
function isSame(one: LeafKeys, place: number, other: LeafKeys, otherPlace: number): boolean {
  const from = one.places[place];
  const otherFrom = other.places[otherPlace];
  const length = one.places[place + 1] - from;
  if (other.places[otherPlace + 1] - otherFrom !== length) return false;
  const { view } = one;
  const { view: otherView } = other;
  // The length includes a prefix of at least one byte. The last word may overlap bytes that were already compared.
  const last = length - WORD_BYTES;
  for (let at = HASH_BYTES + 1; at < last; at += WORD_BYTES) {
    if (view.getInt32(from + at) !== otherView.getInt32(otherFrom + at)) return false;
  }
  return view.getInt32(from + last) === otherView.getInt32(otherFrom + last);
}

function compareKeys(one: LeafKeys, place: number, other: LeafKeys, otherPlace: number): number {
  const { buffer, places } = one;
  return compareBytes(
    buffer,
    startAt(buffer, places[place]),
    places[place + 1],
    other.buffer,
    startAt(other.buffer, other.places[otherPlace]),
    other.places[otherPlace + 1],
  );
}

export class SharedKeys {
  /** The current key. */
  buffer: Buffer = Buffer.alloc(0);
  keyStart = 0;
  keyEnd = 0;
  readonly #one: LeafKeys = new LeafKeys();
  readonly #other: LeafKeys = new LeafKeys();
  #walk: TreeWalk | null = null;
  #otherWalk: TreeWalk | null = null;
  /** The indexes of the matching keys in the current leaves. */
  #found: Int32Array = new Int32Array(KEYS + 1);
  #alike: Int32Array = new Int32Array(KEYS + 1);
  #next = 0;
  #count = 0;

  /** Both walks must be positioned before their first keys. */
  begin(walk: TreeWalk, other: TreeWalk): void {
    this.#walk = walk;
    this.#otherWalk = other;
    this.#one.next = this.#one.count = 0;
    this.#other.next = this.#other.count = 0;
    this.#next = 0;
    this.#count = 0;
  }

  /** Advances to the next common key, which points into the first tree. Returns false at the end. */
  next(): boolean {
    while (this.#next === this.#count) {
      // Matches point into the current leaf, so the walk advances only after all of them were returned.
      if (!this.#one.fill(this.#walk!) || !this.#other.fill(this.#otherWalk!)) return false;
      this.#next = 0;
      this.#count = this.#meet();
    }
    const { buffer, places } = this.#one;
    const place = this.#found[this.#next];
    this.#next += 1;
    this.buffer = buffer;
    this.keyStart = startAt(buffer, places[place]);
    this.keyEnd = places[place + 1];
    return true;
  }

  /** Merges until one of the leaves is exhausted, and returns the number of matches. */
  #meet(): number {
    const one = this.#one;
    const other = this.#other;
    if (this.#found.length <= one.count) {
      this.#found = new Int32Array(one.hashes.length + 1);
      this.#alike = new Int32Array(one.hashes.length + 1);
    }
    const { hashes, count } = one;
    const { hashes: otherHashes, count: otherCount } = other;
    const found = this.#found;
    const alike = this.#alike;
    let at = one.next;
    let otherAt = other.next;
    let length = 0;
    while (at < count && otherAt < otherCount) {
      const difference = hashes[at] - otherHashes[otherAt];
      // Each mask is -1 for true and 0 for false.
      const isBefore = difference >> 31;
      const isBehind = -difference >> 31;
      found[length] = at;
      alike[length] = otherAt;
      length += 1 + (isBefore | isBehind);
      at += 1 + isBehind;
      otherAt += 1 + isBefore;
    }
    for (let place = 0; place < length; place += 1) {
      // Different keys have equal hashes in about one of a billion pairs.
      if (!isSame(one, found[place], other, alike[place])) return this.#meetExactly();
    }
    one.next = at;
    other.next = otherAt;
    return length;
  }

  /** The fallback after a hash collision, which compares full keys. */
  #meetExactly(): number {
    const one = this.#one;
    const other = this.#other;
    let length = 0;
    while (one.next < one.count && other.next < other.count) {
      const order = compareKeys(one, one.next, other, other.next);
      if (order === 0) {
        this.#found[length] = one.next;
        length += 1;
      }
      if (order <= 0) one.next += 1;
      if (order >= 0) other.next += 1;
    }
    return length;
  }
}
