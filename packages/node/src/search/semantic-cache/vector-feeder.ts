/**
 * Sends the vectors of entries to the vector thread, a worker that indexes them more slowly than entries arrive in the
 * table. Unsent vectors stay in the keyspace. A space holds the entries of one namespace that have the same dimensions;
 * spaces that are being searched go first, smallest first.
 */
import { copyEmbedding, DIMENSIONS_MAX } from "./entry-record.ts";
import type { CacheSpace } from "./cache-spaces.ts";
import type { CacheEntryTable } from "./entry-table.ts";
import { SemanticCacheError } from "./errors.ts";
import { NO_ROW } from "./word-rows.ts";
import { hasDirection } from "../vectors/cosine.ts";
import type { StoredCacheEntries } from "./stored-entries.ts";
import { ColdBacklog, GROUP_KEYS_MAX } from "../follower/cold-backlog.ts";
import { VectorFeed, type FeedPorts } from "../worker/vector-feed.ts";
import type { SemanticCacheLimits } from "./limits.ts";

export interface FeederPorts extends FeedPorts {
  /** The table is replaced when the index is rebuilt. */
  table(): CacheEntryTable;
  readonly stored: StoredCacheEntries;
  readonly limits: SemanticCacheLimits;
}

interface Search {
  readonly space: CacheSpace;
  /** The table's `time` when the search started. */
  readonly time: number;
  readonly resolve: () => void;
  readonly reject: (error: SemanticCacheError) => void;
}

export class VectorFeeder {
  readonly feed: VectorFeed;
  readonly #ports: FeederPorts;
  readonly #embedding = new Float32Array(DIMENSIONS_MAX);
  #searches: Search[] = [];
  /** A FIFO queue of spaces with new entries. */
  #firstQueued: CacheSpace | null = null;
  #lastQueued: CacheSpace | null = null;
  /** The thread's generation. A new generation has no vectors. */
  #thread = 1;
  /** The number of the next space to send again after the thread crashed; 0 if none is left. */
  #lostFrom = 0;
  /** The next unsent entries of a space, if they are on disk. */
  readonly #backlog: ColdBacklog;

