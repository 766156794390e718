/**
 * Measures how near distinct entries are to each other. A query that is only that near to an entry may well be a
 * different question, so treating it as a hit risks a wrong response.
 */
import { cacheValues } from "../../engine/commands/views/cold-keys.ts";
import type { CacheNamespace } from "./cache-namespace.ts";
import { readAnswer } from "./entry-record.ts";
import type { CacheSearch } from "./cache-search.ts";
import { SemanticCacheError } from "./errors.ts";
import { plainQuestionIn, textHash } from "./question.ts";
import type { FeederPorts } from "./vector-feeder.ts";

type NearestOthersPorts = FeederPorts & { readonly search: CacheSearch };

/** A stored entry. Its response and its normalized question are given as hashes. */
export interface Sample {
  readonly place: CacheNamespace;
  readonly embedding: Float32Array;
  readonly text: number;
  readonly question: number;
}

/** Neighbours fetched per sample. The nearest is the entry itself, and the next ones may be duplicates. */
const LOOKED_AT = 8;
/** Concurrent searches, which bounds the delay for other queries. */
const SEARCHES = 4;

export class NearestOthers {
  readonly #ports: NearestOthersPorts;
  #isAtWork = false;

  constructor(ports: NearestOthersPorts) {
    this.#ports = ports;
  }

  /** See `SemanticCacheIndex.nearestOthers`. */
  find(places: readonly CacheNamespace[]): Promise<readonly number[]> {
    return this.#alone(() => this.#compare(places));
  }

  /** One shard's share of the entries that `find` would compare in an unsharded cluster. */
  async samples(places: readonly CacheNamespace[], shardCount: number): Promise<Sample[]> {
    const { search, limits } = this.#ports;
    const samples: Sample[] = [];
    const count = Math.ceil(limits.comparedMax / shardCount);
    for (const [at, place] of places.toReversed().entries()) {
      const share = Math.floor((count - samples.length) / (places.length - at));
      for (const key of await search.some(place, share)) {
        const sample = this.#read(key, place);
        if (sample !== null) samples.push(sample);
      }
    }
    return samples;
  }

  /** The similarity of this node's nearest other entry to each sample, or null. The list is shorter if time runs out. */
  nearestTo(samples: readonly Sample[]): Promise<readonly (number | null)[]> {
    const { limits, loop } = this.#ports;
    const endsAtMs = loop.nowMs() + limits.comparingMsMax;
    return this.#alone(() => this.#compareEach(samples, (sample) => sample, endsAtMs));
  }

  /** One comparison runs at a time, because each makes hundreds of searches that delay other queries. */
  async #alone<Result>(compare: () => Promise<Result>): Promise<Result> {
    if (this.#isAtWork) {
      const text =
        "semantic cache entries are being compared for another request; try again in a moment";
      throw new SemanticCacheError("BUSY", text);
    }
    this.#isAtWork = true;
    try {
      return await compare();
    } finally {
      this.#isAtWork = false;
    }
  }

  /** Starts with the smallest namespace, so that its unused share goes to the others. */
  async #compare(places: readonly CacheNamespace[]): Promise<readonly number[]> {
    const { search, limits, loop } = this.#ports;
    const endsAtMs = loop.nowMs() + limits.comparingMsMax;
    const found: number[] = [];
    let left = limits.comparedMax;
    for (const [at, place] of places.toReversed().entries()) {
      const keys = await search.some(place, Math.floor(left / (places.length - at)));
      left -= keys.length;
      await cacheValues(this.#ports.stored.cold, keys);
      const near = await this.#compareEach(keys, (key) => this.#read(key, place), endsAtMs);
      found.push(...near.filter((similarity) => similarity !== null));
      if (near.length < keys.length) break;
    }
    return found;
  }

  async #compareEach<Item>(
    items: readonly Item[],
    sampleOf: (item: Item) => Sample | null,
    endsAtMs: number,
  ): Promise<(number | null)[]> {
    const { loop } = this.#ports;
    const found: (number | null)[] = [];
    for (let first = 0; first < items.length && loop.nowMs() < endsAtMs; first += SEARCHES) {
      const some = items.slice(first, first + SEARCHES);
      found.push(...(await Promise.all(some.map((item) => this.#nearestOther(sampleOf(item))))));
      // Yields to the event loop, because small namespaces are searched on this thread.
      await new Promise<void>((resolve) => loop.soon(resolve));
    }
    return found;
  }

  /** Returns null if the entry is gone or has no distinct neighbour. */
  async #nearestOther(own: Sample | null): Promise<number | null> {
    if (own === null) return null;
    const near = await this.#ports.search.nearest(own.place, own.embedding, LOOKED_AT);
    const other = near.find(({ key }) => {
      const answer = this.#read(key, own.place);
      return answer !== null && answer.text !== own.text && answer.question !== own.question;
    });
    return other?.similarity ?? null;
  }

  #read(key: string, place: CacheNamespace): Sample | null {
    const { stored, limits } = this.#ports;
    const value = stored.living(key);
    const answer = value === null ? null : readAnswer(value);
    if (value === null || answer === null) return null;
    // A question that is too long to index counts as unique.
    const question = textHash(plainQuestionIn(value, limits.questionBytesMax) ?? key);
    return { place, embedding: answer.embedding, text: textHash(answer.answer), question };
  }
}
