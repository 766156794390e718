/** The query interface of a node's semantic cache index. */
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import type { AnswerPlace } from "./answer-place.ts";

/** Statistics and reports consider this many of the largest namespaces. */
export const PLACES_LOOKED_AT_MAX = 10_000;

export interface FoundAnswer {
  readonly key: string;
  readonly id: string;
  /** Cosine of the embeddings in full precision, from -1 to 1. */
  readonly similarity: number;
}

export interface PlaceMember {
  readonly key: string;
  /** False if the entry has expired but has not been removed yet. */
  readonly isLiving: boolean;
}

export interface PlaceFacts {
  readonly place: AnswerPlace;
  readonly count: number;
  /** The dimensions of most of the entries. */
  readonly dimensions: number;
}

export interface AnswersView {
  /**
   * Resolves once all current entries are in the table; their vectors may follow later. Until then, the synchronous
   * methods may miss recent entries, or all entries just after a start. Rejects with an `AnswersError` on timeout, as
   * searches do.
   */
  ready(): Promise<void>;
  /**
   * The at most `count` nearest live entries, best first. When more candidates are needed to replace expired ones,
   * those below `similarityMin` are not considered.
   */
  nearest(
    place: AnswerPlace,
    embedding: Float32Array,
    count: number,
    similarityMin?: number,
  ): Promise<readonly FoundAnswer[]>;
  /** All entries with at least this similarity, from an exhaustive scan, in no particular order. */
  within(
    place: AnswerPlace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundAnswer[]>;
  /**
   * Samples entries from these namespaces and returns each one's similarity to its nearest other entry. Entries with
   * the same question or response do not count as other. `places` must be sorted largest first.
   */
  nearestOthers(places: readonly AnswerPlace[]): Promise<readonly number[]>;
  /**
   * The key of the newest entry for this question, ignoring white space and case. The newest has the greatest ID, since
   * UUIDv7 starts with the time.
   */
  toQuestion(place: AnswerPlace, question: string): string | null;
  /** The key of the entry with this ID, in any namespace. */
  byId(id: string): string | null;
  /** Null for an empty namespace. */
  dimensionsOf(place: AnswerPlace): number | null;
  /** An entry of the namespace with these dimensions that is now in the keyspace; null if none is known. */
  memberOf(place: AnswerPlace, dimensions: number): PlaceMember | null;
  /** True if the index reflects every applied change. */
  readonly isCurrent: boolean;
  /** Increases whenever an entry may have been added or removed on this node. */
  readonly changeCount: number;
  /**
   * The namespaces, ordered by their largest space, largest first. The iteration is lazy, as there can be a million,
   * and must be synchronous.
   */
  places(): Iterable<PlaceFacts>;
  readonly count: number;
}

/** Figures for metrics. Reading them does not start the index. */
export interface AnswersFacts {
  readonly knownAnswers: number;
  readonly knownPlaces: number;
  /** Memory for lookups by ID and question. */
  readonly tableBytes: number;
  /** Memory for the vectors. */
  readonly vectorBytes: number;
  /** The number of times that the vector thread was lost. */
  readonly vectorLosses: number;
  /** Why similarity searches are currently refused, or null. */
  readonly searchRefusal: string | null;
  /** Durations of similarity searches. */
  readonly searchDurations: DurationCounts;
}
