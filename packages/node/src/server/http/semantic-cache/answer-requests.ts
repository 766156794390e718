/**
 * What is asked for in the bodies of requests. Order, limits and texts of the checks are ferrocache's: first whether all fields are
 * there and of their kind (422), then embedding, model, and what else there is (400).
 */
import type { AnswerPlace } from "../../../search/semantic-cache/answer-place.ts";
import { DIMENSIONS_MAX, type Answer } from "../../../search/semantic-cache/answer-record.ts";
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
  /** Where to look, one after the other. */
  readonly places: readonly AnswerPlace[];
  readonly embedding: Float32Array;
  readonly similarityMin: number;
  /** Empty: the embedding alone says what is asked. */
  readonly text: string;
  /** As server-sent events. */
  readonly isStreamed: boolean;
}

export interface NewAnswer {
  readonly place: AnswerPlace;
  readonly answer: Answer;
  /** Null: it does not expire. */
  readonly ttlSeconds: number | null;
}

export interface Neighbourhood {
  readonly place: AnswerPlace;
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
  // Its own conversation first, then what is for all of the same scope, and never another one.
  const places = place.conversation === "" ? [place] : [place, { ...place, conversation: "" }];
  return { places, embedding, similarityMin, text, isStreamed };
}

export function readNewAnswer(body: unknown): NewAnswer {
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

export function placeOf(fields: Fields): AnswerPlace {
  return {
    // Left out it is told like an empty one, behind what is wrong with the embedding.
    model: fields["model_id"] === undefined ? "" : nameField(fields, "model_id"),
    scope: nameField(fields, "cache_scope"),
    conversation: nameField(fields, "conversation_id"),
  };
}

function embeddingOf(
  numbers: readonly number[] | Float32Array,
  { model }: AnswerPlace,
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
  // Nothing is similar to it.
  if (squares === 0) throw new HttpError(400, "embedding must not be all zeros");
  return embedding;
}

function checkThreshold(threshold: number): void {
  if (threshold >= 0 && threshold <= 1) return;
  throw new HttpError(400, `threshold ${threshold} out of range [0.0, 1.0]`);
}

/** Many streams begin with an empty part; it says nothing. */
function partEndsOf(parts: readonly string[], answer: string): readonly number[] {
  if (parts.length === 0) return [];
  if (parts.join("") !== answer) throw new HttpError(400, "parts do not add up to the response");
  let end = 0;
  return parts.filter((part) => part !== "").map((part) => (end += Buffer.byteLength(part)));
}
