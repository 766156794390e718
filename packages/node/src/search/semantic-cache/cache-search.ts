/**
 * Similarity search. The vector thread, a worker with an approximate index, returns candidates, which are rescored in
 * full precision against the current keyspace. Deleted and expired entries are not returned and do not hide live ones.
 * A space holds the entries of one namespace that have the same dimensions.
 */
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import { Turns } from "../../platform/os/turns.ts";
import { escaped, namespacePrefix, type CacheNamespace } from "./cache-namespace.ts";
import { copyEmbedding, DIMENSIONS_MAX } from "./entry-record.ts";
import type { CacheSpace } from "./cache-spaces.ts";
import type { CacheEntryTable } from "./entry-table.ts";
import type { FoundCacheEntry } from "./cache-view.ts";
import { SemanticCacheError } from "./errors.ts";
import type { KeyFollower } from "../follower/key-follower.ts";
import { cosine, hasDirection } from "../vectors/cosine.ts";
import type { VectorFeeder, FeederPorts } from "./vector-feeder.ts";
import type { VectorSearch } from "../worker/vector-messages.ts";
import { leadsClearly } from "../vectors/rough-order.ts";
import { cacheValues } from "../../engine/commands/views/cold-keys.ts";

export interface CacheSearchPorts extends FeederPorts {
  readonly follower: KeyFollower;
  readonly feeder: VectorFeeder;
  readonly durations: DurationCounts;
}

interface Wanted {
  readonly similarityMin: number;
  /** Called before each further piece of work; throws if the search has timed out. */
  readonly goesOn: () => void;
}

interface Candidates {
  /** The thread's candidates that still exist, in the thread's order. There can be millions. */
  readonly found: FoundCacheEntry[];
  readonly namedCount: number;
}

/** The thread's order is approximate, so a search asks for extra candidates. */
const SPARE_CANDIDATES = 14;
const CANDIDATES_PER_RESULT = 2;
/** Growth factor when too many candidates were deleted or the thread cannot tell them apart. */
const MORE_CANDIDATES = 4;
/** The maximum error of the thread's similarities. A larger miss cannot become a hit. */
const ROUGHNESS = 0.03;
/** The candidates whose cold values are loaded together. */
const LOADED_CANDIDATES = 32;
/** The thread computes in float32. */
const ROUNDING = 1e-6;

export class CacheSearch {
  readonly #ports: CacheSearchPorts;
  #underWay = 0;
  readonly #turns: Turns;
  /** Scratch space for the embedding being compared. */
  readonly #embedding = new Float32Array(DIMENSIONS_MAX);

  constructor(ports: CacheSearchPorts) {
    this.#ports = ports;
    this.#turns = new Turns(ports.loop);
  }

  ready(): Promise<void> {
    return this.#limited(() => this.#ports.follower.caughtUp());
  }

