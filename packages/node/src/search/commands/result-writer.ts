/** Writes the reply of FT.SEARCH. The index yields only keys and distances; all fields are read from the keyspace. */
import { Buffer } from "node:buffer";
import type { EntryRef } from "@ferrite/storage";
import {
  numberOf,
  parseJson,
  parsePath,
  printJson,
  selectValues,
  STEP_NS,
  type JsonPath,
  type JsonValue,
} from "../../engine/json/index.ts";
import { formatDouble } from "../../engine/resp/double.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { ParsedSearch } from "../../engine/search/search-parser.ts";
import { parseDouble } from "../../engine/commands/arguments/double.ts";
import type { KeyContext } from "../../engine/commands/command.ts";
import { COPY_NS, SEEK_NS, WALK_NS } from "../../engine/commands/costs.ts";
import type { SearchHit, SearchResult } from "../../engine/commands/views/document-search-view.ts";
import { numberText as shortNumberText } from "./aggregate/values.ts";
import { replyBytes, writeResultMap } from "./search-command.ts";

/** Significant digits of a distance, as in Redis. */
const DISTANCE_DIGITS = 12;
const VALUE_BYTES = 128;

/** A field of the reply: its name and its source. */
type Column = { readonly name: Buffer } & (
  | { readonly distance: string }
  | { readonly hashField: Buffer; readonly isNumeric: boolean }
  | { readonly path: JsonPath }
);

export type Field = readonly [name: Uint8Array, value: Uint8Array | null];

export class ResultWriter {
  readonly #context: KeyContext;
  readonly #search: ParsedSearch;
  /** The reply includes all fields of the hash, after `#columns`. */
  readonly #hasWholeHash: boolean;
  readonly #columns: Column[] = [];

