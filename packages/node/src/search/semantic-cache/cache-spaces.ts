/**
 * The namespaces that have entries. The entries of a namespace are divided into spaces by embedding size, so it nearly
 * always has exactly one space.
 */
import { readCacheEntryKey } from "./cache-namespace.ts";
import type { NamespaceFacts } from "./cache-view.ts";
import { NO_ROW } from "./word-rows.ts";
import { ReleasingMap } from "../../engine/state-machine/releasing-map.ts";

/** Entries that are comparable with each other: those of one namespace with the same dimensions. */
export interface CacheSpace {
  /** Starts at 1, and is reused once the space is empty. */
  readonly number: number;
  /** The key prefix of the namespace; see `namespacePrefix`. */
  readonly prefix: string;
  readonly dimensions: number;
  count: number;
  /** The next space of the same namespace. */
  other: CacheSpace | null;
  /** The table rows of the oldest and newest entry. */
  first: number;
  last: number;
  /** Links to spaces with the same entry count; see `SpacesBySize`. */
  nextOfSize: CacheSpace | null;
  previousOfSize: CacheSpace | null;
  /** The oldest entry whose vector has not been sent to the vector thread, or NO_ROW; see `VectorFeeder`. */
  unsent: number;
  /** The generation of the vector thread that `unsent` refers to. A new generation starts without vectors. */
  thread: number;
  /** Membership and link in the feeder's send queue. */
  isInSendQueue: boolean;
  nextQueued: CacheSpace | null;
}

export class CacheSpaces {
  /** Holds no empty spaces. */
  readonly #byPrefix = new DividedMap<CacheSpace>();
  readonly #byNumber: (CacheSpace | null)[] = [null];
  readonly #freeNumbers: number[] = [];
  readonly #bySize = new SpacesBySize();

  get count(): number {
    return this.#byNumber.length - 1 - this.#freeNumbers.length;
  }

  get placeCount(): number {
    return this.#byPrefix.size;
  }

  /** An upper bound on the space numbers. */
  get lastNumber(): number {
    return this.#byNumber.length - 1;
  }

  byNumber(number: number): CacheSpace | null {
    return this.#byNumber[number];
  }

  find(prefix: string, dimensions: number): CacheSpace | null {
    let space = this.#byPrefix.get(prefix) ?? null;
    while (space !== null && space.dimensions !== dimensions) space = space.other;
    return space;
  }

  /** Counts an added entry, and creates its space if needed. */
  enter(prefix: string, dimensions: number): CacheSpace {
    const space = this.find(prefix, dimensions) ?? this.#open(prefix, dimensions);
    space.count++;
    this.#bySize.changed(space, space.count - 1);
    return space;
  }

  /** Counts a removed entry, and deletes its space if it is now empty. */
  leave(space: CacheSpace): void {
    space.count--;
    this.#bySize.changed(space, space.count + 1);
    if (space.count > 0) return;
    this.#byNumber[space.number] = null;
    this.#freeNumbers.push(space.number);
    const others = this.#of(space.prefix).filter((other) => other !== space);
    for (const [place, other] of others.entries()) other.other = others[place + 1] ?? null;
    if (others.length > 0) this.#byPrefix.set(space.prefix, others[0]);
    else this.#byPrefix.delete(space.prefix);
  }

  /** The dimensions of most entries of the namespace; null if it has none. */
  dimensionsOf(prefix: string): number | null {
    const spaces = this.#of(prefix);
    return spaces.length === 0 ? null : largestOf(spaces).dimensions;
  }

  facts(prefix: string): NamespaceFacts | null {
    const spaces = this.#of(prefix);
    if (spaces.length === 0) return null;
    const count = spaces.reduce((sum, space) => sum + space.count, 0);
    return {
      place: readCacheEntryKey(prefix)!.place,
      dimensions: largestOf(spaces).dimensions,
      count,
    };
  }

