/**
 * This node's index of semantic cache entries, by embedding, question text and ID. It is derived from the keyspace. The
 * arrows show how data flows between the files:
 *
 *   changed keys ─▶ key-follower ─▶ entry-table (main thread: the entries)
 *                                       └─▶ vector-feeder ─▶ vectors-thread (worker: their vectors)
 *   search ─▶ vectors-thread: candidates ─▶ rescored against the current keyspace
 */
import type { Worker } from "node:worker_threads";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { eventLoop, type EventLoop } from "../../platform/os/event-loop.ts";
import { namespacePrefix, splitCacheEntryKey, type CacheNamespace } from "./cache-namespace.ts";
import { copyEmbedding, DIMENSIONS_MAX, dimensionsIn } from "./entry-record.ts";
import { cacheValues, type ColdKeys } from "../../engine/commands/views/cold-keys.ts";
import { CacheSearch } from "./cache-search.ts";
import { CacheEntryTable } from "./entry-table.ts";
import type {
  SemanticCacheFacts,
  SemanticCacheView,
  FoundCacheEntry,
  NamespaceFacts,
  NamespaceMember,
} from "./cache-view.ts";
import { KeyFollower, type KeyEvents } from "../follower/key-follower.ts";
import { SemanticCacheError } from "./errors.ts";
import { DEFAULT_SEMANTIC_CACHE_LIMITS, type SemanticCacheLimits } from "./limits.ts";
import { NearestOthers } from "./nearest-others.ts";
import { plainQuestion, plainQuestionIn } from "./question.ts";
import { NO_ROW } from "./word-rows.ts";
import { hasDirection } from "../vectors/cosine.ts";
import { changedCacheEntryKey, StoredCacheEntries, type StoredState } from "./stored-entries.ts";
import { VectorFeeder } from "./vector-feeder.ts";
import { VectorsThread } from "../worker/vectors-thread.ts";
import type { SlotOwnership } from "../../engine/shards/shard-state.ts";

/**
 * The share of a time slice for sending vectors while keys are still being read. It is small so that exact matches work
 * soon, but enough to keep the worker busy.
 */
const READING_SHARE = 1 / 4;

export interface SemanticCacheIndexOptions {
  readonly state: StoredState;
  /** Searches skip stored keys whose slots belong to another shard. Counts include them. */
  readonly shards?: { readonly slots: SlotOwnership };
  readonly keyEvents: KeyEvents;
  readonly cold?: ColdKeys | undefined;
  readonly logger: ServerLogger;
  readonly limits?: Partial<SemanticCacheLimits>;
  /** Tests replace the worker and the event loop. */
  readonly startWorker?: () => Worker;
  readonly loop?: EventLoop;
}

export class SemanticCacheIndex implements SemanticCacheView, SemanticCacheFacts {
  readonly searchDurations: DurationCounts = new DurationCounts();
  readonly others: NearestOthers;
  readonly #limits: SemanticCacheLimits;
  readonly #logger: ServerLogger;
  readonly #stored: StoredCacheEntries;
  readonly #follower: KeyFollower;
  readonly #thread: VectorsThread;
  readonly #feeder: VectorFeeder;
  readonly #search: CacheSearch;
  /** Scratch space for the embedding being read. */
  readonly #embedding = new Float32Array(DIMENSIONS_MAX);
  #table = new CacheEntryTable();
  #hasLoggedLimit = false;

