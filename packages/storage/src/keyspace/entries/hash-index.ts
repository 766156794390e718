/**
 * The index: from hash to entry, in hash order.
 *
 * A directory maps the leading bits of a hash to a segment (extendible hashing). A segment grows in small steps, splits when full, and
 * merges with its neighbour when both are nearly empty. So a mutation moves at most one segment (about 2,000 slots), memory closely follows
 * the number of keys, and a lookup never checks two tables.
 *
 * A scan position is a hash, which stays valid across splits and merges, so a key that exists throughout a scan is visited exactly once.
 * SCAN and snapshots use such positions. The order (hash, then key) depends only on the keys, so it is the same after a replay and after a
 * restore. Only the order of equal keys in different databases is unspecified.
 */
import { PARTITIONS } from "./entry-layout.ts";
import type { EntryStore } from "./entry-store.ts";
import { assertInvariant } from "./errors.ts";
import { HASH_BITS, HASH_END } from "./hash.ts";
import { capacityFor, IndexSegment, type KeyOrder } from "./index-segment.ts";

/** A full segment of this many entries is split instead of grown. */
const SPLIT_COUNT = 2048;
/** A segment with at most this many entries tries to merge with its neighbour. */
const MERGE_COUNT = 512;
/** The most entries that a merged segment may have. */
const MERGED_COUNT_MAX = 1024;
/** A longer probe sequence indicates clustering, from a restore in hash order or from collisions. */
const SEARCH_SLOTS_MAX = 96;
const DEPTH_MIN = 1;
const DEPTH_MAX = 24;
/** The directory may always grow to this length. Beyond it, the limit is two directory slots per key. */
const DIRECTORY_FREE_LENGTH = 1024;
/** The most slots per entry in a clustered segment that cannot be split. */
const CROWDED_PLACES_PER_ENTRY = 4;
const DIRECTORY_PLACE_BYTES = 8;
/** The largest share of the index that is attributed to one entry: two slots. */
export const SHARE_BYTES_MAX = 16;
/** The target number of entries per segment after a bulk load (`expect`). */
const EXPECTED_COUNT_MAX = 1500;
/**
 * In a bulk load, a segment grows straight to its final size while the index uses fewer bytes than this per loaded
 * entry.
 */
const EXPECTED_BYTES_PER_ENTRY = 64;
/** The growth factor of a segment in a bulk load once that budget is exceeded. */
const EXPECTED_GROWTH = 8;
/** Limits preallocation to 2^14 segments (about 9 MiB), because the declared count may be false. */
const EXPECTED_DEPTH_MAX = 14;

/** The size of the cache of numeric keys. Its 256 KB are allocated on first use. */
const RECENT_PLACES = 65_536;

export class HashIndex implements KeyOrder {
  readonly #entries: EntryStore;
  #directory: IndexSegment[] = [];
  #depth = DEPTH_MIN;
  #shift = HASH_BITS - DEPTH_MIN;
  size = 0;
  /** The number of entries in each partition, the internal number of a database (entry-store.ts). */
  readonly #sizes: number[] = Array.from({ length: PARTITIONS }, () => 0);
  #segmentBytes = 0;
  /** The expected entries per segment at the end of a bulk load, or 0 outside one. */
  #expectedCount = 0;
  /** Caches the results of `findNumber` by the low bits of the number. Moves and removals update it. */
  #recent: Uint32Array | null = null;
  /** Segments by depth, to see when the directory can be halved. */
  readonly #segmentsAtDepth: number[] = Array.from({ length: DEPTH_MAX + 1 }, () => 0);

  constructor(entries: EntryStore) {
    this.#entries = entries;
    for (let prefix = 0; prefix < 1 << DEPTH_MIN; prefix += 1) {
      const segment = new IndexSegment(DEPTH_MIN, prefix, 0);
      this.#directory.push(segment);
      this.#count(segment, 1);
    }
  }

  sizeOf(database: number): number {
    return this.#sizes[this.#entries.partitionOfDatabase(database)];
  }

  get usedBytes(): number {
    return this.#segmentBytes + this.#directory.length * DIRECTORY_PLACE_BYTES;
  }

  /** One entry's share of the index. It is capped because the initial segments are mostly empty. */
  get bytesPerEntry(): number {
    return Math.min(this.usedBytes / this.size, SHARE_BYTES_MAX);
  }

  /** The entry with this key, or 0. */
  find(hash: number, key: Uint8Array, start: number, end: number): number {
    const segment = this.#directory[hash >>> this.#shift];
    const slots = segment.slots;
    let at = segment.home(hash);
    for (;;) {
      const reference = slots[at + 1];
      const there = slots[at];
      if (reference === 0 || there > hash) {
        return 0;
      }
      if (there === hash && this.#entries.keyEquals(reference, key, start, end)) {
        return reference;
      }
      at += 2;
    }
  }

