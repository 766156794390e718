/** Reads the indexed fields of a hash or a JSON document from the keyspace. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { parseDouble } from "../../engine/commands/arguments/double.ts";
import {
  JsonError,
  numberOf,
  parseJson,
  parsePath,
  selectValues,
  stringBytesOf,
  type JsonPath,
  type JsonValue,
} from "../../engine/json/index.ts";
import { byteString } from "../../engine/resp/byte-strings.ts";
import type { IndexDefinition, IndexField } from "../../engine/search/index-definition.ts";
import { vectorOfBlob } from "../../engine/search/terms.ts";
import type { DocumentIndexLimits } from "./limits.ts";

/** The values of each field as byte strings, or null if it is missing. Numbers are in decimal, and a vector is an empty list. */
export type FieldValues = readonly (readonly string[] | null)[];

export interface Document {
  readonly values: FieldValues;
  /** Keyed by field position. */
  readonly vectors: ReadonlyMap<number, Float32Array>;
  /** When the key or the first of its indexed fields expires; 0 for never. */
  readonly deadlineMs: number;
}

/** The document cannot be indexed. The message contains none of its data. */
export class InvalidDocument extends Error {}

const EXPECTED: Readonly<Record<IndexField["type"], string>> = {
  TAG: "a string, a boolean or an array of them",
  TEXT: "a string or an array of strings",
  NUMERIC: "a number",
  VECTOR: "a vector of finite numbers with the declared type and dimensions",
};

export class DocumentReader {
  readonly #index: IndexDefinition;
  readonly #limits: DocumentIndexLimits;
  readonly #hashFields: readonly Buffer[];
  readonly #paths: readonly JsonPath[];

  constructor(index: IndexDefinition, limits: DocumentIndexLimits) {
    this.#index = index;
    this.#limits = limits;
    const identifiers = index.fields.map(({ identifier }) => identifier);
    this.#hashFields = identifiers.map((identifier) => Buffer.from(identifier, "latin1"));
    this.#paths = index.keyType === "JSON" ? identifiers.map((text) => parsePath(text)) : [];
  }

  /** Null if the key is missing at `nowMs` or has another type. */
  read(keyspace: KeyspaceApi, key: string, nowMs: number): Document | InvalidDocument | null {
    const isJson = this.#index.keyType === "JSON";
    const ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, nowMs);
    if (ref === 0 || keyspace.type(ref) !== (isJson ? ValueType.Json : ValueType.Hash)) return null;
    const draft = new Draft(this.#limits.documentBytesMax, keyspace.expireAtMs(ref));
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
      if (field.type === "VECTOR") {
        draft.addVector(field, vectorOfBlob(buffer.subarray(valueStart, valueEnd), field));
      } else {
        draft.count(valueEnd - valueStart);
        const text =
          field.type === "NUMERIC"
            ? decimalOf(parseDouble(buffer, valueStart, valueEnd))
            : byteString(buffer, valueStart, valueEnd);
        draft.values.push([text ?? refuse(field)]);
      }
      draft.expiresAt(hashes.deadlineMs);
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
      if (steps > pathStepsMax) {
        throw new InvalidDocument(`the paths of the index take more than ${pathStepsMax} steps`);
      }
    };
    for (const [position, field] of this.#index.fields.entries()) {
      const found = selectValues(this.#paths[position], root, charge).filter(isPresent);
      if (found.length === 0) draft.values.push(null);
      else if (field.type === "VECTOR") draft.addVector(field, jsonVector(found, field.dimensions));
      else {
        const texts: string[] = [];
        for (const value of found) {
          const elements = Array.isArray(value) ? value : [value];
          charge(elements.length);
          for (const element of elements.filter(isPresent)) {
            const text = jsonText(element, field) ?? refuse(field);
            draft.count(text.length + 1);
            texts.push(text);
          }
        }
        draft.values.push(texts);
      }
    }
  }
}

class Draft implements Document {
  readonly values: (string[] | null)[] = [];
  readonly vectors = new Map<number, Float32Array>();
  deadlineMs: number;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number, deadlineMs: number) {
    this.#bytesMax = bytesMax;
    this.deadlineMs = deadlineMs;
  }

  count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > this.#bytesMax) {
      throw new InvalidDocument(`the indexed fields are larger than ${this.#bytesMax} bytes`);
    }
  }

  addVector(field: IndexField, vector: Float32Array | null): void {
    this.vectors.set(this.values.length, vector ?? refuse(field));
    this.values.push([]);
  }

  expiresAt(timeMs: number): void {
    if (timeMs > 0) this.deadlineMs = Math.min(this.deadlineMs || Infinity, timeMs);
  }
}

function refuse(field: IndexField): never {
  throw new InvalidDocument(`field ${field.name} is not ${EXPECTED[field.type]}`);
}

function isPresent(value: JsonValue): boolean {
  return value !== null;
}

function decimalOf(number: number | null): string | null {
  return number === null || Number.isNaN(number) ? null : String(number);
}

function jsonText(value: JsonValue, { type }: IndexField): string | null {
  if (type === "NUMERIC") return decimalOf(numberOf(value));
  return type === "TAG" && typeof value === "boolean" ? String(value) : stringBytesOf(value);
}

function jsonVector(found: readonly JsonValue[], dimensions: number): Float32Array | null {
  const [elements] = found;
  if (found.length > 1 || !Array.isArray(elements) || elements.length !== dimensions) return null;
  const vector = new Float32Array(dimensions);
  for (let at = 0; at < dimensions; at++) {
    vector[at] = numberOf(elements[at]) ?? NaN;
    if (!Number.isFinite(vector[at])) return null;
  }
  return vector;
}
