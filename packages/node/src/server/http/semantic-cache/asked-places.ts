/**
 * How near questions came to the answers that there were, for each place that was asked, since the start of the node. Nothing is kept
 * of a question but one count more.
 */
import { placePrefix, type AnswerPlace } from "../../../search/semantic-cache/answer-place.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { SimilarityCounts } from "./similarity-counts.ts";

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