  /** Reads the first slot of the probe sequence, for prefetching. */
  hashAtHome(hash: number): number {
    const segment = this.#directory[hash >>> this.#shift];
    return segment.slots[segment.home(hash)];
  }

  /** An entry with this hash, whatever its key, or 0. */
  firstOfHash(hash: number): number {
    const segment = this.#directory[hash >>> this.#shift];
    const slots = segment.slots;
    let at = segment.home(hash);
    while (slots[at + 1] !== 0 && slots[at] < hash) at += 2;
    return slots[at] === hash ? slots[at + 1] : 0;
  }

  /** `find` for an index whose keys are 48-bit little-endian numbers, given as their low 32 and high 16 bits. */
  findNumber(hash: number, low: number, high: number): number {
    const segment = this.#directory[hash >>> this.#shift];
    const slots = segment.slots;
    let at = segment.home(hash);
    for (;;) {
      const reference = slots[at + 1];
      const there = slots[at];
      if (reference === 0 || there > hash) {
        return 0;
      }
      if (there === hash && this.#entries.keyIsNumber(reference, low, high)) {
        (this.#recent ??= new Uint32Array(RECENT_PLACES))[low & (RECENT_PLACES - 1)] = reference;
        return reference;
      }
      at += 2;
    }
  }

  /** Returns a cached entry whose number has the same low bits, or 0. The caller must compare the full number. */
  recentOfNumber(low: number): number {
    const recent = this.#recent;
    return recent === null ? 0 : recent[low & (RECENT_PLACES - 1)];
  }

  /**
   * Prepares an empty index for about `count` insertions in hash order, until `expect(0)`. Otherwise entries would cluster at the low end
   * of each segment and cause repeated rebuilds. Memory use follows the actual insertions.
   */
  expect(count: number): void {
    this.#expectedCount = 0;
    if (count === 0) {
      return;
    }
    const wanted = Math.ceil(Math.log2(count / EXPECTED_COUNT_MAX));
    const depth = Math.min(EXPECTED_DEPTH_MAX, Math.max(DEPTH_MIN, wanted));
    while (this.#depth < depth) {
      for (const segment of new Set(this.#directory)) {
        this.#split(segment);
      }
    }
    this.#expectedCount = Math.min(EXPECTED_COUNT_MAX, Math.ceil((count / 2 ** depth) * 1.02));
  }

  /** The key must not be in the index yet. */
  insert(hash: number, reference: number): void {
    for (;;) {
      const segment = this.#directory[hash >>> this.#shift];
      if (segment.count >= segment.countMax) {
        this.#makeRoom(segment);
        continue;
      }
      const at = segment.wordFor(hash, reference, this);
      const searched = (at - segment.home(hash)) >>> 1;
      if (searched > SEARCH_SLOTS_MAX && this.#spread(segment)) {
        continue;
      }
      if (segment.insertAt(at, hash, reference)) {
        this.size += 1;
        this.#sizes[this.#entries.partitionOf(reference)] += 1;
        return;
      }
      this.#rebuild(segment, segment.capacity);
    }
  }

  /** The entry must be in the index. */
  remove(hash: number, reference: number): void {
    const segment = this.#directory[hash >>> this.#shift];
    const at = segment.wordOf(hash, reference);
    assertInvariant(at >= 0, "an entry to remove is not in the index");
    segment.removeAt(at);
    this.#replaceRecent(reference, 0);
    this.size -= 1;
    this.#sizes[this.#entries.partitionOf(reference)] -= 1;
    if (segment.count <= MERGE_COUNT && this.#mergeUpwards(segment)) {
      return;
    }
    if (segment.isSparse) {
      this.#rebuild(segment);
    }
  }

  /** Removes the entries of a database for which `mayGo` returns true, at an eighth of the cost of single removals. */
  removeWhere(database: number, mayGo: (reference: number, hash: number) => boolean): void {
    const entries = this.#entries;
    const partition = entries.partitionOfDatabase(database);
    const segments = new Set(this.#directory);
    const goes = (reference: number, hash: number): boolean =>
      entries.partitionOf(reference) === partition && mayGo(reference, hash);
    this.#recent = null;
    for (const segment of segments) {
      if (this.#sizes[partition] === 0) break;
      if ((segment.partitions(entries) & (1 << partition)) === 0) continue;
      const before = segment.count;
      segment.removeWhere(goes);
      const removed = before - segment.count;
      if (removed === 0) continue;
      this.size -= removed;
      this.#sizes[partition] -= removed;
      this.#rebuild(segment);
    }
    for (const segment of segments) {
      const isThere = this.#directory[segment.prefix << (this.#depth - segment.depth)] === segment;
      if (isThere && segment.count <= MERGE_COUNT) this.#mergeUpwards(segment);
    }
  }

  /** Points an entry's slot to its new address. */
  replace(hash: number, reference: number, moved: number): void {
    const segment = this.#directory[hash >>> this.#shift];
    const at = segment.wordOf(hash, reference);
    assertInvariant(at >= 0, "an entry to move is not in the index");
    segment.slots[at + 1] = moved;
    this.#replaceRecent(reference, moved);
  }

  /** The old block of a moved entry is already freed, so the number is read from the new one. */
  #replaceRecent(reference: number, moved: number): void {
    const recent = this.#recent;
    if (recent === null) return;
    const place = this.#entries.keyNumberLow(moved === 0 ? reference : moved) & (RECENT_PLACES - 1);
    if (recent[place] === reference) recent[place] = moved;
  }

  /**
   * Visits entries in order from `fromHash` until `visit` returns false or about `slotsMax` slots were examined. Entries with equal hashes
   * are visited in the same call. Returns the lowest unvisited hash, or `HASH_END`. `visit` must not change the index.
   */
  walk(
    fromHash: number,
    slotsMax: number,
    visit: (reference: number, hash: number) => boolean,
  ): number {
    let from = fromHash;
    let slotsLeft = slotsMax;
    let more = true;
    while (from < HASH_END) {
      const segment = this.#directory[from >>> this.#shift];
      const slots = segment.slots;
      let visited = -1;
      for (let at = segment.home(from); at < slots.length; at += 2) {
        slotsLeft -= 1;
        const hash = slots[at];
        if (slots[at + 1] === 0 || hash < from) {
          continue;
        }
        if ((!more || slotsLeft < 0) && hash !== visited && hash > from) {
          return hash;
        }
        visited = hash;
        more = visit(slots[at + 1], hash) && more;
      }
      from = segment.hashEnd;
      if (!more || slotsLeft <= 0) {
        return from;
      }
    }
    return HASH_END;
  }

  /** Visits all entries in order. `visit` must not change the index. */
  forEach(visit: (reference: number) => void): void {
    this.walk(0, Infinity, (reference) => {
      visit(reference);
      return true;
    });
  }

  /** Orders entries by key, then by partition. */
  compareEntries(left: number, right: number): number {
    const entries = this.#entries;
    const start = entries.keyStart(right);
    const end = start + entries.keyLength(right);
    const order = entries.compareKey(left, entries.keyBuffer(right), start, end);
    return order === 0 ? entries.partitionOf(left) - entries.partitionOf(right) : order;
  }

  /** Throws if the order, positions or accounting are wrong. Returns the references in order. For tests. */
  checkInvariants(hashOf: (reference: number) => number): number[] {
    const references: number[] = [];
    let bytes = 0;
    let place = 0;
    while (place < this.#directory.length) {
      const segment = this.#directory[place];
      const span = 2 ** (this.#depth - segment.depth);
      assertInvariant(segment.prefix * span === place, "a segment is at a wrong place");
      for (let shared = place; shared < place + span; shared += 1) {
        assertInvariant(this.#directory[shared] === segment, "a segment's places differ");
      }
      this.#checkSegment(segment, hashOf, references);
      bytes += segment.usedBytes;
      place += span;
    }
    assertInvariant(bytes === this.#segmentBytes, "the bytes of segments are counted wrong");
    assertInvariant(references.length === this.size, "the size of the index is wrong");
    for (const [partition, size] of this.#sizes.entries()) {
      const there = references.filter((ref) => this.#entries.partitionOf(ref) === partition).length;
      assertInvariant(there === size, "the size of a database is wrong");
    }
    return references;
  }

  #checkSegment(
    segment: IndexSegment,
    hashOf: (reference: number) => number,
    references: number[],
  ): void {
    const slots = segment.slots;
    assertInvariant(slots[slots.length - 1] === 0, "the last slot of a segment is taken");
    const before = references.length;
    let lastHash = -1;
    let lastReference = 0;
    for (let at = 0; at < slots.length; at += 2) {
      const reference = slots[at + 1];
      if (reference === 0) {
        continue;
      }
      const hash = slots[at];
      const home = segment.home(hash);
      assertInvariant(hash === hashOf(reference), "a slot's hash is not its key's");
      assertInvariant(hash < segment.hashEnd, "a hash is in a segment before its own");
      assertInvariant(hash >>> (HASH_BITS - segment.depth) === segment.prefix, "a foreign hash");
      assertInvariant(home <= at, "a slot lies before its home");
      assertInvariant(home === at || slots[at - 1] !== 0, "a gap before a slot not at home");
      const ordered =
        hash > lastHash || (hash === lastHash && this.compareEntries(lastReference, reference) < 0);
      assertInvariant(ordered, "slots are out of order");
      lastHash = hash;
      lastReference = reference;
      references.push(reference);
    }
    assertInvariant(references.length - before === segment.count, "a segment's count is wrong");
  }

  /** Splits or grows a full segment. */
  #makeRoom(segment: IndexSegment): void {
    if (segment.count >= SPLIT_COUNT && this.#maySplit(segment)) {
      this.#split(segment);
    } else {
      // In a bulk load, entries cluster at the low end of a segment below its final size, which lengthens every probe.
      const isBacked = this.#segmentBytes < this.size * EXPECTED_BYTES_PER_ENTRY;
      const countMax = isBacked ? Infinity : segment.count * EXPECTED_GROWTH;
      const expected = Math.min(this.#expectedCount, countMax);
      this.#rebuild(segment, capacityFor(Math.max(segment.count, expected)));
    }
  }

  /**
   * Splits or grows a clustered segment, and returns false if neither is worth the work. A restore fills a segment from its low end, so
   * without this, probes would become linear scans.
   */
  #spread(segment: IndexSegment): boolean {
    if (segment.insertedSinceBuild * 8 < segment.count) {
      return false;
    }
    if (segment.count < this.#expectedCount) {
      // The segment already has roughly the layout that it will have after the bulk load.
      return false;
    }
    if (this.#maySplit(segment)) {
      this.#split(segment);
      return true;
    }
    const capacity = Math.ceil(segment.capacity * 1.5);
    if (capacity > segment.count * CROWDED_PLACES_PER_ENTRY) {
      return false;
    }
    this.#rebuild(segment, capacity);
    return true;
  }

  #maySplit(segment: IndexSegment): boolean {
    if (segment.depth < this.#depth) {
      return true;
    }
    const longer = this.#directory.length * 2;
    return this.#depth < DEPTH_MAX && longer <= Math.max(DIRECTORY_FREE_LENGTH, this.size * 2);
  }

  #split(segment: IndexSegment): void {
    if (segment.depth === this.#depth) {
      this.#doubleDirectory();
    }
    const [low, high] = segment.split();
    this.#count(segment, -1);
    this.#place(low);
    this.#place(high);
  }

  #rebuild(segment: IndexSegment, capacity?: number): void {
    this.#segmentBytes -= segment.usedBytes;
    segment.rebuild(capacity);
    this.#segmentBytes += segment.usedBytes;
  }

  /** Merges repeatedly while the neighbour is nearly empty. Returns whether anything was merged. */
  #mergeUpwards(first: IndexSegment): boolean {
    let segment = first;
    while (segment.depth > DEPTH_MIN && segment.count <= MERGE_COUNT) {
      const span = this.#depth - segment.depth;
      const neighbour = this.#directory[(segment.prefix ^ 1) << span];
      const count = segment.count + neighbour.count;
      if (neighbour.depth !== segment.depth || count > MERGED_COUNT_MAX) {
        break;
      }
      const isLow = (segment.prefix & 1) === 0;
      const merged = isLow
        ? IndexSegment.merge(segment, neighbour)
        : IndexSegment.merge(neighbour, segment);
      this.#count(segment, -1);
      this.#count(neighbour, -1);
      this.#place(merged);
      segment = merged;
    }
    this.#halveDirectory();
    return segment !== first;
  }

  #place(segment: IndexSegment): void {
    const span = 1 << (this.#depth - segment.depth);
    const first = segment.prefix * span;
    this.#directory.fill(segment, first, first + span);
    this.#count(segment, 1);
  }

  #count(segment: IndexSegment, change: 1 | -1): void {
    this.#segmentBytes += change * segment.usedBytes;
    this.#segmentsAtDepth[segment.depth] += change;
  }

  #doubleDirectory(): void {
    const longer: IndexSegment[] = [];
    for (const segment of this.#directory) {
      longer.push(segment, segment);
    }
    this.#setDirectory(longer, this.#depth + 1);
  }

  #halveDirectory(): void {
    while (this.#depth > DEPTH_MIN && this.#segmentsAtDepth[this.#depth] === 0) {
      const shorter = this.#directory.filter((_, place) => place % 2 === 0);
      this.#setDirectory(shorter, this.#depth - 1);
    }
  }

  #setDirectory(directory: IndexSegment[], depth: number): void {
    this.#directory = directory;
    this.#depth = depth;
    this.#shift = HASH_BITS - depth;
  }
}