  /** Yields the namespaces lazily, largest first. */
  *places(): Generator<NamespaceFacts> {
    for (const space of this.#bySize) {
      if (space === largestOf(this.#of(space.prefix))) yield this.facts(space.prefix)!;
    }
  }

  #of(prefix: string): CacheSpace[] {
    const spaces: CacheSpace[] = [];
    for (let space = this.#byPrefix.get(prefix) ?? null; space !== null; space = space.other)
      spaces.push(space);
    return spaces;
  }

  #open(prefix: string, dimensions: number): CacheSpace {
    const number = this.#freeNumbers.pop() ?? this.#byNumber.length;
    const other = this.#byPrefix.get(prefix) ?? null;
    const space: CacheSpace = {
      number,
      prefix,
      dimensions,
      count: 0,
      other,
      first: NO_ROW,
      last: NO_ROW,
      nextOfSize: null,
      previousOfSize: null,
      unsent: NO_ROW,
      thread: 0,
      isInSendQueue: false,
      nextQueued: null,
    };
    this.#byNumber[number] = space;
    this.#byPrefix.set(prefix, space);
    return space;
  }
}

function largestOf(spaces: readonly CacheSpace[]): CacheSpace {
  return spaces.reduce((largest, space) => {
    const isSmaller = space.count < largest.count;
    const isLater = space.count === largest.count && space.dimensions > largest.dimensions;
    return isSmaller || isLater ? largest : space;
  });
}

const PARTS = 1024;

/**
 * A string map in 1,024 parts that grow separately. Rehashing one Map of a million entries blocks the event loop for
 * about 100 ms.
 */
class DividedMap<Value> {
  readonly #parts: (Map<string, Value> | undefined)[] = Array.from({ length: PARTS });
  size = 0;

  get(key: string): Value | undefined {
    return this.#parts[partOf(key)]?.get(key);
  }

  set(key: string, value: Value): void {
    const part = (this.#parts[partOf(key)] ??= new Map<string, Value>());
    this.size -= part.size;
    part.set(key, value);
    this.size += part.size;
  }

  delete(key: string): void {
    if (this.#parts[partOf(key)]?.delete(key) === true) this.size--;
  }
}

/** Hashes only the end of the key, where namespace prefixes differ. */
function partOf(key: string): number {
  let hash = key.length;
  for (let at = Math.max(0, key.length - HASHED_LENGTH); at < key.length; at++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0;
  }
  return (hash ^ (hash >>> 15)) & (PARTS - 1);
}

const HASHED_LENGTH = 24;

/**
 * Orders spaces by entry count. Only the distinct counts are sorted, which are few even for a million spaces. Spaces of
 * one count form a linked list, because a large Set is slow to grow.
 */
class SpacesBySize {
  /** The head of the list for each count. */
  readonly #bySize = new ReleasingMap<number, CacheSpace>();

  /** Moves `space`, which had `before` entries, to the list for its current count. */
  changed(space: CacheSpace, before: number): void {
    if (before > 0) this.#unlink(space, before);
    if (space.count === 0) return;
    const next = this.#bySize.get(space.count) ?? null;
    if (next !== null) next.previousOfSize = space;
    space.nextOfSize = next;
    space.previousOfSize = null;
    this.#bySize.set(space.count, space);
  }

  /** Largest first. */
  *[Symbol.iterator](): Generator<CacheSpace> {
    const sizes = [...this.#bySize.keys()].sort((one, other) => other - one);
    for (const size of sizes) {
      for (let space = this.#bySize.get(size) ?? null; space !== null; space = space.nextOfSize)
        yield space;
    }
  }

  #unlink(space: CacheSpace, size: number): void {
    const { nextOfSize: next, previousOfSize: previous } = space;
    if (next !== null) next.previousOfSize = previous;
    if (previous !== null) previous.nextOfSize = next;
    else if (next !== null) this.#bySize.set(size, next);
    else this.#bySize.delete(size);
  }
}