  nearest(
    place: CacheNamespace,
    embedding: Float32Array,
    count: number,
    similarityMin = -1,
  ): Promise<readonly FoundCacheEntry[]> {
    const query = embedding.slice();
    return this.#search(place, query, (space, { check }) =>
      this.#nearest(space, query, { count, similarityMin, goesOn: check }),
    );
  }

  within(
    place: CacheNamespace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundCacheEntry[]> {
    const query = embedding.slice();
    return this.#search(place, query, async (space, deadline) => {
      const least = similarityMin - ROUNDING;
      const search = { kind: "within", space: space.number, query, similarityMin: least } as const;
      const wanted = { similarityMin, goesOn: deadline.renew };
      return (await this.#candidates(space, search, wanted))?.found ?? null;
    });
  }

  /** The keys of at most `count` entries, sampled evenly from a namespace. */
  some(place: CacheNamespace, count: number): Promise<readonly string[]> {
    const prefix = namespacePrefix(place);
    return this.#limited(() =>
      this.#inSpace(
        ({ spaces }) => spaces.find(prefix, spaces.facts(prefix)?.dimensions ?? 0),
        async (space) => {
          const table = this.#ports.table();
          const { time } = table;
          const search = { kind: "some", space: space.number, count } as const;
          const rows = await this.#ports.thread.find(search);
          if (rows === null) return null;
          const there = [...rows].filter((row) => table.wasThere(row, space, time));
          return there.map((row) => table.keyOf(row));
        },
      ),
    );
  }

  #search(
    place: CacheNamespace,
    query: Float32Array,
    search: (space: CacheSpace, deadline: Deadline) => Promise<readonly FoundCacheEntry[] | null>,
  ): Promise<readonly FoundCacheEntry[]> {
    return this.#limited(async (deadline) => {
      if (!hasDirection(query)) return [];
      const prefix = namespacePrefix(place);
      const { loop } = this.#ports;
      const sinceMs = loop.nowMs();
      const found = await this.#inSpace(
        ({ spaces }) => spaces.find(prefix, query.length),
        (space) => search(space, deadline),
      );
      this.#ports.durations.add((loop.nowMs() - sinceMs) / 1000);
      return found;
    });
  }

  /** `search` returns null if the thread was lost meanwhile. It is retried then, and also if the index was rebuilt. */
  async #inSpace<Found>(
    spaceOf: (table: CacheEntryTable) => CacheSpace | null,
    search: (space: CacheSpace) => Promise<readonly Found[] | null>,
  ): Promise<readonly Found[]> {
    const { follower, feeder, loop } = this.#ports;
    for (;;) {
      await follower.caughtUp();
      const table = this.#ports.table();
      const space = spaceOf(table);
      if (space !== null) await feeder.sent(space);
      const found = space === null ? [] : await search(space);
      if (found !== null && table === this.#ports.table()) return found;
      await new Promise<void>((resolve) => loop.soon(resolve));
    }
  }

  async #nearest(
    space: CacheSpace,
    query: Float32Array,
    { count, similarityMin, goesOn }: Wanted & { readonly count: number },
  ): Promise<readonly FoundCacheEntry[] | null> {
    if (count < 1) return [];
    let wanted = Math.min(count, space.count) * CANDIDATES_PER_RESULT + SPARE_CANDIDATES;
    let kind: "rivals" | "nearest" = count === 1 ? "rivals" : "nearest";
    // The first request to the thread has no threshold, because statistics record how near a miss came.
    let least = -1;
    for (;;) {
      const search = { kind, space: space.number, query, count: wanted, similarityMin: least };
      const candidates = await this.#candidates(space, search, { similarityMin: -1, goesOn });
      if (candidates === null) return null;
      const { found, namedCount } = candidates;
      if (count === 1 && this.#needsMoreRivals(candidates, wanted, similarityMin)) {
        goesOn();
        wanted = Math.min(wanted * MORE_CANDIDATES, this.#ports.limits.rivalsMax);
        continue;
      }
      // A "rivals" search returns only the candidates that may be the nearest of all. If one of them has been deleted,
      // an omitted entry may be the nearest now.
      const isEnough =
        kind === "rivals"
          ? found.length === namedCount
          : found.length >= count || namedCount < wanted || wanted >= space.count;
      if (isEnough) {
        return found.sort((one, other) => other.similarity - one.similarity).slice(0, count);
      }
      goesOn();
      if (kind === "nearest") wanted *= MORE_CANDIDATES;
      least = similarityMin;
      kind = "nearest";
    }
  }

  /** Whether the `wanted` candidates are too close in similarity to rule out a nearer entry beyond them. */
  #needsMoreRivals({ found, namedCount }: Candidates, wanted: number, least: number): boolean {
    if (namedCount < wanted || wanted >= this.#ports.limits.rivalsMax) return false;
    const similarities = found.map(({ similarity }) => similarity);
    const best = Math.max(...similarities);
    const matters = best >= least - ROUGHNESS && best < 1 - ROUNDING;
    return matters && !leadsClearly(best, similarities);
  }

  /** Resolves to null if the thread was lost. */
  async #candidates(
    space: CacheSpace,
    search: Exclude<VectorSearch, { readonly kind: "some" }>,
    { similarityMin, goesOn }: Wanted,
  ): Promise<Candidates | null> {
    const { thread, limits, loop } = this.#ports;
    const table = this.#ports.table();
    const { time } = table;
    const rows = await thread.find(search);
    if (rows === null) return null;
    const found: FoundCacheEntry[] = [];
    let endsAtMs = loop.nowMs() + limits.sliceMs;
    const { cold } = this.#ports.stored;
    for (const [at, row] of rows.entries()) {
      if (loop.nowMs() >= endsAtMs) {
        await this.#turns.next();
        goesOn();
        endsAtMs = loop.nowMs() + limits.sliceMs;
      }
      // The row may have been reused for another entry.
      const isThere = (one: number): boolean => table.wasThere(one, space, time);
      if (isThere(row) && cold?.lackingBytes(table.keyOf(row))) {
        const next = Array.from(rows.slice(at, at + LOADED_CANDIDATES)).filter(isThere);
        const keys = next.map((one) => table.keyOf(one));
        await cacheValues(cold, keys);
        goesOn();
      }
      if (!isThere(row)) continue;
      const answer = this.#compare(space, table.idOf(row), search.query);
      if (answer !== null && answer.similarity >= similarityMin) found.push(answer);
    }
    return { found, namedCount: rows.length };
  }

  /** Returns null if the entry is gone. The similarity is NaN if the key now holds a zero or non-finite embedding. */
  #compare(space: CacheSpace, id: string, query: Float32Array): FoundCacheEntry | null {
    const key = space.prefix + escaped(id);
    const value = this.#ports.stored.living(key);
    if (value === null || copyEmbedding(value, this.#embedding) !== query.length) return null;
    return { key, id, similarity: cosine(query, this.#embedding) };
  }

  /** Limits the number and duration of concurrent searches. A timed-out search counts until it has stopped. */
  async #limited<Found>(search: (deadline: Deadline) => Promise<Found>): Promise<Found> {
    const { searchMsMax, searchesMax } = this.#ports.limits;
    if (this.#underWay >= searchesMax) {
      const text =
        `${searchesMax} semantic cache searches are already running on this node; try again in ` +
        "a moment";
      throw new SemanticCacheError("BUSY", text);
    }
    this.#underWay++;
    const { promise: late, reject } = Promise.withResolvers<never>();
    let lateness: SemanticCacheError | null = null;
    const end = this.#ports.loop.after(searchMsMax, () => {
      lateness = this.#lateError();
      reject(lateness);
    });
    const check = (): void => {
      if (lateness !== null) throw lateness;
    };
    const renew = (): void => {
      check();
      end.refresh();
    };
    const done = search({ check, renew }).finally(() => this.#underWay--);
    try {
      return await Promise.race([done, late]);
    } finally {
      end.close();
    }
  }

  #lateError(): SemanticCacheError {
    const { follower, feeder, limits } = this.#ports;
    if (!follower.isBehind && !feeder.isBehind) {
      const text =
        `the semantic cache search did not finish within ${limits.searchMsMax} ms; try again ` +
        "in a moment";
      return new SemanticCacheError("TOO_SLOW", text);
    }
    const { count } = this.#ports.table();
    const text =
      `this node is still indexing its semantic cache, ${count} entries so far; try again in a ` +
      "moment";
    return new SemanticCacheError("STILL_READING", text);
  }
}

/** Both functions throw once the search has timed out. */
interface Deadline {
  readonly check: () => void;
  /** Restarts the timeout. */
  readonly renew: () => void;
}
