/** The scorers of Redis. Their arithmetic follows Redis down to its 32-bit floats, so that the scores agree. */
import { log } from "../../engine/lua/numbers/elementary.ts";
import type { Scorer, TextStatistics } from "../../engine/search/query.ts";
import type { SearchScope } from "./search-scope.ts";

const { fround } = Math;
const K1 = fround(1.2);
const K1_PLUS_1 = fround(K1 + 1);
const TANH_STRETCH = 4;
/** The cost of the exact logarithm, which gives the same bits on every machine. */
const IDF_NS = 20_000;

export class Scoring {
  /** DISMAX takes the best operand of a union. The other scorers add all up. */
  readonly takesBest: boolean;
  /** The older scorers divide by the distance between the words of the query. */
  readonly usesDistance: boolean;
  readonly #scorer: Scorer;
  readonly #scope: SearchScope;
  readonly #documentCount: number;
  readonly #averageLength: number;
  readonly #frequencies: ReadonlyMap<string, number>;
  readonly #standardIdfs = new Map<number, number>();

  constructor(scope: SearchScope, scorer: Scorer, statistics: TextStatistics | undefined) {
    const { documentCount, totalLength } = statistics ?? scope.contents;
    this.takesBest = scorer === "DISMAX";
    this.usesDistance = scorer === "BM25" || scorer.startsWith("TFIDF");
    this.#scorer = scorer;
    this.#scope = scope;
    this.#documentCount = documentCount;
    // Statistics gathered from all shards are slightly older than the contents, and may still be zero.
    this.#averageLength = totalLength / documentCount || 1;
    this.#frequencies = new Map(statistics?.frequencies);
  }

  /** Returns the function that scores one term in one document. `localCount` documents of this node have the term. */
  ofTerm(name: string, localCount: number): (frequency: number, id: number) => number {
    const count = this.#frequencies.get(name) || localCount;
    const total = Math.max(this.#documentCount, count);
    const average = this.#averageLength;
    if (this.#scorer.startsWith("BM25STD")) {
      const { lengths } = this.#scope.contents;
      const idf = this.#standardIdf(total, count);
      return (frequency, id) =>
        (idf * frequency * K1_PLUS_1) /
        (frequency + K1 * (0.25 + fround(0.75 * fround(lengths[id])) / average));
    }
    if (!this.usesDistance) return (frequency) => frequency;
    const idf = 31 - Math.clz32(1 + (total + 1) / count);
    if (this.#scorer !== "BM25") return (frequency) => frequency * idf;
    return (frequency) => (idf * frequency) / (frequency + K1 * (0.5 + 0.5 * average));
  }

  /** Turns the sum over the query's terms into the document's score. */
  finish(sum: number, id: number, distance: number): number {
    const { factors, frequencyMaxima, lengths } = this.#scope.contents;
    const score = factors[id] * sum;
    switch (this.#scorer) {
      case "BM25STD":
      case "BM25STD.NORM":
        return score;
      case "BM25STD.TANH":
        return Math.tanh(score / TANH_STRETCH);
      case "BM25":
        return score / distance;
      case "TFIDF":
        return score / (frequencyMaxima[id] || Infinity) / distance;
      case "TFIDF.DOCNORM":
        return score / (lengths[id] || Infinity) / distance;
      case "DISMAX":
        return sum;
      case "DOCSCORE":
        return factors[id];
      case "HAMMING":
        break;
    }
    // HAMMING compares payloads, and no document has one.
    return 0;
  }

  #standardIdf(total: number, count: number): number {
    return this.#standardIdfs.getOrInsertComputed(count, () => {
      this.#scope.charge(IDF_NS);
      return log(fround(1 + fround(fround(total - count + 0.5) / fround(count + 0.5))));
    });
  }
}
