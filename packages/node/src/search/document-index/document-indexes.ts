/** The contents of all FT indexes on this node. It builds them from the replicated definitions and decides when a search may run. */
import { OrderedMaps, type KeyspaceApi } from "@ferrite/storage";
import { withDatabase } from "../../engine/commands/arguments/database.ts";
import type {
  DocumentSearchView,
  IndexFacts,
  ScannedDocument,
  SearchContext,
  SearchOutcome,
  SearchResult,
} from "../../engine/commands/views/document-search-view.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { MatchRequest, SearchRequest, TextStatistics } from "../../engine/search/query.ts";
import { DurationCounts } from "../../platform/os/duration-counts.ts";
import { eventLoop, type EventLoop } from "../../platform/os/event-loop.ts";
import { VectorsThread } from "../worker/vectors-thread.ts";
import type { IndexOptions } from "../follower/key-follower.ts";
import type { FieldVectors } from "./field-vectors.ts";
import type { DiskWait } from "../../engine/commands/views/cold-keys.ts";
import { ColdRows } from "./cold-rows.ts";
import { FollowedIndex } from "./followed-index.ts";
import { IndexAccess } from "./index-access.ts";
import type { IndexContents } from "./index-contents.ts";
import { DEFAULT_DOCUMENT_INDEX_LIMITS, type DocumentIndexLimits } from "./limits.ts";
import { PrefixRouter } from "./prefix-router.ts";
import { runScan, runSearch, statisticsOf } from "./run-search.ts";
import { AwaitedReply, SearchScope, type ThreadReply } from "./search-scope.ts";
import { VectorFeed } from "../worker/vector-feed.ts";

/** The cost of each step when a search brings its index up to date itself. */
const CATCH_UP_STEP_NS = 50_000;
const OUT_OF_MEMORY =
  "OOM the index does not fit into this node's memory; raise maxmemory, delete keys or drop an index";

export interface DocumentIndexesOptions extends IndexOptions<DocumentIndexLimits> {
  readonly state: {
    readonly keyspace: KeyspaceApi;
    definitions(): readonly IndexDefinition[];
    /** False while the node replays its log after a start. */
    isCaughtUp(): boolean;
    /** The memory limit for data and indexes together. */
    ceilingBytes(): number;
    /** Announces that the event loop may block, so that peers do not take the pause for a failure. */
    mayBlock(): void;
  };
}

/**
 * The state of a search that is kept between its runs. A search that must wait for its index or for the vector thread
 * ends without a reply, and runs again later.
 */
export interface SearchProgress {
  readonly sinceMs: number;
  /** The index contents to which the document IDs in `replies` refer. */
  contents: IndexContents | null;
  readonly replies: Map<string, ThreadReply>;
  /** Set by a run that has not replied. */
  awaited: Promise<unknown> | null;
  readonly wait: DiskWait | undefined;
  coldRows?: ColdRows;
  /** False for a command that does not count in `searchDurations`. */
  isTimed?: boolean;
}

export class DocumentIndexes implements DocumentSearchView {
  readonly searchDurations: DurationCounts = new DurationCounts();
  readonly #options: DocumentIndexesOptions;
  readonly #limits: DocumentIndexLimits;
  readonly #loop: EventLoop;
  readonly #thread: VectorsThread;
  readonly #feed: VectorFeed;
  readonly #router: PrefixRouter;
  readonly #indexes = new Map<IndexDefinition, FollowedIndex>();
  /** When each index was given up for lack of memory. */
  readonly #abandonedAtMs = new WeakMap<IndexDefinition, number>();
  #offered: { readonly progress: SearchProgress; readonly isFirstRun: boolean } | null = null;
  /** The definitions for which `refresh` last had nothing left to do. */
  #settledDefinitions: readonly IndexDefinition[] | null = null;
  /** The names at the last `refresh`, or null if the node had not caught up by then. */
  #knownNames: ReadonlySet<string> | null = null;
  /** The indexes that were created while this node served, and whose build has not begun. */
  readonly #created = new WeakSet<IndexDefinition>();
  /** Memory that all small indexes share. */
  #host: OrderedMaps | null = null;
  #lastSpace = 0;
  #isClosed = false;

