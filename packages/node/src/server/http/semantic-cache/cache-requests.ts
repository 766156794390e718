/**
 * Validates the bodies of semantic cache requests. The order, limits and messages of the checks are ferrocache's:
 * presence and types of all fields first (422), then the embedding, the model and the rest (400). They are written by hand, because a
 * schema would take longer than the search on an embedding of up to 4,096 numbers.
 */
import type { CacheNamespace } from "../../../search/semantic-cache/cache-namespace.ts";
import { DIMENSIONS_MAX, type CacheEntry } from "../../../search/semantic-cache/entry-record.ts";
import { squaredLength } from "../../../search/vectors/cosine.ts";
import { HttpError } from "../http-error.ts";

/** Limits each name in a namespace. */
export const NAME_BYTES_MAX = 1024;
const COUNT_MAX = 0xffffffff;

export type Fields = Readonly<Record<string, unknown>>;

/** 422 is ferrocache's status for valid JSON with missing or mistyped fields. */
function wrong(name: string, what: string): HttpError {
  return new HttpError(422, `${name}: ${what}`);
}

function fieldsOf(body: unknown): Fields {
  if (typeof body === "object" && body !== null && !Array.isArray(body)) return body as Fields;
  throw new HttpError(422, "the body has to be a JSON object");
}

function required(fields: Fields, name: string): unknown {
  const value = fields[name];
  if (value === undefined) throw wrong(name, "is required");
  return value;
}

function textField(fields: Fields, name: string): string {
  return textOf(required(fields, name), name);
}

function textOf(value: unknown, name: string): string {
  if (typeof value !== "string") throw wrong(name, "has to be a string");
  // A lone surrogate could not be stored and returned unchanged.
  if (!value.isWellFormed()) throw new HttpError(400, `${name}: contains an unpaired surrogate`);
  return value;
}

/** A null or missing field gives the empty string. */
function optionalText(fields: Fields, name: string): string {
  return (fields[name] ?? null) === null ? "" : textField(fields, name);
}

/** A name in a namespace. White space alone counts as empty. */
function nameField(fields: Fields, name: string): string {
  const value = optionalText(fields, name);
  if (value.trim() === "") return "";
  if (Buffer.byteLength(value) <= NAME_BYTES_MAX) return value;
  throw new HttpError(400, `${name} has more than ${NAME_BYTES_MAX} bytes`);
}

/** A non-negative integer; 0 if missing. */
function countField(fields: Fields, name: string): number {
  const value = fields[name] ?? 0;
  if (Number.isInteger(value) && (value as number) >= 0 && (value as number) <= COUNT_MAX) {
    return value as number;
  }
  throw wrong(name, `has to be a whole number from 0 to ${COUNT_MAX}`);
}

function numberField(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value !== "number") throw wrong(name, "has to be a number");
  return value;
}

function numbersField(fields: Fields, name: string): readonly number[] | Float32Array {
  const value = required(fields, name);
  if (value instanceof Float32Array) return value;
  if (Array.isArray(value) && value.every((number) => typeof number === "number")) return value;
  throw wrong(name, "has to be an array of numbers");
}

function textsField(fields: Fields, name: string): readonly string[] {
  const value = fields[name] ?? [];
  if (!Array.isArray(value)) throw wrong(name, "has to be an array of strings");
  const each = `an element of ${name}`;
  return value.map((text) => textOf(text, each));
}

function flagField(fields: Fields, name: string): boolean {
  const value = fields[name] ?? false;
  if (typeof value !== "boolean") throw wrong(name, "has to be true or false");
  return value;
}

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

export type Neighbourhood = Pick<Question, "embedding" | "similarityMin"> & {
  readonly place: CacheNamespace;
};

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
    model: nameField(fields, "model_id"),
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
