/** A reference semantic cache index that scans every key for each query. */
import { ValueType, type KeyspaceApi } from "@ferrite/storage";
import {
  namespacePrefix,
  readCacheEntryKey,
  type CacheNamespace,
} from "../../../../src/search/semantic-cache/cache-namespace.ts";
import { readAnswer, type CacheEntry } from "../../../../src/search/semantic-cache/entry-record.ts";
import type {
  FoundCacheEntry,
  NamespaceFacts,
  NamespaceMember,
} from "../../../../src/search/semantic-cache/cache-view.ts";
import type { SemanticCacheView } from "../../../../src/search/semantic-cache/cache-index.ts";
import { plainQuestion } from "../../../../src/search/semantic-cache/question.ts";

interface Stored {
  readonly key: string;
  readonly id: string;
  readonly place: CacheNamespace;
  readonly answer: CacheEntry;
}

export class ScannedCache implements SemanticCacheView {
  readonly #state: { readonly keyspace: KeyspaceApi; readonly nowMs: number };
  /** Keys that stay invisible until `ready` is called, as if written at another node. */
  hidden: Set<string> = new Set();
  changeCount = 0;

  constructor(state: { readonly keyspace: KeyspaceApi; readonly nowMs: number }) {
    this.#state = state;
  }

  ready(): Promise<void> {
    this.hidden.clear();
    return Promise.resolve();
  }

  async nearest(
    place: CacheNamespace,
    embedding: Float32Array,
    count: number,
  ): Promise<readonly FoundCacheEntry[]> {
    return (await this.within(place, embedding, -1)).slice(0, count);
  }

  within(
    place: CacheNamespace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundCacheEntry[]> {
    const found = this.#in(place)
      .filter(({ answer }) => answer.embedding.length === embedding.length)
      .map(({ key, id, answer }) => ({ key, id, similarity: cosine(embedding, answer.embedding) }))
      .filter(({ similarity }) => similarity >= similarityMin)
      .toSorted((one, other) => other.similarity - one.similarity);
    return Promise.resolve(found);
  }

  nearestOthers(namespaces: readonly CacheNamespace[]): Promise<readonly number[]> {
    const found = namespaces.flatMap((place) => {
      const all = this.#in(place).map(({ answer }) => answer);
      return all.map((own) => {
        const others = all.filter(
          ({ answer, question }) =>
            answer !== own.answer && plainQuestion(question) !== plainQuestion(own.question),
        );
        return Math.max(...others.map(({ embedding }) => cosine(own.embedding, embedding)));
      });
    });
    return Promise.resolve(found.filter((similarity) => similarity > -Infinity));
  }

  toQuestion(place: CacheNamespace, question: string): string | null {
    const same = this.#in(place).filter(
      ({ answer }) => plainQuestion(answer.question) === plainQuestion(question),
    );
    return same.toSorted((one, other) => (one.id < other.id ? 1 : -1)).at(0)?.key ?? null;
  }

  byId(id: string): string | null {
    return this.#all().find((stored) => stored.id === id)?.key ?? null;
  }

  dimensionsOf(place: CacheNamespace): number | null {
    return this.#in(place).at(0)?.answer.embedding.length ?? null;
  }

  memberOf(place: CacheNamespace, dimensions: number): NamespaceMember | null {
    const members = this.#in(place).filter(({ answer }) => answer.embedding.length === dimensions);
    return members.length === 0 ? null : { key: members[0].key, isLiving: true };
  }

  get isCurrent(): boolean {
    return this.hidden.size === 0;
  }

  places(): readonly NamespaceFacts[] {
    const namespaces = Map.groupBy(this.#all(), ({ place }) => namespacePrefix(place));
    return Array.from(namespaces.values(), (stored) => {
      const [{ place, answer }] = stored;
      return { place, count: stored.length, dimensions: answer.embedding.length };
    }).toSorted((one, other) => other.count - one.count);
  }

  get count(): number {
    return this.#all().length;
  }

  #in(place: CacheNamespace): readonly Stored[] {
    const prefix = namespacePrefix(place);
    return this.#all().filter(({ key }) => key.startsWith(prefix));
  }

  #all(): readonly Stored[] {
    const { keyspace, nowMs } = this.#state;
    const found: Stored[] = [];
    keyspace.forEach(nowMs, (ref) => {
      const start = keyspace.keyStart(ref);
      const key = Buffer.from(
        keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref)),
      ).toString("latin1");
      const names = readCacheEntryKey(key);
      if (names === null || this.hidden.has(key) || keyspace.type(ref) !== ValueType.String) return;
      const at = keyspace.valueStart(ref);
      const value = keyspace.valueBuffer(ref).subarray(at, at + keyspace.valueLength(ref));
      const answer = readAnswer(Buffer.from(value));
      if (answer !== null) found.push({ key, ...names, answer });
    });
    return found;
  }
}

function cosine(one: Float32Array, other: Float32Array): number {
  const product = (a: Float32Array, b: Float32Array): number =>
    a.reduce((sum, number, at) => sum + number * b[at], 0);
  return product(one, other) / Math.sqrt(product(one, one) * product(other, other));
}
