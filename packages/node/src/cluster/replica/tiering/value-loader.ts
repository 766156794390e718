/**
 * Loads cold values ahead of the commands that need them, and caches them. A segment never changes, so nothing is ever
 * invalidated. A loaded value is pinned until its load is released, however small the cache is.
 */
import type { ColdPlace } from "@ferrite/storage";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";
import { JoinedReads, type JoinedReadsPorts, type ReadDone } from "./joined-reads.ts";

/** The reads that one load has in flight, so that a large load does not delay the others in the thread pool. */
export const READS_PER_LOAD_MAX = 16;
/** The reads in flight that no request waits for yet. */
export const PREFETCHES_MAX = 256;
const PREFETCH_BYTES_MAX = 2 * 1024 * 1024;
/** V8's overhead for a Buffer and its place in a Map. */
const VALUE_OVERHEAD_BYTES = 256;

export interface ValueLoaderPorts extends JoinedReadsPorts {
  /** The limit on the cache. */
  cacheBytesMax(): number;
  /** The limit on the values that the loads of clients have pinned. A single load may exceed it. */
  pinnedBytesMax(): number;
  /** The value, if its segment is not on disk yet. */
  unwritten(place: ColdPlace): Buffer | undefined;
}

export interface PlacesLoad extends ColdLoad {
  /** The error of each value that could not be read, by its `keyOf`. */
  readonly failures: ReadonlyMap<string, Error> | null;
}

export interface LoadOptions {
  /** Whether the values enter the cache. By default, those of clients do. */
  readonly caches?: boolean;
  /** A load that is released, and whose pins the new one takes over unless it has to wait for memory. */
  readonly earlier?: ColdLoad | null;
}

interface Loading extends PlacesLoad {
  readonly places: readonly ColdPlace[];
  /** What counts towards `pinnedBytesMax`, which is 0 for an internal load. */
  clientBytes: number;
  readonly caches: boolean;
  failures: Map<string, Error> | null;
  /** Those of `places` that were not in memory when the load started. */
  readonly lacking: ColdPlace[];
  readonly pinned: string[];
  readonly done: () => void;
  state: "queued" | "started" | "released";
  isDone: boolean;
  error: Error | null;
  next: number;
  reading: number;
}

export class ValueLoader {
  /** The values that were read from disk. */
  diskReads = 0;
  /** The uses of values by requests that caused no disk read. */
  hits = 0;
  readonly #usedValues = new WeakSet<Buffer>();
  readonly #ports: ValueLoaderPorts;
  readonly #disk: JoinedReads;
  readonly #pinned = new Map<string, { readonly bytes: Buffer; count: number }>();
  /** The cache has two generations, which approximates LRU without bookkeeping. The older one is dropped as a whole. */
  #young = new Map<string, Buffer>();
  #old = new Map<string, Buffer>();
  #youngBytes = 0;
  #oldBytes = 0;
  #clientBytes = 0;
  #prefetches = 0;
  #prefetchedBytes = 0;
  readonly #queue = new Set<Loading>();
  /** The loads that wait for each read in flight. */
  readonly #reads = new Map<string, ReadDone[]>();

  constructor(ports: ValueLoaderPorts) {
    this.#ports = ports;
    this.#disk = new JoinedReads(ports);
  }

  get cacheBytes(): number {
    return this.#youngBytes + this.#oldBytes;
  }

  /** The value, if it is in memory. */
  find(place: ColdPlace): Buffer | undefined {
    const key = keyOf(place);
    const bytes = this.#young.get(key) ?? this.#pinned.get(key)?.bytes;
    if (bytes !== undefined) return bytes;
    const old = this.#old.get(key);
    if (old === undefined) return this.#ports.unwritten(place);
    this.remember(place, old);
    return old;
  }

  /** The value at this offset if it is cached or pinned. It does not count as a use. */
  cached(segmentId: number, offsetBytes: number): Buffer | undefined {
    const key = keyOf({ segmentId, offsetBytes });
    return this.#young.get(key) ?? this.#pinned.get(key)?.bytes ?? this.#old.get(key);
  }

