/** Reads the indexed fields of a hash or a JSON document from the keyspace. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { parseDouble } from "../../engine/commands/arguments/double.ts";
import type { Position } from "../../engine/commands/geo/cells.ts";
import {
  JsonError,
  numberOf,
  parseJson,
  parsePath,
  printJson,
  selectValues,
  stringBytesOf,
  type JsonPath,
  type JsonValue,
} from "../../engine/json/index.ts";
import { byteString } from "../../engine/resp/byte-strings.ts";
import { numberOf as numberOfText, quoted } from "../../engine/search/argument-reader.ts";
import type {
  IndexDefinition,
  IndexField,
  VectorField,
} from "../../engine/search/index-definition.ts";
import type { Vector } from "../../engine/search/query.ts";
import { isPosition } from "../../engine/search/query-terms.ts";
import { vectorOfBlob, vectorTypeOf } from "../../engine/search/terms.ts";

/** A document that exceeds one of these is not indexed. FT.DROPINDEX DD depends on them, so a change needs a feature level. */
export interface DocumentLimits {
  /** Maximum size of the TAG, TEXT and NUMERIC values of one document. */
  readonly documentBytesMax: number;
  /** Maximum steps of all JSONPaths over one document. */
  readonly pathStepsMax: number;
}

export const DOCUMENT_LIMITS: DocumentLimits = {
  documentBytesMax: 4 * 1024 * 1024,
  pathStepsMax: 10_000_000,
};

/** The values of each field as byte strings, or null if it is missing. Numbers are in decimal, and a vector is an empty list. */
export type FieldValues = readonly (readonly string[] | null)[];

export interface Document {
  readonly values: FieldValues;
  /** All vectors of each field, one after another, by field position. */
  readonly vectors: ReadonlyMap<number, Vector>;
  /** The factor of the document's score. */
  readonly factor: number;
  /** When the key or the first of its indexed fields expires; 0 for never. */
  readonly deadlineMs: number;
}

/** The document cannot be indexed. The message may quote its data, so only a user who may read the key may see it. */
export class InvalidDocument extends Error {}

const EXPECTED: Readonly<Record<IndexField["type"], string>> = {
  TAG: "a string, a boolean or an array of them",
  TEXT: "a string or an array of strings",
  NUMERIC: "a number",
  GEO: "a position of the form longitude,latitude",
  VECTOR: "a vector of finite numbers with the declared type and dimensions",
};

export class DocumentReader {
  /** The JSONPath steps and the bytes of hash values that all reads so far have taken. */
  steps = 0;
  bytes = 0;
  readonly #index: IndexDefinition;
  readonly #limits: DocumentLimits;
  readonly #hashFields: readonly Buffer[];
  readonly #paths: readonly JsonPath[];
  readonly #scorePath: JsonPath | null;

  constructor(index: IndexDefinition, limits: DocumentLimits) {
    this.#index = index;
    this.#limits = limits;
    const identifiers = index.fields.map(({ identifier }) => identifier);
    this.#hashFields = identifiers.map((identifier) => Buffer.from(identifier, "latin1"));
    this.#paths = index.keyType === "JSON" ? identifiers.map((text) => parsePath(text)) : [];
    this.#scorePath = index.keyType === "JSON" ? pathOrNull(index.scoreField) : null;
  }

  /** Null if the key is missing at `nowMs` or has another type. */
  read(keyspace: KeyspaceApi, key: string, nowMs: number): Document | InvalidDocument | null {
    const isJson = this.#index.keyType === "JSON";
    const ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, nowMs);
    if (ref === 0 || keyspace.type(ref) !== (isJson ? ValueType.Json : ValueType.Hash)) return null;
    const draft = new Draft(
      this.#limits.documentBytesMax,
      keyspace.expireAtMs(ref),
      this.#index.defaultScore,
    );
    try {
      if (isJson) this.#readJson(keyspace, ref, draft);
      else this.#readHash(keyspace, ref, nowMs, draft);
    } catch (error) {
      if (error instanceof InvalidDocument) return error;
      if (error instanceof JsonError) return new InvalidDocument(error.message);
      throw error;
    }
    return draft;
  }

  #readHash({ hashes }: KeyspaceApi, ref: EntryRef, nowMs: number, draft: Draft): void {
    hashes.open(ref, nowMs);
    for (const [position, field] of this.#index.fields.entries()) {
      const name = this.#hashFields[position];
      if (!hashes.find(name, 0, name.length)) {
        draft.values.push(null);
        continue;
      }
      const { buffer, valueStart, valueEnd } = hashes;
      this.bytes += valueEnd - valueStart;
      if (field.type === "VECTOR") {
        const blob = buffer.subarray(valueStart, valueEnd);
        draft.addVector(vectorOfBlob(blob, field) ?? refuse(field, `${blob.length} bytes`));
      } else {
        draft.count(valueEnd - valueStart);
        const given = byteString(buffer, valueStart, valueEnd);
        const text =
          field.type === "NUMERIC"
            ? decimalOf(parseDouble(buffer, valueStart, valueEnd))
            : validText(given, field);
        draft.values.push([text ?? refuse(field, quoted(given))]);
      }
      draft.expiresAt(hashes.deadlineMs);
    }
    const { scoreField } = this.#index;
    if (
      scoreField !== null &&
      hashes.find(Buffer.from(scoreField, "latin1"), 0, scoreField.length)
    ) {
      draft.setFactor(parseDouble(hashes.buffer, hashes.valueStart, hashes.valueEnd));
    }
  }

  #readJson(keyspace: KeyspaceApi, ref: EntryRef, draft: Draft): void {
    const start = keyspace.valueStart(ref);
    const end = start + keyspace.valueLength(ref);
    const root = parseJson(keyspace.valueBuffer(ref).subarray(start, end));
    const { pathStepsMax } = this.#limits;
    let steps = 0;
    const charge = (count: number): void => {
      steps += count;
      this.steps += count;
      if (steps > pathStepsMax) {
        throw new InvalidDocument(`the paths of the index take more than ${pathStepsMax} steps`);
      }
    };
    for (const [position, field] of this.#index.fields.entries()) {
      const found = selectValues(this.#paths[position], root, charge).filter(isPresent);
      if (found.length === 0) draft.values.push(null);
      else if (field.type === "VECTOR") draft.addVector(jsonVectors(found, field, charge));
      else {
        const texts: string[] = [];
        for (const value of found) {
          const elements = Array.isArray(value) ? value : [value];
          charge(elements.length);
          for (const element of elements.filter(isPresent)) {
            const text = jsonText(element, field) ?? refuse(field, quotedJson(element));
            draft.count(text.length + 1);
            texts.push(text);
          }
        }
        draft.values.push(texts);
      }
    }
    const score = this.#scorePath && selectValues(this.#scorePath, root, charge).at(0);
    draft.setFactor(numberOf(score ?? null) ?? NaN);
  }
}