  constructor(options: SemanticCacheIndexOptions) {
    const limits = { ...DEFAULT_SEMANTIC_CACHE_LIMITS, ...options.limits };
    const loop = options.loop ?? eventLoop;
    this.#limits = limits;
    this.#logger = options.logger;
    this.#stored = new StoredCacheEntries(options.state, options.shards, options.cold);
    this.#thread = new VectorsThread({
      owners: "answers",
      logger: options.logger,
      limits,
      loop,
      startWorker: options.startWorker,
      lost: () => this.#feeder.lost(),
      roomMade: () => this.#feeder.feed.plan(),
    });
    const parts = { table: () => this.#table, thread: this.#thread, stored: this.#stored };
    this.#feeder = new VectorFeeder({ ...parts, limits, loop });
    this.#follower = new KeyFollower({
      keyEvents: options.keyEvents,
      cold: options.cold,
      loop,
      sliceMs: limits.sliceMs,
      waitingKeysMax: limits.answersMax,
      nameOf: changedCacheEntryKey,
      follows: (database) => database === 0,
      walk: (cursor, visit) => this.#stored.walk(cursor, visit),
      closedError: () =>
        new SemanticCacheError(
          "CLOSED",
          "this node is stopping and no longer searches the semantic cache",
        ),
      look: (key) => this.#look(key),
      forget: () => this.#forget(),
      paused: (hasMore) => this.#feeder.feed.work(hasMore ? READING_SHARE : 1),
    });
    this.#search = new CacheSearch({
      ...parts,
      follower: this.#follower,
      feeder: this.#feeder,
      durations: this.searchDurations,
      limits,
      loop,
    });
    this.others = new NearestOthers({ search: this.#search, stored: this.#stored, limits, loop });
  }

  /**
   * Call once the state is loaded. Indexing many entries is slow, so it starts before the first request if a sample
   * finds entries.
   */
  beginIfMany(random: () => number): void {
    if (this.#stored.areMany(random)) this.#follower.begin();
  }

  async close(): Promise<void> {
    this.#follower.close();
    this.#feeder.forget();
    await this.#thread.close();
  }

  // ---- queries ----

  ready(): Promise<void> {
    return this.#search.ready();
  }

  nearest(
    place: CacheNamespace,
    embedding: Float32Array,
    count: number,
    similarityMin?: number,
  ): Promise<readonly FoundCacheEntry[]> {
    return this.#search.nearest(place, embedding, count, similarityMin);
  }

  within(
    place: CacheNamespace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundCacheEntry[]> {
    return this.#search.within(place, embedding, similarityMin);
  }

  nearestOthers(places: readonly CacheNamespace[]): Promise<readonly number[]> {
    return this.others.find(places);
  }

  loadQuestion(place: CacheNamespace, question: string): Promise<void> {
    const [row] = this.#table.byQuestion(place, plainQuestion(question));
    return cacheValues(this.#stored.cold, row === undefined ? [] : [this.#table.keyOf(row)]);
  }

  toQuestion(place: CacheNamespace, question: string): string | null {
    this.#follower.look();
    const plain = plainQuestion(question);
    let left = this.#limits.sameQuestionsMax;
    for (const row of this.#table.byQuestion(place, plain)) {
      if (left-- === 0) break;
      const key = this.#table.keyOf(row);
      const value = this.#stored.living(key);
      if (value !== null && this.#questionIn(value) === plain) return key;
    }
    return null;
  }

  byId(id: string): string | null {
    this.#follower.look();
    for (const row of this.#table.byId(id)) {
      const key = this.#table.keyOf(row);
      if (this.#stored.isLiving(key)) return key;
    }
    return null;
  }

  dimensionsOf(place: CacheNamespace): number | null {
    this.#follower.look();
    return this.#table.spaces.dimensionsOf(namespacePrefix(place));
  }

  memberOf(place: CacheNamespace, dimensions: number): NamespaceMember | null {
    this.#follower.look();
    const space = this.#table.spaces.find(namespacePrefix(place), dimensions);
    if (space === null) return null;
    const key = this.#table.keyOf(space.last);
    // A table that is up to date vouches for the dimension, so the entry need not be read from disk.
    if (!this.#follower.isBehind && this.#stored.cold?.lackingBytes(key)) {
      return { key, isLiving: this.#stored.isLiving(key) };
    }
    const living = this.#stored.living(key);
    const value = living ?? this.#stored.present(key);
    const isOne = value !== null && dimensionsIn(value) === dimensions;
    return isOne ? { key, isLiving: living !== null } : null;
  }

  get isCurrent(): boolean {
    this.#follower.look();
    return !this.#follower.isBehind;
  }

  places(): Iterable<NamespaceFacts> {
    this.#follower.look();
    return this.#table.spaces.places();
  }

  get changeCount(): number {
    return this.#follower.changeCount;
  }

  get count(): number {
    this.#follower.look();
    return this.#table.count;
  }

  // ---- metrics ----

  get knownCacheEntries(): number {
    return this.#table.count;
  }

  get knownNamespaces(): number {
    return this.#table.spaces.placeCount;
  }

  get tableBytes(): number {
    return this.#table.usedBytes;
  }

  get vectorBytes(): number {
    return this.#thread.usedBytes;
  }

  get vectorLosses(): number {
    return this.#thread.lossCount;
  }

  get searchRefusal(): string | null {
    return this.#thread.refusal;
  }

  // ---- changes ----

  #look(key: string): void {
    const names = splitCacheEntryKey(key);
    if (names === null) return;
    const { prefix, id } = names;
    const former = this.#table.find(prefix, id);
    if (former !== NO_ROW) {
      this.#feeder.leaves(this.#table.spaceOf(former), former);
      this.#table.remove(former);
    }
    const value = this.#stored.present(key);
    if (value === null) return;
    const dimensions = copyEmbedding(value, this.#embedding);
    const embedding = this.#embedding.subarray(0, dimensions);
    if (!hasDirection(embedding)) return;
    if (!this.#hasRoomFor(prefix, dimensions)) return this.#logLimitOnce();
    const row = this.#table.add(prefix, id, { dimensions, question: this.#questionIn(value) });
    this.#feeder.added(this.#table.spaceOf(row), row);
  }

  #hasRoomFor(prefix: string, dimensions: number): boolean {
    const { count, spaces } = this.#table;
    const { answersMax, spacesMax } = this.#limits;
    if (count >= answersMax) return false;
    return spaces.count < spacesMax || spaces.find(prefix, dimensions) !== null;
  }

  #forget(): void {
    this.#table = new CacheEntryTable();
    this.#feeder.forget();
    this.#thread.clear();
  }

  #questionIn(value: Buffer): string | null {
    return plainQuestionIn(value, this.#limits.questionBytesMax);
  }

  #logLimitOnce(): void {
    if (this.#hasLoggedLimit) return;
    this.#hasLoggedLimit = true;
    const { answersMax, spacesMax } = this.#limits;
    const text = "the semantic cache has more entries than this node can index";
    this.#logger.warn({ answersMax, spacesMax }, text);
  }
}