  /** Empties a cache that exceeds its limit, which has been lowered. */
  trim(): void {
    if (this.cacheBytes === 0 || this.cacheBytes <= this.#ports.cacheBytesMax()) return;
    this.#young = new Map();
    this.#old = new Map();
    this.#youngBytes = this.#oldBytes = 0;
  }

  remember(place: ColdPlace, bytes: Buffer): void {
    const generationBytes = this.#ports.cacheBytesMax() / 2;
    const sizeBytes = bytes.length + VALUE_OVERHEAD_BYTES;
    if (sizeBytes > generationBytes || this.#young.has(keyOf(place))) return;
    if (this.#youngBytes + sizeBytes > generationBytes) {
      this.#old = this.#young;
      this.#oldBytes = this.#youngBytes;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(keyOf(place), bytes);
    this.#youngBytes += sizeBytes;
  }

  /**
   * `done` is called once, unless the load is released first or is done when this returns. The loads of clients wait
   * for each other's memory and fill the cache. Internal loads do neither, because clients may be waiting for them.
   */
  load(
    places: readonly ColdPlace[],
    isForClient: boolean,
    done: () => void,
    { caches = isForClient, earlier = null }: LoadOptions = {},
  ): PlacesLoad {
    let hasReturned = false;
    const loading: Loading = {
      places,
      clientBytes: isForClient ? places.reduce((sum, place) => sum + place.lengthBytes, 0) : 0,
      caches,
      failures: null,
      lacking: [],
      pinned: [],
      done: () => (hasReturned ? done() : undefined),
      state: "queued",
      isDone: false,
      error: null,
      next: 0,
      reading: 0,
      release: () => this.#release(loading),
    };
    if (earlier !== null) this.#refund(earlier as Loading);
    if (isForClient) {
      this.#queue.add(loading);
      this.#admit();
    } else this.#start(loading);
    earlier?.release();
    hasReturned = true;
    return loading;
  }

  /** A request has used a value. The first use is the one that the disk read was for. */
  countUse(bytes: Buffer): void {
    if (this.#usedValues.has(bytes)) this.hits++;
    else this.#usedValues.add(bytes);
  }

  get prefetchBytesMax(): number {
    return Math.min(this.#ports.cacheBytesMax() / 4, PREFETCH_BYTES_MAX);
  }

  /** Reads values into the cache, within the limits on such reads in flight. */
  prefetch(places: readonly ColdPlace[]): void {
    for (const place of places) {
      const bytes = chargedBytes(place);
      if (this.#prefetchedBytes + bytes > this.prefetchBytesMax) break;
      if (this.#prefetches >= PREFETCHES_MAX) break;
      if (this.#reads.has(keyOf(place)) || this.find(place) !== undefined) continue;
      this.#prefetchedBytes += bytes;
      this.#prefetches++;
      // The request that needs the value reads it again, and reports the error.
      this.#share(place, (_error, value) => {
        this.#prefetchedBytes -= bytes;
        this.#prefetches--;
        if (value !== null) this.remember(place, value);
      });
    }
    this.#disk.start();
  }

  #admit(): void {
    for (const loading of this.#queue) {
      const bytes = this.#clientBytes + loading.clientBytes;
      if (this.#clientBytes > 0 && bytes > this.#ports.pinnedBytesMax()) return;
      this.#queue.delete(loading);
      this.#start(loading);
    }
  }

  #start(loading: Loading): void {
    loading.state = "started";
    this.#clientBytes += loading.clientBytes;
    // Reads that complete meanwhile could otherwise push these values out of the cache.
    for (const place of loading.places) {
      const bytes = this.find(place);
      if (bytes === undefined) loading.lacking.push(place);
      else this.#pin(loading, place, bytes);
    }
    this.#continue(loading);
  }

  #continue(loading: Loading): void {
    const places = loading.lacking;
    while (loading.next < places.length && loading.reading < READS_PER_LOAD_MAX) {
      const place = places[loading.next++];
      const bytes = this.find(place);
      if (bytes === undefined) this.#read(loading, place);
      else this.#pin(loading, place, bytes);
    }
    if (loading.reading > 0) return this.#disk.start();
    loading.isDone = true;
    loading.done();
  }

  #read(loading: Loading, place: ColdPlace): void {
    loading.reading++;
    this.#share(place, (error, bytes) => {
      loading.reading--;
      if (bytes !== null && loading.caches) this.remember(place, bytes);
      if (loading.state === "released") return;
      if (bytes !== null) this.#pin(loading, place, bytes);
      if (error !== null) {
        loading.error ??= error;
        (loading.failures ??= new Map()).set(keyOf(place), error);
      }
      this.#continue(loading);
    });
  }

  /** Concurrent loads of one value share one read. */
  #share(place: ColdPlace, done: ReadDone): void {
    const key = keyOf(place);
    if (this.#reads.get(key)?.push(done) !== undefined) return;
    const waiting = [done];
    this.#reads.set(key, waiting);
    this.diskReads++;
    this.#disk.add(place, (error, bytes) => {
      this.#reads.delete(key);
      for (const one of waiting) one(error, bytes);
    });
  }

  #pin(loading: Loading, place: ColdPlace, bytes: Buffer): void {
    const key = keyOf(place);
    const pinned = this.#pinned.get(key);
    if (pinned === undefined) this.#pinned.set(key, { bytes, count: 1 });
    else pinned.count++;
    loading.pinned.push(key);
  }

  #refund(loading: Loading): void {
    if (loading.state === "started") this.#clientBytes -= loading.clientBytes;
    loading.clientBytes = 0;
  }

  #release(loading: Loading): void {
    this.#refund(loading);
    loading.state = "released";
    this.#queue.delete(loading);
    for (const key of loading.pinned.splice(0)) {
      if (--this.#pinned.get(key)!.count === 0) this.#pinned.delete(key);
    }
    this.#admit();
  }
}

/** The memory that a value takes while it is pinned. */
export function chargedBytes({ lengthBytes }: ColdPlace): number {
  return lengthBytes + VALUE_OVERHEAD_BYTES;
}

export function keyOf({
  segmentId,
  offsetBytes,
}: Pick<ColdPlace, "segmentId" | "offsetBytes">): string {
  return `${segmentId} ${offsetBytes}`;
}