class Draft implements Document {
  readonly values: (string[] | null)[] = [];
  readonly vectors = new Map<number, Vector>();
  factor: number;
  deadlineMs: number;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number, deadlineMs: number, factor: number) {
    this.factor = factor;
    this.#bytesMax = bytesMax;
    this.deadlineMs = deadlineMs;
  }

  count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > this.#bytesMax) {
      throw new InvalidDocument(`the indexed fields are larger than ${this.#bytesMax} bytes`);
    }
  }

  /** As in Redis, a score that is not a number leaves the index's default. */
  setFactor(score: number): void {
    if (Number.isFinite(Math.fround(score))) this.factor = score;
  }

  addVector(vector: Vector): void {
    this.vectors.set(this.values.length, vector);
    this.values.push([]);
  }

  expiresAt(timeMs: number): void {
    if (timeMs > 0) this.deadlineMs = Math.min(this.deadlineMs || Infinity, timeMs);
  }
}

function refuse(field: IndexField, value: string): never {
  throw new InvalidDocument(`field ${field.name} is not ${EXPECTED[field.type]}: ${value}`);
}

function quotedJson(value: JsonValue): string {
  const text = printJson(value);
  return quoted(byteString(text, 0, Math.min(text.length, 100)));
}

/** Release 0.2.0 accepted any text as SCORE_FIELD. One that is not a path selects nothing. */
function pathOrNull(text: string | null): JsonPath | null {
  try {
    return text === null ? null : parsePath(text);
  } catch (error) {
    if (error instanceof JsonError) return null;
    throw error;
  }
}

/** Parses a longitude and a latitude with a comma or a space between them. Returns null if they are not on the map. */
export function parsePosition(text: string): Position | null {
  const parts = text.trim().split(text.includes(",") ? "," : " ", 3);
  const [longitude, latitude] = parts.map((part) => numberOfText(part.trim()));
  return parts.length === 2 && isPosition(longitude, latitude) ? { longitude, latitude } : null;
}

function validText(text: string | null, { type }: IndexField): string | null {
  return type === "GEO" && text !== null && parsePosition(text) === null ? null : text;
}

function isPresent(value: JsonValue): boolean {
  return value !== null;
}

function decimalOf(number: number | null): string | null {
  return number === null || Number.isNaN(number) ? null : String(number);
}

function jsonText(value: JsonValue, field: IndexField): string | null {
  if (field.type === "NUMERIC") return decimalOf(numberOf(value));
  if (field.type === "TAG" && typeof value === "boolean") return String(value);
  return validText(stringBytesOf(value), field);
}

/** Each value that the path found is a vector or an array of vectors. */
function jsonVectors(
  found: readonly JsonValue[],
  field: VectorField,
  charge: (steps: number) => void,
): Vector {
  const { dimensions } = field;
  const given = found.flatMap((value) =>
    Array.isArray(value) && Array.isArray(value[0]) ? value : [value],
  );
  const vectors = given
    .filter(isPresent)
    .map((vector) =>
      Array.isArray(vector) && vector.length === dimensions
        ? vector
        : refuse(field, quotedJson(vector)),
    );
  if (vectors.length > 1) charge(vectors.length * dimensions);
  const numbers = new (vectorTypeOf(field))(vectors.length * dimensions);
  let at = 0;
  for (const vector of vectors) {
    for (const element of vector) {
      numbers[at] = numberOf(element) ?? NaN;
      if (!Number.isFinite(numbers[at++])) refuse(field, quotedJson(element));
    }
  }
  return numbers;
}
