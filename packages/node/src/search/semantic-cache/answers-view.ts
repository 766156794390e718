/** What is asked of the answers that a node knows. */
import type { DurationCounts } from "../../platform/os/duration-counts.ts";
import type { AnswerPlace } from "./answer-place.ts";

/** Statistics and reports consider this many of the largest namespaces. */
export const PLACES_LOOKED_AT_MAX = 10_000;

export interface FoundAnswer {
  /** Its key, as `answerKey` writes it. */
  readonly key: string;
  readonly id: string;
  /** Cosine of the embeddings in full precision, from -1 to 1. */
  readonly similarity: number;
}

export interface PlaceMember {
  readonly key: string;
  /** False: its time is up, and it is not removed yet. */
  readonly isLiving: boolean;
}

export interface PlaceFacts {
  readonly place: AnswerPlace;
  readonly count: number;
  /** Of the embeddings that most of them have. */
  readonly dimensions: number;
}

export interface AnswersView {
  /**
   * Resolves when all answers are known that are there now, by their text; their vectors may follow. What is asked at once, below, may lack some that were written lately, or all
   * while a node that has just started reads them. Rejects with an AnswersError, as searches do, when that takes too long.
   */
  ready(): Promise<void>;
  /**
   * The nearest that are there now, best first; at most `count`. Nothing for a place or a number of dimensions without answers.
   * `similarityMin`: less similar ones are not looked for behind those that have expired.
   */
  nearest(
    place: AnswerPlace,
    embedding: Float32Array,
    count: number,
    similarityMin?: number,
  ): Promise<readonly FoundAnswer[]>;
  /** All that are at least so similar, each looked at, in no order. */
  within(
    place: AnswerPlace,
    embedding: Float32Array,
    similarityMin: number,
  ): Promise<readonly FoundAnswer[]>;
  /**
   * How similar to some answers, taken from all over these places, the nearest other one is. Those to the same question, or with the
   * same text, are no others. The places are given by size, the largest first.
   */
  nearestOthers(places: readonly AnswerPlace[]): Promise<readonly number[]>;
  /** The key of the answer to this very question, but for blanks and capitals; the newest, whose id is the greatest: UUIDs of version 7 begin with their time. */
  toQuestion(place: AnswerPlace, question: string): string | null;
  /** The key of the answer with this id, wherever it is. */
  byId(id: string): string | null;
  /** Null for a place without answers. */
  dimensionsOf(place: AnswerPlace): number | null;
  /** An answer of the place with as many dimensions that the keyspace has now; null: none is known. */
  memberOf(place: AnswerPlace, dimensions: number): PlaceMember | null;
  /** Nothing has changed that is not known here. */
  readonly isCurrent: boolean;
  /** Grows whenever an answer may have come or gone at this node. */
  readonly changeCount: number;
  /** The largest first, by answers with as many dimensions. Made while they are gone through, at once: there can be a million, of which few are wanted. */
  places(): Iterable<PlaceFacts>;
  readonly count: number;
}

/** For metrics: reading it begins nothing. */
export interface AnswersFacts {
  readonly knownAnswers: number;
  readonly knownPlaces: number;
  /** What it takes to find them by id and question. */
  readonly tableBytes: number;
  /** What their vectors take in the thread that searches. */
  readonly vectorBytes: number;
  /** Threads that were lost with all vectors. */
  readonly vectorLosses: number;
  /** Why searches by meaning are refused for now; null: they are not. */
  readonly searchRefusal: string | null;
  /** Of searches by meaning. */
  readonly searchDurations: DurationCounts;
}
