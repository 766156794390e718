/** Reads the values of documents into rows. */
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
} from "../../../engine/json/index.ts";
import { byteString } from "../../../engine/resp/byte-strings.ts";
import type { Load } from "../../../engine/search/aggregate/plan.ts";
import { foldCase } from "../../../engine/search/terms.ts";
import type { KeyContext } from "../../../engine/commands/command.ts";
import { READ_NS, SEEK_NS, WALK_NS } from "../../../engine/commands/costs.ts";
import { AWAITED_VALUES } from "../../../engine/commands/views/cold-keys.ts";
import type { ScannedDocument } from "../../../engine/commands/views/document-search-view.ts";
import type { Meter } from "./meter.ts";
import { bytesOfAll, numberIn, VALUE_BYTES, type Row, type Value } from "./values.ts";

/** The cost per byte of lowercasing a text or of parsing a number. */
const CONVERSION_NS = 40;

export class DocumentLoader {
  readonly #context: KeyContext;
  readonly #meter: Meter;
  readonly #name: string;
  readonly #loads: readonly (Load & { readonly name: Buffer; readonly path: JsonPath | null })[];
  /** The entry and the parsed JSON of the current document, once they were needed. */
  #ref: EntryRef = 0;
  #json: JsonValue | undefined;

  /** `name` is unique among the loaders of a search. @throws JsonError for an invalid path */
  constructor(context: KeyContext, meter: Meter, loads: readonly Load[], name: string) {
    this.#name = name;
    this.#context = context;
    this.#meter = meter;
    this.#loads = loads.map((load) => {
      const isPath = load.kind === "first" || load.kind === "all";
      if (isPath)
        context.budget?.require(load.source.length * 4 * STEP_NS, load.source.length * 64);
      const path = isPath ? parsePath(load.source) : null;
      return { ...load, name: Buffer.from(load.source, "latin1"), path };
    });
  }

  /**
   * During a scan, `scanned` is the row's document, and indexed fields are read from it instead of from the keyspace.
   * Returns false if the document is on disk and must be skipped; see `DocumentSearchView.lacksValue`.
   * @throws JsonError
   */
  load({ key, values }: Row, scanned?: ScannedDocument): boolean {
    if (key === null) return true;
    const readsCold =
      this.#context.keyspace.cold.segments.liveBytes > 0 &&
      this.#loads.some(
        ({ kind, indexedAs }) => kind !== "key" && (scanned === undefined || indexedAs < 0),
      );
    if (readsCold) return this.#loadCold(key, values, scanned);
    this.#read(key, values, scanned);
    return true;
  }

  /** A row from an earlier run is charged as if it had been read again. */
  #loadCold(key: string, values: Row["values"], scanned: ScannedDocument | undefined): boolean {
    const context = this.#context;
    const { keyspace, documents, budget } = context;
    const meter = this.#meter;
    const ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, context.nowMs);
    // A document has one such place only if all its fields are there.
    const place = ref === 0 ? null : (keyspace.cold.firstPlaces(ref).at(0) ?? null);
    const name = scanned === undefined ? this.#name : `${this.#name}-scanned`;
    const known = place === null ? undefined : documents?.coldRows?.get(name, place);
    if (known !== undefined) {
      for (const [at, { slot }] of this.#loads.entries()) values[slot] = known.values[at] as Value;
      meter.allocate(known.allocatedBytes);
      meter.work(known.workNs - known.allocatedBytes);
      return true;
    }
    if (documents?.lacksValue?.(context, key) === true) return false;
    const { workNs, allocatedBytes } = meter;
    try {
      this.#read(key, values, scanned);
    } catch (error) {
      if (error !== AWAITED_VALUES || documents?.skipDocument === undefined) throw error;
      // The other documents may lack pages too.
      documents.skipDocument();
      return false;
    }
    if (place === null) return true;
    const loaded = this.#loads.map(({ slot }) => values[slot]);
    const row = {
      values: loaded,
      keptBytes: bytesOfAll(loaded),
      workNs: meter.workNs - workNs,
      allocatedBytes: meter.allocatedBytes - allocatedBytes,
    };
    documents?.coldRows?.keep(name, place, row, budget?.memoryLeftBytes ?? Infinity);
    return true;
  }

  #read(key: string, values: Row["values"], scanned: ScannedDocument | undefined): void {
    this.#ref = 0;
    this.#json = undefined;
    for (const load of this.#loads) {
      let value: Value | undefined;
      this.#meter.work(WALK_NS);
      if (load.kind === "key") value = key;
      else if (scanned !== undefined && load.indexedAs >= 0) {
        value = scanned.valuesOf(load.indexedAs)?.at(0);
        this.#meter.allocate(value?.length ?? 0);
      } else if (load.path !== null) value = this.#select(key, load.path, load.kind === "all");
      else value = load.kind === "hash" ? this.#wholeHash(key) : this.#hashField(key, load.name);
      if (typeof value === "string" && (load.isNumeric || load.foldsCase)) {
        this.#meter.work(value.length * CONVERSION_NS);
        value = load.isNumeric ? (numberIn(value) ?? value) : foldCase(value);
      }
      values[load.slot] = value;
    }
  }

  #hashField(key: string, name: Buffer): string | undefined {
    const { hashes } = this.#context.keyspace;
    this.#meter.work(SEEK_NS + name.length * READ_NS);
    hashes.open(this.#find(key), this.#context.nowMs);
    if (!hashes.find(name, 0, name.length)) return undefined;
    return this.#text(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  }

  #wholeHash(key: string): Value {
    const { hashes } = this.#context.keyspace;
    const texts: string[] = [];
    hashes.open(this.#find(key), this.#context.nowMs);
    hashes.begin();
    while (hashes.next()) {
      const { buffer, fieldStart, fieldEnd, valueStart, valueEnd } = hashes;
      texts.push(
        this.#text(buffer, fieldStart, fieldEnd),
        this.#text(buffer, valueStart, valueEnd),
      );
    }
    return texts;
  }

  /** As in Redis, a boolean is 1 or 0, and an array or object is its JSON text. */
  #select(key: string, path: JsonPath, takesAll: boolean): Value | undefined {
    const { keyspace } = this.#context;
    if (this.#json === undefined) {
      const ref = this.#find(key);
      const start = keyspace.valueStart(ref);
      const text = keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
      this.#json = parseJson(text, this.#charge);
    }
    const found = selectValues(path, this.#json, this.#charge);
    const value = takesAll && found.length > 0 ? found : found.at(0);
    if (value === undefined || value === null) return value;
    if (typeof value === "boolean") return Number(value);
    const number = numberOf(value);
    if (number !== null) return number + 0;
    // A parsed string may be a slice that keeps the whole document in memory, so it is copied too.
    const bytes =
      typeof value === "string" ? Buffer.from(value, "latin1") : printJson(value, this.#charge);
    return this.#text(bytes, 0, bytes.length);
  }

  #find(key: string): EntryRef {
    if (this.#ref !== 0) return this.#ref;
    const { keyspace, nowMs } = this.#context;
    this.#meter.work(SEEK_NS + key.length * READ_NS);
    this.#ref = keyspace.find(Buffer.from(key, "latin1"), 0, key.length, nowMs);
    if (this.#ref === 0) throw new Error("invariant: a search returns only keys that exist");
    return this.#ref;
  }

  #text(buffer: Uint8Array, start: number, end: number): string {
    this.#meter.work(WALK_NS);
    this.#meter.allocate(VALUE_BYTES + end - start);
    return byteString(buffer, start, end);
  }

  readonly #charge = (steps: number, bytes = 0): void => {
    this.#meter.work(steps * STEP_NS);
    if (bytes > 0) this.#meter.allocate(bytes);
  };
}
