/**
 * This node's index of semantic cache entries, by embedding, question text and ID. It is derived from the keyspace. The
 * arrows show how data flows between the files:
 *
 *   changed keys ─▶ key-follower ─▶ entry-table (main thread: the entries)
 *                                       └─▶ vector-feeder ─▶ vectors-thread (worker: their vectors)
 *   search ─▶ vectors-thread: candidates ─▶ rescored against the current keyspace
 */
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { eventLoop } from "../../platform/os/event-loop.ts";
import { namespacePrefix, splitCacheEntryKey, type CacheNamespace } from "./cache-namespace.ts";
import { copyEmbedding, DIMENSIONS_MAX, dimensionsIn } from "./entry-record.ts";
import { cacheValues } from "../../engine/commands/views/cold-keys.ts";
import { CacheSearch } from "./cache-search.ts";
import { CacheEntryTable } from "./entry-table.ts";
import type { FoundCacheEntry, NamespaceFacts, NamespaceMember } from "./cache-view.ts";
import { KeyFollower, type IndexOptions } from "../follower/key-follower.ts";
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
const STOPPING = "this node is stopping and no longer searches the semantic cache";

export interface SemanticCacheIndexOptions extends IndexOptions<SemanticCacheLimits> {
  readonly state: StoredState;
  /** Searches skip stored keys whose slots belong to another shard. Counts include them. */
  readonly shards?: { readonly slots: SlotOwnership };
}

/** The queries that the HTTP service needs. Tests implement them with a scan. */
export type SemanticCacheView = Pick<SemanticCacheIndex, CacheSearches | CacheLookups> &
  Partial<Pick<SemanticCacheIndex, "loadQuestion">>;
type CacheSearches = "ready" | "nearest" | "within" | "nearestOthers" | "isCurrent" | "changeCount";
type CacheLookups = "toQuestion" | "byId" | "dimensionsOf" | "memberOf" | "places" | "count";

/** The figures for metrics. */
export type SemanticCacheFacts = Pick<SemanticCacheIndex, CacheSizes | CacheHealth>;
type CacheSizes = "knownCacheEntries" | "knownNamespaces" | "tableBytes" | "vectorBytes";
type CacheHealth = "vectorLosses" | "searchRefusal" | "searchDurations";

export class SemanticCacheIndex {
  /** Durations of similarity searches. */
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
      ...options,
      owners: "answers",
      limits,
      loop,
      lost: () => this.#feeder.lost(),
      roomMade: () => this.#feeder.feed.plan(),
    });
    const parts = {
      table: () => this.#table,
      thread: this.#thread,
      stored: this.#stored,
      limits,
      loop,
    };
    this.#feeder = new VectorFeeder(parts);
    this.#follower = new KeyFollower({
      ...options,
      loop,
      sliceMs: limits.sliceMs,
      waitingKeysMax: limits.answersMax,
      nameOf: changedCacheEntryKey,
      follows: (database) => database === 0,
      walk: (cursor, visit) => this.#stored.walk(cursor, visit),
      closedError: () => new SemanticCacheError("CLOSED", STOPPING),
      look: (key) => this.#look(key),
      forget: () => this.#forget(),
      paused: (hasMore) => this.#feeder.feed.work(hasMore ? READING_SHARE : 1),
    });
    this.#search = new CacheSearch({
      ...parts,
      follower: this.#follower,
      feeder: this.#feeder,
      durations: this.searchDurations,
    });
    this.others = new NearestOthers({ ...parts, search: this.#search });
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

  /**
   * Resolves once all current entries are indexed; their vectors may follow later. Until then, the synchronous methods
   * may miss recent entries, or all entries just after a start. Rejects with a `SemanticCacheError` on timeout, as
   * searches do.
   */
  ready(): Promise<void> {
    return this.#search.ready();
  }

  /**
   * The at most `count` nearest live entries, best first. When more candidates are needed to replace expired ones,
   * those below `similarityMin` are not considered.
   */
  nearest(
    place: CacheNamespace,
    embedding: Float32Array,
    count: number,
    similarityMin?: number,
  ): Promise<readonly FoundCacheEntry[]> {
    return this.#search.nearest(place, embedding, count, similarityMin);
  }

  /** All entries with at least this similarity, from an exhaustive scan, in no particular order. */
  within(
    place: CacheNamespace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundCacheEntry[]> {
    return this.#search.within(place, embedding, similarityMin);
  }

  /**
   * Samples entries from these namespaces and returns each one's similarity to its nearest other entry. Entries with
   * the same question or response do not count as other. `places` must be sorted largest first.
   */
  nearestOthers(places: readonly CacheNamespace[]): Promise<readonly number[]> {
    return this.others.find(places);
  }

  /** Brings the entry that `toQuestion` reads into memory, if it is on disk. */
  loadQuestion(place: CacheNamespace, question: string): Promise<void> {
    const [row] = this.#table.byQuestion(place, plainQuestion(question));
    return cacheValues(this.#stored.cold, row === undefined ? [] : [this.#table.keyOf(row)]);
  }

  /**
   * The key of the newest entry for this question, ignoring white space and case. The newest has the greatest ID, since
   * UUIDv7 starts with the time.
   */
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

  /** The key of the entry with this ID, in any namespace. */
  byId(id: string): string | null {
    this.#follower.look();
    for (const row of this.#table.byId(id)) {
      const key = this.#table.keyOf(row);
      if (this.#stored.isLiving(key)) return key;
    }
    return null;
  }

  /** Null for an empty namespace. */
  dimensionsOf(place: CacheNamespace): number | null {
    this.#follower.look();
    return this.#table.spaces.dimensionsOf(namespacePrefix(place));
  }

  /** An entry of the namespace with these dimensions that is now in the keyspace; null if none is known. */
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

  /** True if the index reflects every applied change. */
  get isCurrent(): boolean {
    this.#follower.look();
    return !this.#follower.isBehind;
  }

  /**
   * The namespaces, largest first, counting only the entries of their most common embedding size. The iteration is
   * lazy, as there can be a million, and must be synchronous.
   */
  places(): Iterable<NamespaceFacts> {
    this.#follower.look();
    return this.#table.spaces.places();
  }

  /** Increases whenever an entry may have been added or removed on this node. */
  get changeCount(): number {
    return this.#follower.changeCount;
  }

  get count(): number {
    this.#follower.look();
    return this.#table.count;
  }

  // ---- metrics, which do not start the index ----

  get knownCacheEntries(): number {
    return this.#table.count;
  }

  get knownNamespaces(): number {
    return this.#table.spaces.placeCount;
  }

  /** Memory for lookups by ID and question. */
  get tableBytes(): number {
    return this.#table.usedBytes;
  }

  /** Memory for the vectors. */
  get vectorBytes(): number {
    return this.#thread.usedBytes;
  }

  /** The number of times that the worker thread for vectors has crashed. */
  get vectorLosses(): number {
    return this.#thread.lossCount;
  }

  /** Why similarity searches are currently refused, or null. */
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
