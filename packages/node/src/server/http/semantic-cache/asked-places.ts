/**
 * How near questions came to the answers that there were, for each place that was asked, since the start of the node. Nothing is kept
 * of a question but one count more.
 */
import { placePrefix, type AnswerPlace } from "../../../search/semantic-cache/answer-place.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import { HTTP_LIMITS } from "../limits.ts";

const STEPS = 100;
/** 0.29 is 28.999999999999996 hundredths. */
const ROUNDING = 1e-6;

export interface SimilarityCount {
  /** And less than a hundredth more. */
  readonly from: number;
  readonly count: number;
}

/** How often which similarity was seen, by hundredths. */
export class SimilarityCounts {
  /** Also of those that are not known. */
  total = 0;
  readonly #counts = new Float64Array(STEPS + 1);

  /** Null: it is not known. */
  add(similarity: number | null): void {
    this.total++;
    if (similarity !== null) this.#counts[stepOf(Math.max(similarity, 0))]++;
  }

  addAll(other: SimilarityCounts): void {
    this.total += other.total;
    for (const [step, count] of other.#counts.entries()) this.#counts[step] += count;
  }

  /** How many are known to be at least so similar. */
  atLeast(similarity: number): number {
    return this.#counts.subarray(stepOf(similarity)).reduce((sum, count) => sum + count, 0);
  }

  /** Without those that were not seen. */
  list(): readonly SimilarityCount[] {
    const all = Array.from(this.#counts, (count, step) => ({ from: step / STEPS, count }));
    return all.filter(({ count }) => count > 0);
  }
}

function stepOf(similarity: number): number {
  return Math.floor(similarity * STEPS + ROUNDING);
}

/** What has come of a question at one place. */
export interface Nearness {
  readonly outcome: "hit" | "miss" | "sameText";
  /** To the answer that was given, or else to the nearest. Null: there is none that can be compared. */
  readonly similarity: number | null;
}

export class AskedPlace {
  readonly place: AnswerPlace;
  /** By the embedding. */
  readonly hits: SimilarityCounts = new SimilarityCounts();
  readonly misses: SimilarityCounts = new SimilarityCounts();
  /** Hits by the text, with what the embeddings say. */
  readonly sameText: SimilarityCounts = new SimilarityCounts();
  /** That somebody has asked with. */
  leastThreshold = 1;

  constructor(place: AnswerPlace) {
    this.place = place;
  }

  get queries(): number {
    return this.hits.total + this.misses.total + this.sameText.total;
  }
}

export class AskedPlaces {
  /** By what its keys begin with, the one that was asked longest ago first. */
  readonly #places = new ReleasingMap<string, AskedPlace>();

  add(place: AnswerPlace, threshold: number, { outcome, similarity }: Nearness): void {
    const prefix = placePrefix(place);
    const asked = this.#places.get(prefix) ?? new AskedPlace(place);
    this.#places.delete(prefix);
    this.#places.set(prefix, asked);
    const counts = { hit: asked.hits, miss: asked.misses, sameText: asked.sameText }[outcome];
    counts.add(similarity);
    asked.leastThreshold = Math.min(asked.leastThreshold, threshold);
    if (this.#places.size <= HTTP_LIMITS.askedPlacesMax) return;
    const [oldest] = this.#places.keys();
    this.#places.delete(oldest);
  }

  of(place: AnswerPlace): AskedPlace {
    return this.#places.get(placePrefix(place)) ?? new AskedPlace(place);
  }

  all(): readonly AskedPlace[] {
    return [...this.#places.values()];
  }
}