  /** @throws JsonError for an invalid path */
  constructor(context: KeyContext, index: IndexDefinition, search: ParsedSearch) {
    this.#context = context;
    this.#search = search;
    this.#hasWholeHash = search.returned === null && index.keyType === "HASH";
    for (const [label, source] of search.returned ?? defaultColumns(index, search)) {
      const name = Buffer.from(label, "latin1");
      const { identifier, type } = index.fields.find((field) => field.name === source) ?? {};
      const place = identifier ?? source;
      if (search.query.distanceNames.includes(source)) {
        this.#columns.push({ name, distance: source });
      } else if (index.keyType === "HASH") {
        this.#columns.push({
          name,
          hashField: Buffer.from(place, "latin1"),
          isNumeric: type === "NUMERIC",
        });
      } else if (identifier !== undefined || source.startsWith("$")) {
        this.#charge(place.length * 4, place.length * 64);
        this.#columns.push({ name, path: parsePath(place) });
      }
    }
  }

  /** @throws JsonError, before anything is written, if a path cannot be evaluated */
  write(result: SearchResult): void {
    const { hits } = result;
    this.awaitValues(hits);
    const contents = this.#search.hasContent ? hits.map((hit) => this.#fieldsOf(hit)) : [];
    writeResult(this.#context.reply, this.#search, result, (at) =>
      this.#writeFields(hits[at], contents[at]),
    );
  }

  /** @throws AWAITED_VALUES if the reply needs documents that are on disk */
  awaitValues(hits: readonly SearchHit[]): void {
    const { documents, keyspace } = this.#context;
    const readsValues =
      this.#hasWholeHash || this.#columns.some((column) => !("distance" in column));
    if (!this.#search.hasContent || !readsValues || keyspace.cold.segments.count === 0) return;
    for (const { key } of hits) documents?.lacksValue?.(this.#context, key, true);
    documents?.awaitValues?.();
  }

  /** The fields that `write` would send for a hit, copied out of the keyspace. @throws JsonError */
  copyFields(hit: SearchHit): Field[] {
    if (!this.#search.hasContent) return [];
    const { budget, keyspace } = this.#context;
    const { hashes } = keyspace;
    const copies: Field[] = [];
    const add = (name: Uint8Array, value: Uint8Array | null): void => {
      const bytes = name.length + (value?.length ?? 0);
      budget?.require(WALK_NS + 2 * bytes * COPY_NS, 2 * (VALUE_BYTES + bytes));
      copies.push([Buffer.from(name), value && Buffer.from(value)]);
    };
    for (const [name, value] of this.#besideHash(hit, this.#fieldsOf(hit))) add(name, value);
    if (!this.#hasWholeHash) return copies;
    hashes.begin();
    while (hashes.next()) {
      const { buffer, fieldStart, fieldEnd, valueStart, valueEnd } = hashes;
      add(buffer.subarray(fieldStart, fieldEnd), buffer.subarray(valueStart, valueEnd));
    }
    return copies;
  }

  /** The columns that the document has. Values may be views of the keyspace, which does not change during a read. */
  #fieldsOf(hit: SearchHit): Field[] {
    const { budget, keyspace, nowMs } = this.#context;
    const { hashes } = keyspace;
    const columns = this.#columns;
    budget?.require((columns.length + 1) * SEEK_NS, (columns.length + 1) * VALUE_BYTES);
    const ref = this.#find(hit);
    const fields: Field[] = [];
    let document: JsonValue | undefined;
    for (const column of columns) {
      if ("distance" in column) {
        const distance = hit.distances.get(column.distance);
        if (distance !== undefined) fields.push([column.name, Buffer.from(distanceText(distance))]);
      } else if ("hashField" in column) {
        hashes.open(ref, nowMs);
        if (!hashes.find(column.hashField, 0, column.hashField.length)) continue;
        const value = hashes.buffer.subarray(hashes.valueStart, hashes.valueEnd);
        const number = column.isNumeric ? parseDouble(value, 0, value.length) : NaN;
        fields.push([column.name, Number.isNaN(number) ? value : fieldNumber(number)]);
      } else {
        const start = keyspace.valueStart(ref);
        const text = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
        // The stored text of an object or array is the reply for the root, so it need not be parsed.
        const { returnsAllMatches } = this.#search;
        if (
          !returnsAllMatches &&
          column.path.segments.length === 0 &&
          (text[0] === 0x7b || text[0] === 0x5b)
        ) {
          fields.push([column.name, text]);
          continue;
        }
        if (document === undefined) document = parseJson(text, this.#charge);
        const found = selectValues(column.path, document, this.#charge);
        const value = returnsAllMatches && found.length > 0 ? found : found.at(0);
        if (value !== undefined) fields.push([column.name, this.#jsonBytes(value)]);
      }
    }
    return fields;
  }

  /**
   * If the reply includes the whole hash, opens the hash and drops the `fields` whose names it also has, because a map
   * cannot have a name twice.
   */
  #besideHash(hit: SearchHit, fields: readonly Field[]): readonly Field[] {
    if (!this.#hasWholeHash) return fields;
    const { budget, keyspace, nowMs } = this.#context;
    const { hashes } = keyspace;
    hashes.open(this.#find(hit), nowMs);
    const own = fields.filter(([name]) => !hashes.find(name, 0, name.length));
    budget?.require(hashes.length * WALK_NS, 0);
    return own;
  }

  #writeFields(hit: SearchHit, fields: readonly Field[]): void {
    const { keyspace, reply } = this.#context;
    const { hashes } = keyspace;
    const own = this.#besideHash(hit, fields);
    reply.map(own.length + (this.#hasWholeHash ? hashes.length : 0));
    writePairs(this.#context, own);
    if (!this.#hasWholeHash) return;
    hashes.begin();
    while (hashes.next()) {
      reply.bulkRange(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
      reply.bulkRange(hashes.buffer, hashes.valueStart, hashes.valueEnd);
    }
  }

  #find({ key }: SearchHit): EntryRef {
    const { keyspace, nowMs } = this.#context;
    const ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, nowMs);
    if (ref === 0) throw new Error("invariant: a search returns only keys that exist");
    return ref;
  }

  /** As in Redis, a string has no quotes and a boolean is 1 or 0. */
  #jsonBytes(value: JsonValue): Uint8Array | null {
    if (value === null) return null;
    if (typeof value === "boolean") return Buffer.from(value ? "1" : "0");
    const number = numberOf(value);
    if (number !== null) return fieldNumber(number);
    if (typeof value !== "string") return printJson(value, this.#charge);
    this.#context.budget?.require(value.length * COPY_NS, value.length);
    return Buffer.from(value, "latin1");
  }

  readonly #charge = (steps: number, bytes = 0): void =>
    this.#context.budget?.require(steps * STEP_NS, bytes);
}

type WrittenHit = Pick<SearchHit, "key" | "score" | "value">;

/** `writeFields` writes the map of the hit at a position. */
export function writeResult(
  reply: Reply,
  { request, hasContent, hasScores, hasSortKeys }: ParsedSearch,
  { total, scoreMax, hits }: Omit<SearchResult, "hits"> & { readonly hits: readonly WrittenHit[] },
  writeFields: (at: number) => void,
): void {
  const divisor = (request.scorer === "BM25STD.NORM" && scoreMax) || 1;
  const parts = Object.entries<false | ((hit: WrittenHit, at: number) => void)>({
    id: ({ key }) => replyBytes(reply, key),
    score: hasScores && (({ score }) => reply.decimal(numberText(score / divisor))),
    sortkey: hasSortKeys && (({ value }) => writeSortKey(reply, request.order && value)),
    extra_attributes: hasContent && ((_, at) => writeFields(at)),
  }).flatMap(([name, write]) => (write === false ? [] : [{ name, write }]));
  if (reply.protocol === 2) {
    reply.array(1 + hits.length * parts.length);
    reply.integer(total);
    for (const [at, hit] of hits.entries()) for (const { write } of parts) write(hit, at);
    return;
  }
  writeResultMap(reply, total, hits, parts.length, (hit, at) => {
    for (const { name, write } of parts) {
      reply.simple(name);
      write(hit, at);
    }
  });
}

export function writePairs({ budget, reply }: KeyContext, fields: readonly Field[]): void {
  for (const [name, value] of fields) {
    budget?.require((name.length + (value?.length ?? 0)) * COPY_NS, 0);
    reply.bulk(name);
    if (value === null) reply.nullBulk();
    else reply.bulk(value);
  }
}

/** Without RETURN, Redis replies with the distances, and for JSON with the sort field and the whole document. */
function defaultColumns(index: IndexDefinition, search: ParsedSearch): Map<string, string> {
  const names = [...search.query.distanceNames];
  if (index.keyType === "JSON") {
    const by = search.request.order?.by;
    if (typeof by === "number") names.push(index.fields[by].name);
    names.push("$");
  }
  return new Map(names.map((name) => [name, name]));
}

/** As in Redis, a number starts with `#` and a text with `$`. */
function writeSortKey(reply: Reply, value: SearchHit["value"]): void {
  if (value === null) reply.nullBulk();
  else replyBytes(reply, typeof value === "number" ? `#${numberText(value)}` : `$${value}`);
}

function numberText(number: number): string {
  return Number.isFinite(number) ? String(number) : formatDouble(number);
}

/** As in Redis, a number that RETURN names is printed from its value, so that `1.0` becomes `1`. */
function fieldNumber(number: number): Buffer {
  return Buffer.from(shortNumberText(number));
}

function distanceText(distance: number): string {
  return numberText(Number(distance.toPrecision(DISTANCE_DIGITS)));
}