  constructor(ports: FeederPorts) {
    this.#ports = ports;
    this.feed = new VectorFeed(ports, (mayContinue) => this.#sendSome(mayContinue));
    this.#backlog = new ColdBacklog(ports.stored.cold, ports.loop, () => this.feed.plan());
  }

  get isBehind(): boolean {
    return this.#next() !== null;
  }

  /** `row` must be the newest entry of `space`. */
  added(space: CacheSpace, row: number): void {
    if (this.#unsentOf(space) === NO_ROW) space.unsent = row;
    if (space.isInSendQueue) return;
    space.isInSendQueue = true;
    if (this.#lastQueued === null) this.#firstQueued = space;
    else this.#lastQueued.nextQueued = space;
    this.#lastQueued = space;
  }

  /** Call before `row` is removed from `space`. */
  leaves(space: CacheSpace, row: number): void {
    if (this.#unsentOf(space) === row) space.unsent = this.#ports.table().after(row);
    this.#ports.thread.remove(space.number, row);
  }

  /** Resolves once all current vectors of the space have been sent. Rejects while the thread is unavailable. */
  sent(space: CacheSpace): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== null) return Promise.reject(refusal);
    const { time } = this.#ports.table();
    if (this.#isSent(space, time)) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#searches.push({ space, time, resolve, reject });
      this.feed.plan();
    });
  }

  /** Call when the thread has crashed and lost all its vectors. */
  lost(): void {
    this.#thread++;
    this.#lostFrom = 1;
    const refusal = this.#refusal();
    if (refusal === null) return;
    for (const { reject } of this.#searches.splice(0)) reject(refusal);
  }

  #refusal(): SemanticCacheError | null {
    const { refusal } = this.#ports.thread;
    if (refusal === null) return null;
    const text = `semantic cache entries now match only by exact text: ${refusal}`;
    return new SemanticCacheError("NO_VECTORS", text);
  }

  /** Call when the table was replaced. Waiting searches resolve and must retry with the new table. */
  forget(): void {
    this.#backlog.clear();
    this.#thread++;
    this.#lostFrom = 0;
    this.#firstQueued = null;
    this.#lastQueued = null;
    for (const { resolve } of this.#searches.splice(0)) resolve();
  }

  // ---- slices ---------------------------------------------------------------------------------------------------

  /** Sends at least one vector if the thread has room. */
  #sendSome(mayContinue: () => boolean): boolean {
    const { thread } = this.#ports;
    let space = this.#next();
    let isLoading = false;
    while (space !== null && thread.hasRoom) {
      isLoading = this.#awaitsValue(space);
      if (isLoading) break;
      this.#send(space);
      if (space.unsent === NO_ROW) space = this.#next();
      if (!mayContinue()) break;
    }
    this.#resolveSearches();
    if (space === null) this.#backlog.clear();
    return space !== null && !isLoading;
  }

  /** Whether the oldest unsent vector is on disk. If so, it is loaded together with the next ones. */
  #awaitsValue(space: CacheSpace): boolean {
    const table = this.#ports.table();
    if (!this.#ports.stored.cold?.lackingBytes(table.keyOf(space.unsent))) return false;
    const backlog = this.#backlog;
    while (backlog.takeLoaded() !== null);
    let row = space.unsent;
    for (let left = GROUP_KEYS_MAX; left > 0 && row !== NO_ROW && !backlog.isFull; left--) {
      backlog.add(table.keyOf(row));
      row = table.after(row);
    }
    backlog.takeLoaded();
    return true;
  }

  /** Sends the oldest unsent vector of the space. */
  #send(space: CacheSpace): void {
    const { thread, stored } = this.#ports;
    const table = this.#ports.table();
    const row = space.unsent;
    space.unsent = table.after(row);
    const value = stored.present(table.keyOf(row));
    // The value may have changed; the table will process that change soon.
    const dimensions = value === null ? 0 : copyEmbedding(value, this.#embedding);
    if (dimensions !== space.dimensions) return;
    const embedding = this.#embedding.subarray(0, dimensions);
    if (hasDirection(embedding)) thread.add(space.number, row, embedding);
  }

  #resolveSearches(): void {
    if (this.#searches.length === 0) return;
    const searches = this.#searches;
    this.#searches = searches.filter(({ space, time }) => !this.#isSent(space, time));
    for (const { space, time, resolve } of searches) if (this.#isSent(space, time)) resolve();
  }

  #isSent(space: CacheSpace, time: number): boolean {
    const unsent = this.#unsentOf(space);
    return unsent === NO_ROW || !this.#ports.table().wasThere(unsent, space, time);
  }

  // ---- choice of the next space ----

  #next(): CacheSpace | null {
    return this.#smallestSearched() ?? this.#nextQueued() ?? this.#nextLost();
  }

  #smallestSearched(): CacheSpace | null {
    let smallest: CacheSpace | null = null;
    for (const { space } of this.#searches) {
      if (this.#unsentOf(space) === NO_ROW) continue;
      if (smallest === null || space.count < smallest.count) smallest = space;
    }
    return smallest;
  }

  #nextQueued(): CacheSpace | null {
    while (this.#firstQueued !== null) {
      const space = this.#firstQueued;
      if (this.#unsentOf(space) !== NO_ROW) return space;
      this.#firstQueued = space.nextQueued;
      space.nextQueued = null;
      space.isInSendQueue = false;
    }
    this.#lastQueued = null;
    return null;
  }

  #nextLost(): CacheSpace | null {
    const { spaces } = this.#ports.table();
    while (this.#lostFrom > 0) {
      const space = spaces.byNumber(this.#lostFrom);
      if (space !== null && this.#unsentOf(space) !== NO_ROW) return space;
      this.#lostFrom = this.#lostFrom < spaces.lastNumber ? this.#lostFrom + 1 : 0;
    }
    return null;
  }

  #unsentOf(space: CacheSpace): number {
    if (space.thread !== this.#thread) {
      space.thread = this.#thread;
      space.unsent = space.first;
    }
    return space.unsent;
  }
}
