/**
 * Loads cold values ahead of the commands that need them, and caches them. A segment never changes, so nothing is ever
 * invalidated. A loaded value is pinned until its load is released, however small the cache is.
 */
import type { ColdPlace } from "@ferrite/storage";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";

/** The reads that one load has in flight, so that a large load does not delay the others in the thread pool. */
export const READS_PER_LOAD_MAX = 16;
/** V8's overhead for a Buffer and its place in a Map. */
const VALUE_OVERHEAD_BYTES = 256;

export interface ValueLoaderPorts {
  /** The limit on the cache. */
  cacheBytesMax(): number;
  /** The limit on the values that the loads of clients have pinned. A single load may exceed it. */
  pinnedBytesMax(): number;
  /** The value, if its segment is not on disk yet. */
  unwritten(place: ColdPlace): Buffer | undefined;
  /** Reads and verifies a value. The result is null if no key has this place any more. */
  read(place: ColdPlace, done: (error: Error | null, bytes: Buffer | null) => void): void;
}

interface Loading extends ColdLoad {
  readonly places: readonly ColdPlace[];
  /** What counts towards `pinnedBytesMax`, which is 0 for an internal load. */
  readonly clientBytes: number;
  readonly pinned: string[];
  readonly done: () => void;
  state: "queued" | "started" | "released";
  isDone: boolean;
  error: Error | null;
  next: number;
  reading: number;
}

export class ValueLoader {
  readonly #ports: ValueLoaderPorts;
  readonly #pinned = new Map<string, { readonly bytes: Buffer; count: number }>();
  /** The cache has two generations, which approximates LRU without bookkeeping. The older one is dropped as a whole. */
  #young = new Map<string, Buffer>();
  #old = new Map<string, Buffer>();
  #youngBytes = 0;
  #oldBytes = 0;
  #clientBytes = 0;
  readonly #queue = new Set<Loading>();

  constructor(ports: ValueLoaderPorts) {
    this.#ports = ports;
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
    if (sizeBytes > generationBytes) return;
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
  load(places: readonly ColdPlace[], isForClient: boolean, done: () => void): ColdLoad {
    let hasReturned = false;
    const loading: Loading = {
      places,
      clientBytes: isForClient ? places.reduce((sum, place) => sum + place.lengthBytes, 0) : 0,
      pinned: [],
      done: () => (hasReturned ? done() : undefined),
      state: "queued",
      isDone: false,
      error: null,
      next: 0,
      reading: 0,
      release: () => this.#release(loading),
    };
    if (isForClient) {
      this.#queue.add(loading);
      this.#admit();
    } else this.#start(loading);
    hasReturned = true;
    return loading;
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
    this.#continue(loading);
  }

  #continue(loading: Loading): void {
    const { places } = loading;
    while (loading.next < places.length && loading.reading < READS_PER_LOAD_MAX) {
      const place = places[loading.next++];
      const bytes = this.find(place);
      if (bytes === undefined) this.#read(loading, place);
      else this.#pin(loading, place, bytes);
    }
    if (loading.reading > 0) return;
    loading.isDone = true;
    loading.done();
  }

  #read(loading: Loading, place: ColdPlace): void {
    loading.reading++;
    this.#ports.read(place, (error, bytes) => {
      loading.reading--;
      if (bytes !== null && loading.clientBytes > 0) this.remember(place, bytes);
      if (loading.state === "released") return;
      if (bytes !== null) this.#pin(loading, place, bytes);
      if (error !== null) {
        loading.error = error;
        loading.next = loading.places.length;
      }
      this.#continue(loading);
    });
  }

  #pin(loading: Loading, place: ColdPlace, bytes: Buffer): void {
    const key = keyOf(place);
    const pinned = this.#pinned.get(key);
    if (pinned === undefined) this.#pinned.set(key, { bytes, count: 1 });
    else pinned.count++;
    loading.pinned.push(key);
  }

  #release(loading: Loading): void {
    if (loading.state === "started") this.#clientBytes -= loading.clientBytes;
    loading.state = "released";
    this.#queue.delete(loading);
    for (const key of loading.pinned.splice(0)) {
      if (--this.#pinned.get(key)!.count === 0) this.#pinned.delete(key);
    }
    this.#admit();
  }
}

function keyOf({ segmentId, offsetBytes }: Pick<ColdPlace, "segmentId" | "offsetBytes">): string {
  return `${segmentId} ${offsetBytes}`;
}
