/**
 * For one field, the documents that have each term or number. A posting is one key of an ordered map:
 *
 *   | term, with the bytes 0 and 1 escaped | 0 | document ID u32 |      | number, 8 bytes in its order | document ID u32 |
 *
 * So a term, a prefix and a numeric range are each one run of keys, whose length follows from two ranks.
 */
import {
  SCORE_BYTES,
  writeScore,
  type MapEntry,
  type OrderedMap,
  type OrderedMaps,
} from "@ferrite/storage";
import { byteString } from "../../engine/resp/byte-strings.ts";
import type { IndexField } from "../../engine/search/index-definition.ts";
import type { TermMatch } from "../../engine/search/query.ts";
import { tagsOf, wordsOf } from "../../engine/search/terms.ts";

const ID_BYTES = 4;
const BEHIND_EVERY_ID = "\u00ff".repeat(ID_BYTES + 1);
const LEAF_BYTES = 1000;
/** After this many postings of a term that does not match, a seek is cheaper than walking on. */
const WALKED_POSTINGS_MAX = 16;
const NUMBER = Buffer.alloc(SCORE_BYTES);

/** Keys of a map that end with a document ID. */
export interface IdRun {
  readonly map: OrderedMap;
  readonly start: number;
  readonly end: number;
  /** Selects the terms whose postings count. */
  readonly accepts?: (term: string) => boolean;
}

export function idKey(id: number): string {
  return String.fromCharCode(id >>> 24, (id >>> 16) & 0xff, (id >>> 8) & 0xff, id & 0xff);
}

export function idOf({ buffer, keyEnd }: MapEntry): number {
  return buffer.readUInt32BE(keyEnd - ID_BYTES);
}

export function termsOf(
  field: IndexField,
  values: readonly string[],
  stopWords: ReadonlySet<string>,
): string[] {
  if (field.type === "TAG") return values.flatMap((value) => tagsOf(value, field));
  const indexesEmpty = field.type === "TEXT" && field.indexesEmpty;
  return values.flatMap((value) => (value === "" && indexesEmpty ? "" : wordsOf(value, stopWords)));
}

export function termMatches(term: string, wanted: string, match: TermMatch): boolean {
  if (match === "exact") return term === wanted;
  if (match === "infix") return term.includes(wanted);
  return match === "prefix" ? term.startsWith(wanted) : term.endsWith(wanted);
}

export class Postings {
  readonly #map: OrderedMap;

  constructor(maps: OrderedMaps) {
    this.#map = maps.newMap({ element: "key", leafBytesMax: LEAF_BYTES });
  }

  /** Replaces the terms or numbers of a document. */
  update(
    id: number,
    before: readonly (string | number)[],
    after: readonly (string | number)[],
  ): void {
    const suffix = idKey(id);
    const added = new Set(after);
    for (const term of new Set(before)) {
      if (!added.delete(term)) this.#map.delete(prefixOf(term) + suffix);
    }
    for (const term of added) this.#map.set(prefixOf(term) + suffix);
  }

  between(min: number, max: number, excludesMin = false, excludesMax = false): IdRun {
    return this.#run(
      prefixOf(min) + (excludesMin ? BEHIND_EVERY_ID : ""),
      prefixOf(max) + (excludesMax ? "" : BEHIND_EVERY_ID),
    );
  }

  withTerm(wanted: string, match: TermMatch): IdRun {
    const map = this.#map;
    if (match === "exact") return this.#run(prefixOf(wanted), prefixOf(wanted) + BEHIND_EVERY_ID);
    if (match !== "prefix") {
      return { map, start: 0, end: map.size, accepts: (term) => termMatches(term, wanted, match) };
    }
    const prefix = escaped(wanted);
    let last = prefix.length - 1;
    while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--;
    if (last < 0) return { map, start: map.rank(prefix), end: map.size };
    return this.#run(
      prefix,
      prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1),
    );
  }

  #run(from: string, to: string): IdRun {
    const map = this.#map;
    const start = map.rank(from);
    return { map, start, end: Math.max(start, map.rank(to)) };
  }
}

/** Visits the IDs of a run. `step` is called for every key that is read, with the bytes that are compared. */
export function visitRun(
  { map, start, end, accepts }: IdRun,
  visit: (id: number) => void,
  step: (bytes: number) => void,
): void {
  let rejected = "";
  let rejectedCount = 0;
  let entry = map.at(start);
  for (let rank = start; rank < end && entry !== null;) {
    const prefix =
      accepts === undefined
        ? ""
        : byteString(entry.buffer, entry.keyStart, entry.keyEnd - ID_BYTES);
    step(prefix.length);
    if (accepts === undefined || accepts(unescaped(prefix.slice(0, -1)))) visit(idOf(entry));
    else if (prefix !== rejected) [rejected, rejectedCount] = [prefix, 1];
    else if (++rejectedCount >= WALKED_POSTINGS_MAX) {
      rank = map.rank(prefix + BEHIND_EVERY_ID);
      entry = map.at(rank);
      continue;
    }
    rank++;
    entry = map.next();
  }
}

function prefixOf(term: string | number): string {
  if (typeof term === "string") return `${escaped(term)}\0`;
  writeScore(NUMBER, 0, term);
  return byteString(NUMBER, 0, SCORE_BYTES);
}

function escaped(term: string): string {
  if (!term.includes("\0") && !term.includes("\u0001")) return term;
  return term.replaceAll("\u0001", "\u0001\u0002").replaceAll("\0", "\u0001\u0001");
}

function unescaped(term: string): string {
  if (!term.includes("\u0001")) return term;
  return term.replaceAll("\u0001\u0001", "\0").replaceAll("\u0001\u0002", "\u0001");
}
