/**
 * Validates the bodies of semantic cache requests. The order, limits and messages of the checks are ferrocache's:
 * presence and types of all fields first (422), then the embedding, the model and the rest (400).
 */
import type { CacheNamespace } from "../../../search/semantic-cache/cache-namespace.ts";
import { DIMENSIONS_MAX, type CacheEntry } from "../../../search/semantic-cache/entry-record.ts";
import { squaredLength } from "../../../search/semantic-cache/similarity.ts";
import { HttpError } from "../http-error.ts";
import {
  countField,
  fieldsOf,
  flagField,
  nameField,
  numberField,
  numbersField,
  optionalText,
  textField,
  textsField,
  type Fields,
} from "./request-fields.ts";

export const RESPONSE_BYTES_MAX = 102_400;

export interface Question {
  /** The namespaces to search, in order. */
  readonly places: readonly CacheNamespace[];
  readonly embedding: Float32Array;
  readonly similarityMin: number;
  /** If empty, the query matches by embedding only. */
  readonly text: string;
  /** Whether to respond with server-sent events. */
  readonly isStreamed: boolean;
}

export interface NewCacheEntry {
  readonly place: CacheNamespace;
  readonly answer: CacheEntry;
  /** Null for no expiry. */
  readonly ttlSeconds: number | null;
}

export interface Neighbourhood {
  readonly place: CacheNamespace;
  readonly embedding: Float32Array;
  readonly similarityMin: number;
}

export function readQuestion(body: unknown): Question {
  const fields = fieldsOf(body);
  const numbers = numbersField(fields, "embedding");
  const similarityMin = numberField(fields, "threshold");
  const text = optionalText(fields, "query_text");
  const isStreamed = flagField(fields, "stream");
  const place = placeOf(fields);
  const embedding = embeddingOf(numbers, place);
  checkThreshold(similarityMin);
  // The conversation first, then its scope; never another conversation.
  const places = place.conversation === "" ? [place] : [place, { ...place, conversation: "" }];
  return { places, embedding, similarityMin, text, isStreamed };
}

export function readNewCacheEntry(body: unknown): NewCacheEntry {
  const fields = fieldsOf(body);
  const numbers = numbersField(fields, "embedding");
  const answer = textField(fields, "response");
  const question = textField(fields, "query_text");
  const ttlSeconds =
    (fields["ttl_seconds"] ?? null) === null ? null : countField(fields, "ttl_seconds");
  const tokens = countField(fields, "tokens");
  const milliseconds = countField(fields, "latency_ms");
  const parts = textsField(fields, "parts");
  const place = placeOf(fields);
  const embedding = embeddingOf(numbers, place);
  const sizeBytes = Buffer.byteLength(answer);
  if (sizeBytes > RESPONSE_BYTES_MAX) {
    throw new HttpError(400, `response size ${sizeBytes} exceeds max ${RESPONSE_BYTES_MAX}`);
  }
  const partEnds = partEndsOf(parts, answer);
  return {
    place,
    answer: { embedding, question, answer, partEnds, tokens, milliseconds },
    ttlSeconds,
  };
}

export function readNeighbourhood(body: unknown): Neighbourhood {
  const fields = fieldsOf(body);
  const numbers = numbersField(fields, "embedding");
  const similarityMin = numberField(fields, "threshold");
  const place = placeOf(fields);
  const embedding = embeddingOf(numbers, place);
  checkThreshold(similarityMin);
  return { place, embedding, similarityMin };
}

export function placeOf(fields: Fields): CacheNamespace {
  return {
    // A missing model is reported like an empty one, after any error in the embedding.
    model: fields["model_id"] === undefined ? "" : nameField(fields, "model_id"),
    scope: nameField(fields, "cache_scope"),
    conversation: nameField(fields, "conversation_id"),
  };
}

function embeddingOf(
  numbers: readonly number[] | Float32Array,
  { model }: CacheNamespace,
): Float32Array {
  if (numbers.length === 0) throw new HttpError(400, "embedding must not be empty");
  if (numbers.length > DIMENSIONS_MAX) {
    const text = `embedding dimension ${numbers.length} exceeds max ${DIMENSIONS_MAX}`;
    throw new HttpError(400, text);
  }
  if (model === "") throw new HttpError(400, "model_id is required");
  const embedding = numbers instanceof Float32Array ? numbers : new Float32Array(numbers);
  const squares = squaredLength(embedding);
  if (!Number.isFinite(squares)) {
    throw new HttpError(400, "embedding has a number that is too large for 32 bits");
  }
  // A zero vector has no defined similarity.
  if (squares === 0) throw new HttpError(400, "embedding must not be all zeros");
  return embedding;
}

function checkThreshold(threshold: number): void {
  if (threshold >= 0 && threshold <= 1) return;
  throw new HttpError(400, `threshold ${threshold} out of range [0.0, 1.0]`);
}

/** Drops empty parts, with which many streams begin. */
function partEndsOf(parts: readonly string[], answer: string): readonly number[] {
  if (parts.length === 0) return [];
  if (parts.join("") !== answer) throw new HttpError(400, "parts do not add up to the response");
  let end = 0;
  return parts.filter((part) => part !== "").map((part) => (end += Buffer.byteLength(part)));
}