  constructor(options: DocumentIndexesOptions) {
    this.#options = options;
    this.#limits = { ...DEFAULT_DOCUMENT_INDEX_LIMITS, ...options.limits };
    this.#loop = options.loop ?? eventLoop;
    this.#router = new PrefixRouter(options.keyEvents);
    this.#thread = new VectorsThread({
      ...options,
      owners: "documents",
      limits: this.#limits,
      loop: this.#loop,
      lost: () => {
        for (const vectors of this.#vectorFields()) vectors.sendAllAgain();
      },
      roomMade: () => this.#feed.work(),
    });
    const ports = { thread: this.#thread, loop: this.#loop, limits: this.#limits };
    this.#feed = new VectorFeed(ports, (mayContinue) =>
      this.#vectorFields().some((vectors) => vectors.send(mayContinue)),
    );
  }

  monotonicMs(): number {
    return performance.now();
  }

  get indexCount(): number {
    return this.#indexes.size;
  }

  get documentCount(): number {
    return this.#sum(({ documentCount }) => documentCount);
  }

  get usedBytes(): number {
    if (this.#indexes.size === 0) return 0;
    return this.#thread.usedBytes + this.#sum(({ usedBytes }) => usedBytes);
  }

  /** Frees dropped indexes and starts to build new ones, one at a time. It is called periodically and before each search. */
  refresh(): void {
    const definitions = this.#isClosed ? [] : this.#options.state.definitions();
    // The array stays the same until a definition changes.
    if (definitions === this.#settledDefinitions && this.#knownNames !== null) return;
    for (const one of definitions)
      if (this.#knownNames?.has(one.name) === false) this.#created.add(one);
    if (this.#options.state.isCaughtUp())
      this.#knownNames = new Set(definitions.map(({ name }) => name));
    const current = new Set(definitions);
    let isBuilding = false;
    for (const [definition, index] of this.#indexes) {
      if (!current.has(definition)) this.#remove(definition);
      else isBuilding ||= index.follower.isWalking;
    }
    const next = definitions.find(
      (one) => !this.#indexes.has(one) && !this.#abandonedAtMs.has(one),
    );
    if (next === undefined) this.#settledDefinitions = definitions;
    else if (!isBuilding) this.#add(next);
  }

  /** Runs a command that may search. Returns null if it replied. Otherwise, run it again with the resolved progress. */
  offer(run: () => void, earlier: SearchProgress | null = null): Promise<SearchProgress> | null {
    const sinceMs = this.#loop.nowMs();
    const progress: SearchProgress = earlier ?? {
      sinceMs,
      contents: null,
      replies: new Map(),
      awaited: null,
      wait: this.#options.cold?.newWait(),
    };
    progress.awaited = null;
    this.#offered = { progress, isFirstRun: earlier === null };
    const { wait } = progress;
    wait?.begin();
    try {
      run();
    } finally {
      wait?.end();
      this.#offered = null;
    }
    if (wait?.hasMissed === true) {
      return new Promise((resolve) => {
        if (wait.load(() => resolve(progress))) resolve(progress);
      });
    }
    const awaited = progress.awaited as Promise<unknown> | null;
    if (awaited !== null) return awaited.then(() => progress);
    wait?.release();
    if (progress.isTimed === false) return null;
    this.searchDurations.add((this.#loop.nowMs() - progress.sinceMs) / 1000);
    return null;
  }

  search(
    context: SearchContext,
    definition: IndexDefinition,
    request: SearchRequest,
  ): SearchOutcome<SearchResult> {
    return this.#run(context, definition, request, (scope) => runSearch(scope, request));
  }

  scan(
    context: SearchContext,
    definition: IndexDefinition,
    request: MatchRequest,
    visit: (document: ScannedDocument) => void,
  ): SearchOutcome<{ readonly total: number }> {
    return this.#run(context, definition, request, (scope) => runScan(scope, request, visit));
  }

  statistics(
    context: SearchContext,
    definition: IndexDefinition,
    request: MatchRequest,
  ): SearchOutcome<TextStatistics> {
    return this.#run(context, definition, request, (scope) => statisticsOf(scope, request));
  }

  lacksValue({ keyspace }: SearchContext, key: string, readsAll = false): boolean {
    const { cold } = keyspace;
    const ref = withDatabase(keyspace, 0, () =>
      keyspace.find(Buffer.from(key, "latin1"), 0, key.length, 0),
    );
    if (ref === 0 || !readsAll) return ref !== 0 && cold.expect(ref);
    let lacks = false;
    cold.forEachPlace(ref, (place) => (lacks = cold.segments.expect(place) || lacks));
    return lacks;
  }

  skipDocument(): void {
    this.#options.cold?.attempt?.skipped();
  }

  get coldRows(): ColdRows | undefined {
    const progress = this.#offered?.progress;
    return progress?.wait && (progress.coldRows ??= new ColdRows(progress.wait));
  }

  awaitValues(): void {
    this.#options.cold?.attempt?.awaitExpected();
  }

  facts(context: SearchContext, definition: IndexDefinition): SearchOutcome<IndexFacts> {
    if (this.#offered !== null) this.#offered.progress.isTimed = false;
    const index = this.#indexOf(definition);
    if (index === null) return { errorText: OUT_OF_MEMORY };
    const obstacle = withDatabase(context.keyspace, 0, () => this.#catchUp(context, index));
    // As in Redis, clients poll the progress of a new index. A rebuild must not show fewer documents than they have seen.
    const showsProgress = obstacle !== "later" && index.isFirstBuild && index.follower.isWalking;
    if (obstacle !== null && !showsProgress) return obstacle;
    return index.facts(new IndexAccess(context, "ft.info", definition));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.refresh();
    await this.#thread.close();
  }

  /** Returns null if the index now reflects every applied write. */
  #catchUp(context: SearchContext, index: FollowedIndex): SearchOutcome<never> | null {
    const { follower } = index;
    const { inlineKeysMax, inlineBuildKeysMax, waitMsMax } = this.#limits;
    const offered = this.#offered;
    const backlog = this.#backlog(index);
    // A search that has waited reads more keys itself, or constant writes would starve it.
    if (backlog <= (offered?.isFirstRun === true ? inlineKeysMax : inlineBuildKeysMax)) {
      const charge = (): void => context.budget?.require(CATCH_UP_STEP_NS, 0);
      const drain = (): void => follower.drain(charge, offered === null);
      // A search in a transaction cannot wait for the index, and a change of the index cannot be undone.
      if (this.#options.cold === undefined) drain();
      else this.#options.cold.blocking(drain);
      if (!follower.isBehind) return null;
    }
    const leftMs = (offered?.progress.sinceMs ?? 0) + waitMsMax - this.#loop.nowMs();
    if (offered === null || leftMs <= 0) {
      const percent = Math.floor(100 * index.builtShare);
      const left = follower.isWalking ? `${percent}% done` : `${backlog} changed keys left`;
      return { errorText: `TRYAGAIN this node is still building the index (${left})` };
    }
    offered.progress.awaited = new Promise<void>((resolve) => {
      const timer = this.#loop.after(leftMs, resolve);
      const resume = (): void => {
        timer.close();
        resolve();
      };
      // If the index is dropped meanwhile, the next run reports that.
      follower.caughtUp().then(resume, resume);
    });
    return "later";
  }

  #run<Result>(
    context: SearchContext,
    definition: IndexDefinition,
    { command }: MatchRequest,
    run: (scope: SearchScope) => Result,
  ): SearchOutcome<Result> {
    const index = this.#indexOf(definition);
    if (index === null) return { errorText: OUT_OF_MEMORY };
    return withDatabase(context.keyspace, 0, () => {
      const obstacle = this.#catchUp(context, index);
      if (obstacle !== null) return obstacle;
      const { contents, reader } = index;
      const progress = this.#offered?.progress;
      if (progress !== undefined && progress.contents !== contents) {
        progress.contents = contents;
        progress.replies.clear();
      }
      const access = new IndexAccess(context, command, definition);
      const replies = progress?.replies ?? null;
      try {
        return run(new SearchScope({ context, contents, reader, access, replies }));
      } catch (error) {
        if (!(error instanceof AwaitedReply)) throw error;
        progress!.awaited = error.replied;
        return "later";
      }
    });
  }

  /** An upper bound on the number of keys left to read. */
  #backlog({ follower }: FollowedIndex): number {
    return follower.waitingCount + (follower.isWalking ? this.#options.state.keyspace.size : 0);
  }

  /** Returns null if the index was recently abandoned for lack of memory, or after `close`. */
  #indexOf(definition: IndexDefinition): FollowedIndex | null {
    const known = this.#indexes.get(definition);
    if (known !== undefined) return known;
    const abandonedMs = this.#loop.nowMs() - (this.#abandonedAtMs.get(definition) ?? -Infinity);
    if (this.#isClosed || abandonedMs < this.#limits.rebuildDelayMs) return null;
    this.refresh();
    return this.#indexes.get(definition) ?? this.#add(definition);
  }

  #add(definition: IndexDefinition): FollowedIndex {
    const { scannedNumbersMax } = this.#limits;
    const index = new FollowedIndex(definition, {
      ...this.#options,
      router: this.#router,
      host: (this.#host ??= new OrderedMaps()),
      loop: this.#loop,
      limits: this.#limits,
      vectors: { thread: this.#thread, scannedNumbersMax, newSpace: () => ++this.#lastSpace },
      paused: () => {
        this.#checkMemory();
        this.#feed.work();
        this.refresh();
      },
    });
    index.isFirstBuild = this.#created.delete(definition);
    this.#indexes.set(definition, index);
    index.follower.begin();
    return index;
  }

  #remove(definition: IndexDefinition): void {
    this.#indexes.get(definition)?.close();
    this.#indexes.delete(definition);
    if (this.#indexes.size === 0) this.#host = null;
  }

  /**
   * Drops an index if all indexes together exceed the memory limit. Writes are refused before that limit is reached, so
   * an index that is being built is the likely cause and goes first.
   */
  #checkMemory(): void {
    const { state, logger } = this.#options;
    const { usedBytes } = this;
    const roomBytes = state.ceilingBytes() - state.keyspace.dataBytes;
    if (usedBytes <= Math.max(roomBytes, this.#limits.guaranteedBytes)) return;
    const [{ contents }] = [...this.#indexes.values()].toSorted(
      (one, other) =>
        Number(other.follower.isWalking) - Number(one.follower.isWalking) ||
        other.contents.usedBytes - one.contents.usedBytes,
    );
    this.#remove(contents.definition);
    this.#abandonedAtMs.set(contents.definition, this.#loop.nowMs());
    logger.error(
      { usedBytes, roomBytes },
      "a search index does not fit into memory, so its searches fail: raise maxmemory, delete keys or drop an index",
    );
  }

  #vectorFields(): FieldVectors[] {
    return [...this.#indexes.values()].flatMap(({ contents }) => [...contents.vectors.values()]);
  }

  #sum(amountOf: (contents: IndexContents) => number): number {
    let sum = 0;
    for (const { contents } of this.#indexes.values()) sum += amountOf(contents);
    return sum;
  }
}
