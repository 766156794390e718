/**
 * Implements the semantic cache operations. The index only locates entries. Reads, writes and deletes run as the
 * caller's own commands, so ACLs, limits and auditing apply unchanged:
 *
 *   hit      GET of the entry
 *   miss     GET of a key that never exists, so that a caller without access cannot tell a miss from a hit
 *   insert   SET
 *   delete   DEL
 *
 * In a sharded cluster, the indexes of all shards are searched, and each command runs on the shard that owns its key
 * (sharded-cache.ts).
 */
import type { Words } from "./shard-messages.ts";
import {
  cacheEntryKey,
  NIL_ENTRY_ID,
  splitCacheEntryKey,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import {
  readAnswer,
  writeCacheEntry,
  type CacheEntry,
} from "../../../search/semantic-cache/entry-record.ts";
import {
  SCANNED_NAMESPACES_MAX,
  type NamespaceFacts,
} from "../../../search/semantic-cache/cache-view.ts";
import type { SemanticCacheView } from "../../../search/semantic-cache/cache-index.ts";
import { SemanticCacheError } from "../../../search/semantic-cache/errors.ts";
import { cosine, rounded, SIMILARITY_STEPS } from "../../../search/vectors/cosine.ts";
import { eventLoop, type EventLoop } from "../../../platform/os/event-loop.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import type { WriteCondition } from "../../../engine/state-machine/transaction-record.ts";
import { HttpError } from "../http-error.ts";
import type { SemanticCacheCounts } from "./cache-counts.ts";
import type { Neighbourhood, NewCacheEntry, Question } from "./cache-requests.ts";
import { CacheEntryUses } from "./entry-uses.ts";
import type { SemanticCacheBackend, CacheCaller } from "./semantic-cache-backend.ts";
import { QueriedNamespaces, type Nearness } from "./queried-namespaces.ts";
import {
  CHANGING_TOO_QUICKLY,
  DimensionAgreement,
  dimensionProblem,
} from "./dimension-agreement.ts";
import { CommandClients } from "../console/command-clients.ts";
import { isLostToAclChange, withoutError } from "./reply-errors.ts";
import type { ShardedCache } from "./sharded-cache.ts";
import { TimeOrderedIds } from "./time-ordered-id.ts";

/** Keys per DEL of an invalidation, so that applying one does not block other clients for long. */
export const DELETED_AT_ONCE_MAX = 5_000;
/** How long a miss waits for this node to catch up with the leader. */
const CATCH_UP_MS_MAX = 250;
/** Candidates tried, because one may have expired since the search and hide a live one. */
const CANDIDATES = 3;

export interface Hit {
  readonly id: string;
  readonly answer: CacheEntry;
  readonly similarity: number;
  /** True for a match by question text. */
  readonly isExact: boolean;
  readonly place: CacheNamespace;
}

/** The result of searching one namespace. */
interface Look extends Nearness {
  readonly hit: Hit | null;
}

export interface SemanticCacheServiceParts {
  readonly view: SemanticCacheView;
  readonly backend: SemanticCacheBackend;
  readonly nowMs: () => number;
  readonly counts: SemanticCacheCounts;
  /** Tests replace the event loop. */
  readonly loop?: EventLoop;
  /** The source of version 4 UUIDs for the random part of IDs; tests replace it. */
  readonly newUuid?: () => string;
}

export class SemanticCacheService {
  readonly uses: CacheEntryUses = new CacheEntryUses();
  readonly asked: QueriedNamespaces = new QueriedNamespaces();
  readonly counts: SemanticCacheCounts;
  readonly #view: SemanticCacheView;
  readonly #backend: SemanticCacheBackend;
  readonly #nowMs: () => number;
  readonly #loop: EventLoop;
  readonly #clients: CommandClients;
  readonly #ids: TimeOrderedIds;
  readonly #dimensions: DimensionAgreement;
  #shardedCache: Promise<ShardedCache> | null = null;

  constructor(parts: SemanticCacheServiceParts) {
    const { view, backend, nowMs, counts, loop = eventLoop, newUuid } = parts;
    this.counts = counts;
    this.#view = view;
    this.#backend = backend;
    this.#nowMs = nowMs;
    this.#loop = loop;
    this.#clients = new CommandClients(backend, loop);
    this.#ids = new TimeOrderedIds(nowMs, newUuid);
    this.#dimensions = new DimensionAgreement(view, backend);
  }

  /** Resolves to null if no entry is similar enough. */
  async find(asker: CacheCaller, question: Question): Promise<Hit | null> {
    const sinceMs = performance.now();
    const { confirmsReads } = this.#backend;
    // A hit can be stale too: the index may lack a newer entry for the same text, or a nearer one. Shards confirm their own parts.
    if (confirmsReads && this.#sharded === null) await this.#confirm({ isQuery: true });
    const { changeCount } = this.#view;
    let looks = await this.#lookAround(asker, question);
    if (hitOf(looks) === null && !confirmsReads && this.#sharded === null) {
      await this.#catchUp();
      if (this.#view.changeCount !== changeCount) looks = await this.#lookAround(asker, question);
    }
    for (const [at, look] of looks.entries()) {
      this.asked.add(question.places[at], question.similarityMin, look);
    }
    const hit = hitOf(looks);
    this.counts.queryDurations.add((performance.now() - sinceMs) / 1000);
    this.counts.found(hit);
    return hit;
  }

  /** Resolves to the entry's ID once it is committed. */
  async insert(asker: CacheCaller, { place, answer, ttlSeconds }: NewCacheEntry): Promise<string> {
    const sinceMs = performance.now();
    const id = this.#ids.next();
    const expiry = ttlSeconds === null ? [] : ["PX", String(Math.max(ttlSeconds * 1000, 1))];
    const record = writeCacheEntry(answer);
    const words = ["SET", cacheEntryKey(place, id), record, ...expiry] as const;
    const insert = async (condition: WriteCondition | null): Promise<boolean> =>
      (await this.#write(asker, words, condition)).kind !== "nil";
    const dimensions = answer.embedding.length;
    const problem =
      this.#sharded === null
        ? await this.#dimensions.insert(place, dimensions, insert)
        : await this.#insertInShards(await this.#sharded, place, dimensions, insert);
    if (problem !== null) {
      // XX writes nothing, but a caller without write access gets a permission error instead of learning the
      // namespace's dimensions.
      await this.#write(asker, [...words, "XX"]);
      throw problem;
    }
    this.counts.inserts++;
    this.counts.insertDurations.add((performance.now() - sinceMs) / 1000);
    return id;
  }

  /** Resolves to false if no entry has this ID. */
  async remove(asker: CacheCaller, id: string): Promise<boolean> {
    const sharded = await this.#sharded;
    let key = sharded === null ? this.#view.byId(id) : await sharded.byId(id);
    if (key === null && sharded === null) {
      // The entry may just have been inserted through another node.
      await this.#confirm();
      key = this.#view.byId(id);
    }
    const deleted = key === null ? 0 : await this.#delete(asker, [key]);
    this.counts.deletions += deleted;
    if (deleted > 0 && sharded === null) await this.#backend.spread();
    return deleted > 0;
  }

  /** Deletes all entries within the threshold, in the whole cluster. Resolves to their IDs. */
  async invalidate(asker: CacheCaller, wanted: Neighbourhood): Promise<readonly string[]> {
    const { place, embedding } = wanted;
    const shards = await this.#sharded;
    const ids: string[] = [];
    let problem: HttpError | null = null;
    // Each shard names a limited number of entries at a time, so the search is repeated until all have named their last.
    for (let hasMore = true; hasMore;) {
      const near = await (shards?.within(wanted) ?? this.#within(wanted));
      if (ids.length === 0) problem = dimensionProblem(near.dimensions, embedding.length);
      for (const part of "parts" in near ? near.parts : partsOf(near.ids)) {
        if (part.length === 0) continue;
        const keys = part.map((id) => cacheEntryKey(place, id));
        await this.#invalidatePart(asker, keys, ids.length);
        ids.push(...part);
      }
      hasMore = near.hasMore;
    }
    // A caller without delete permission gets an error even if nothing matches.
    if (ids.length === 0) await this.#delete(asker, [cacheEntryKey(place, NIL_ENTRY_ID)]);
    else if (shards === null) await this.#backend.spread();
    if (problem !== null) throw problem;
    return ids;
  }

  async #within(wanted: Neighbourhood) {
    const { place, embedding, similarityMin } = wanted;
    await this.#confirm();
    const dimensions = this.#view.dimensionsOf(place);
    const isComparable = (dimensions ?? embedding.length) === embedding.length;
    const least = similarityMin - 1 / SIMILARITY_STEPS;
    const near = isComparable ? await this.#view.within(place, embedding, least) : [];
    // There can be millions, so each part is filtered only when its turn comes.
    const parts = partsOf(near).map((part) =>
      part.filter(({ similarity }) => rounded(similarity) >= similarityMin).map(({ id }) => id),
    );
    return { parts, hasMore: false, dimensions };
  }

  /**
   * No log orders the inserts of different shards. So concurrent first inserts into a namespace can give it two dimensions, which the
   * index keeps apart. Any later insert must have one of them.
   */
  async #insertInShards(
    shards: ShardedCache,
    place: CacheNamespace,
    dimensions: number,
    insert: (condition: null) => Promise<boolean>,
  ): Promise<HttpError | null> {
    const isKnown = this.#view.dimensionsOf(place) === dimensions;
    const expected = isKnown ? dimensions : await shards.dimensions(place, dimensions);
    const problem = dimensionProblem(expected, dimensions);
    if (problem === null) await insert(null);
    return problem;
  }

  /** `before` is the number already deleted, for the error message. */
  async #invalidatePart(
    asker: CacheCaller,
    keys: readonly string[],
    before: number,
  ): Promise<void> {
    try {
      this.counts.invalidations += await this.#delete(asker, keys);
    } catch (error) {
      if (before === 0 || !(error instanceof HttpError)) throw error;
      const text = `${before} entries were deleted; repeat the request to delete the rest: ${error.message}`;
      throw new HttpError(error.statusCode, text, error.headers);
    }
  }

  /**
   * The total entry count, and the namespaces that the caller may read, largest first. Only the `SCANNED_NAMESPACES_MAX`
   * largest are considered.
   */
  async census(
    asker: CacheCaller,
    countMax: number,
  ): Promise<{ count: number; places: NamespaceFacts[] }> {
    const all = await this.#sharded?.then((shards) => shards.census());
    const found: NamespaceFacts[] = [];
    let left = SCANNED_NAMESPACES_MAX;
    for (const facts of all?.places ?? this.#view.places()) {
      if (found.length === countMax || left === 0) break;
      left--;
      if (this.mayRead(asker, facts.place)) found.push(facts);
    }
    return { count: all?.count ?? this.#view.count, places: found };
  }

  /** Checks without recording a denial. */
  mayRead({ rights }: CacheCaller, place: CacheNamespace): boolean {
    return (
      rights.kind === "scopes" ||
      this.#backend.mayRead(rights.user, cacheEntryKey(place, NIL_ENTRY_ID))
    );
  }

  /** @throws HttpError, and audits the denial, if the caller may not read the namespace */
  async checkRead(asker: CacheCaller, place: CacheNamespace): Promise<void> {
    await this.read(asker, cacheEntryKey(place, NIL_ENTRY_ID));
  }

  /** See `SemanticCacheIndex.nearestOthers`. */
  nearestOthers(places: readonly CacheNamespace[]): Promise<readonly number[]> {
    return (
      this.#sharded?.then((shards) => shards.nearestOthers(places)) ??
      this.#view.nearestOthers(places)
    );
  }

  /** The entry at `key`, or null if there is no valid one. @throws HttpError if the caller may not read it */
  async read(asker: CacheCaller, key: string): Promise<CacheEntry | null> {
    const reply = await (this.#sharded?.then((shards) => shards.runOne(asker, ["GET", key])) ??
      this.#clients.of(asker, "reads").ask(["GET", key]));
    // The key holds another type.
    if (reply.kind === "error" && reply.text.startsWith("WRONGTYPE ")) return null;
    const value = withoutError(reply);
    if (value.kind !== "string" || value.cutBytes > 0) return null;
    return readAnswer(Buffer.from(value.text, "latin1"));
  }

  /** Searches the namespaces in order, up to the first hit. */
  async #lookAround(asker: CacheCaller, question: Question): Promise<readonly Look[]> {
    const looks: Look[] = [];
    for (const place of question.places) {
      if (hitOf(looks) === null) looks.push(await this.#findIn(place, asker, question));
    }
    return looks;
  }

  /**
   * Behind a load balancer the entry may just have been inserted through another node, and a miss costs the client a
   * model call.
   */
  #catchUp(): Promise<void> {
    if (!this.#backend.mayCatchUp()) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#loop.after(CATCH_UP_MS_MAX, resolve);
      void this.#backend.confirm().then(() => {
        timer.close();
        resolve();
      });
    });
  }

  async #findIn(place: CacheNamespace, asker: CacheCaller, question: Question): Promise<Look> {
    if (this.#sharded !== null)
      return await this.#findInShards(await this.#sharded, place, asker, question);
    const wasLate = this.#backend.isCatchingUp();
    let look = await this.#look(place, asker, question);
    if (look.hit === null) {
      await this.checkRead(asker, place);
      const problem = this.#dimensions.problem(place, question.embedding.length);
      if (problem !== null) throw problem;
    }
    // The read succeeded, so the node has caught up meanwhile and may now have an exact match.
    if (wasLate && look.hit?.isExact !== true) look = await this.#look(place, asker, question);
    return look;
  }

  /** An entry may be deleted between the search and its read. Then the shards search again. */
  async #findInShards(
    shards: ShardedCache,
    place: CacheNamespace,
    asker: CacheCaller,
    question: Question,
  ): Promise<Look> {
    const { embedding, similarityMin } = question;
    for (let left = CANDIDATES; left > 0; left--) {
      const { sameText, nearest, dimensions } = await shards.look(place, question);
      const near = nearest !== null && nearest.similarity >= similarityMin ? nearest : null;
      const found = sameText === null ? near : { key: sameText, similarity: null };
      if (found !== null) {
        const look = await this.#take(asker, place, question, found.key, found.similarity);
        if (look === null) continue;
        return look;
      }
      await this.checkRead(asker, place);
      const problem = dimensionProblem(dimensions, embedding.length);
      if (problem !== null) throw problem;
      return { hit: null, outcome: "miss", similarity: nearest?.similarity ?? null };
    }
    throw new HttpError(503, CHANGING_TOO_QUICKLY);
  }

  async #look(place: CacheNamespace, asker: CacheCaller, question: Question): Promise<Look> {
    const { text, embedding, similarityMin } = question;
    const isAsked = text.trim() !== "";
    // Waits for the index, or an entry that is still being indexed could be missed in favour of a merely similar one.
    const lateness = isAsked ? await this.#lateness() : null;
    for (let left = isAsked ? CANDIDATES : 0; left > 0; left--) {
      await this.#view.loadQuestion?.(place, text);
      const key = this.#view.toQuestion(place, text);
      if (key === null) break;
      const look = await this.#take(asker, place, question, key, null);
      if (look !== null) return look;
    }
    if (lateness !== null) throw lateness;
    // Searching for the single nearest is faster, and that entry nearly always still exists.
    for (const count of [1, CANDIDATES]) {
      const nearest = await this.#view.nearest(place, embedding, count, similarityMin);
      for (const near of nearest) {
        const similarity = rounded(near.similarity);
        if (similarity < similarityMin) return { hit: null, outcome: "miss", similarity };
        const look = await this.#take(asker, place, question, near.key, similarity);
        if (look !== null) return look;
      }
      if (nearest.length < count) break;
    }
    return { hit: null, outcome: "miss", similarity: null };
  }

  /**
   * Resolves to null once the index is complete. A timeout is returned, not thrown, so that an exact match already
   * indexed can still be served.
   */
  async #lateness(): Promise<SemanticCacheError | null> {
    try {
      await this.#view.ready();
      return null;
    } catch (error) {
      if (error instanceof SemanticCacheError && error.code === "STILL_READING") return error;
      throw error;
    }
  }

  /** Reads a found entry, or resolves to null if it is gone. `similarity` is null for a match by text. */
  async #take(
    asker: CacheCaller,
    place: CacheNamespace,
    { embedding }: Question,
    key: string,
    similarity: number | null,
  ): Promise<Look | null> {
    const answer = await this.read(asker, key);
    const id = splitCacheEntryKey(key)?.id;
    if (answer === null || id === undefined) return null;
    this.uses.add(key, this.#nowMs());
    const hit = { id, answer, similarity: similarity ?? 1, isExact: similarity === null, place };
    if (similarity !== null) return { hit, outcome: "hit", similarity };
    return { hit, outcome: "sameText", similarity: nearness(embedding, answer.embedding) };
  }

  async #delete(asker: CacheCaller, keys: readonly string[]): Promise<number> {
    const [first, ...others] = keys;
    // One DEL cannot name keys of several slots.
    const each = (key: string): Words => ["DEL", key];
    const replies =
      this.#sharded === null
        ? [await this.#write(asker, ["DEL", first, ...others])]
        : await (await this.#sharded).run(asker, keys.map(each));
    for (const key of keys) this.uses.forget(key);
    return replies
      .map(withoutError)
      .reduce((sum, reply) => sum + (reply.kind === "integer" ? Number(reply.text) : 0), 0);
  }

  /** The reply is "nil" if the condition no longer holds. */
  async #write(
    asker: CacheCaller,
    words: Words,
    condition: WriteCondition | null = null,
  ): Promise<ReplyValue> {
    if (this.#sharded !== null && condition === null) {
      return withoutError(await (await this.#sharded).runOne(asker, words));
    }
    const client = this.#clients.of(asker, "writes");
    const ask = (): Promise<ReplyValue> =>
      condition === null ? client.ask(words) : client.askIf(condition, words);
    const reply = await ask();
    return withoutError(isLostToAclChange(asker, reply) ? await ask() : reply);
  }

  /** Null in an unsharded cluster, which never loads that module. */
  get #sharded(): Promise<ShardedCache> | null {
    const { shards, isLocal } = this.#backend;
    if (shards?.isSharded !== true) return null;
    return (this.#shardedCache ??= import("./sharded-cache.ts").then(
      ({ ShardedCache }) => new ShardedCache(shards, () => isLocal?.() === true),
    ));
  }

  /** Waits until all earlier commits are applied here and indexed. */
  async #confirm({ isQuery = false } = {}): Promise<void> {
    const problem = await this.#backend.confirm(isQuery);
    if (problem !== null) throw new HttpError(503, problem);
    await this.#view.ready();
    if (this.#backend.isCatchingUp())
      throw new HttpError(503, "LOADING this node is loading a snapshot");
  }
}

function* partsOf<Item>(items: readonly Item[]): Generator<Item[]> {
  for (let at = 0; at < items.length; at += DELETED_AT_ONCE_MAX)
    yield items.slice(at, at + DELETED_AT_ONCE_MAX);
}

function hitOf(looks: readonly Look[]): Hit | null {
  return looks.at(-1)?.hit ?? null;
}

/** Returns null if the dimensions differ. */
function nearness(one: Float32Array, other: Float32Array): number | null {
  return one.length === other.length ? rounded(cosine(one, other)) : null;
}
