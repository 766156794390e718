/**
 * The inverted index: the documents that have each term or number. A posting is one key of an ordered map, in one of
 * two forms:
 *
 *   | term, with the bytes 0 and 1 escaped | 0 | document ID u32 |
 *   | number, as 8 order-preserving bytes | document ID u32 |
 *
 * So a term, a prefix and a numeric range are each one run of consecutive keys, whose length is the difference of two
 * ranks. The postings of words also have a value (document-words.ts).
 */
import {
  readScore,
  SCORE_BYTES,
  writeScore,
  type MapEntry,
  type OrderedMap,
  type OrderedMaps,
} from "@ferrite/storage";
import { byteString } from "../../engine/resp/byte-strings.ts";

const ID_BYTES = 4;
const BEHIND_EVERY_ID = "\u00ff".repeat(ID_BYTES + 1);
const LEAF_BYTES = 1000;
/** After this many postings of one term, a seek to the next term is cheaper than walking on. */
const WALKED_POSTINGS_MAX = 16;
const NUMBER = Buffer.alloc(SCORE_BYTES);

/** A range of ranks in a map whose keys end with a document ID. */
export interface IdRun {
  readonly map: OrderedMap;
  readonly start: number;
  readonly end: number;
}

/** The postings of one term. Their IDs ascend. */
export interface TermRun extends IdRun {
  readonly term: string;
}

export function runWithPrefix(map: OrderedMap, prefix: string): IdRun {
  const start = map.rank(prefix);
  let last = prefix.length - 1;
  while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--;
  if (last < 0) return { map, start, end: map.size };
  const next = prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  return { map, start, end: map.rank(next) };
}

export function idKey(id: number): string {
  return String.fromCharCode(id >>> 24, (id >>> 16) & 0xff, (id >>> 8) & 0xff, id & 0xff);
}

export function idOf({ buffer, keyEnd }: MapEntry): number {
  return idAt(buffer, keyEnd - ID_BYTES);
}

export function idAt(buffer: Uint8Array, at: number): number {
  return (
    ((buffer[at] << 24) | (buffer[at + 1] << 16) | (buffer[at + 2] << 8) | buffer[at + 3]) >>> 0
  );
}

export function numberOfPosting({ buffer, keyStart }: MapEntry): number {
  return readScore(buffer, keyStart);
}

export function postingOf({ map, term }: TermRun, id: number): MapEntry | null {
  return map.get(prefixOf(term) + idKey(id));
}

export class Postings {
  readonly #map: OrderedMap;

  constructor(maps: OrderedMaps, element: "key" | "pair" = "key") {
    this.#map = maps.newMap({ element, leafBytesMax: LEAF_BYTES });
  }

  get size(): number {
    return this.#map.size;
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

  /** Like `update`, for terms with values, which are byte strings. */
  updatePairs(
    id: number,
    before: ReadonlyMap<string, string>,
    after: ReadonlyMap<string, string>,
  ): void {
    const suffix = idKey(id);
    for (const term of before.keys()) {
      if (!after.has(term)) this.#map.delete(prefixOf(term) + suffix);
    }
    for (const [term, value] of after) {
      if (before.get(term) === value) continue;
      this.#map.set(prefixOf(term) + suffix, Buffer.from(value, "latin1"));
    }
  }

  between(min: number, max: number, excludesMin = false, excludesMax = false): IdRun {
    return this.#run(
      prefixOf(min) + (excludesMin ? BEHIND_EVERY_ID : ""),
      prefixOf(max) + (excludesMax ? "" : BEHIND_EVERY_ID),
    );
  }

  withTerm(term: string): TermRun {
    return { ...this.#run(prefixOf(term), prefixOf(term) + BEHIND_EVERY_ID), term };
  }

  /** The postings of all terms that start with `text`. */
  withPrefix(text: string): IdRun {
    return runWithPrefix(this.#map, escaped(text));
  }

  #run(from: string, to: string): IdRun {
    const map = this.#map;
    const start = map.rank(from);
    return { map, start, end: Math.max(start, map.rank(to)) };
  }
}

/** Returns the runs of the first `most` accepted terms, in their order. `accepts` must not use any map of the index. */
export function termsIn(
  { map, start, end }: IdRun,
  accepts: (term: string) => boolean,
  most: number = Infinity,
): TermRun[] {
  const runs: TermRun[] = [];
  const prefixAt = ({ buffer, keyStart, keyEnd }: MapEntry): string =>
    byteString(buffer, keyStart, keyEnd - ID_BYTES);
  let entry = map.at(start);
  for (let rank = start; rank < end && entry !== null && runs.length < most;) {
    const first = rank;
    const prefix = prefixAt(entry);
    do {
      if (++rank - first < WALKED_POSTINGS_MAX) entry = map.next();
      else entry = map.at((rank = map.rank(prefix + BEHIND_EVERY_ID)));
    } while (entry !== null && prefixAt(entry) === prefix);
    const term = unescaped(prefix.slice(0, -1));
    if (accepts(term)) runs.push({ map, start: first, end: rank, term });
  }
  return runs;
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
