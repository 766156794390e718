/**
 * Counts the words and stems in the TEXT fields of a document, as Redis does. A document has one posting (inverted
 * index entry) per word, shared by all fields, with this value:
 *
 *   | weighted frequency: one byte below 255, or 255 and a u32 | the position of each field that has the word, one byte each |
 */
import type { MapEntry } from "@ferrite/storage";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import { stopWordsOf, wordsOf } from "../../engine/search/terms.ts";
import type { FieldValues } from "../commands/document-reader.ts";
import { idAt, idKey } from "./postings.ts";
import { stemmerOf } from "./stemmer.ts";

const WIDE_FREQUENCY = 255;
const FREQUENCY_MAX = 2 ** 32 - 1;
/** Redis indexes no stem for a shorter word, and gives a stem this share of its field's weight. */
const STEMMED_BYTES_MIN = 4;
const STEM_WEIGHT_SHARE = 0.2;
/** As in Redis, this many positions separate the values of one field, and none separate two fields. */
const VALUE_GAP = 99;

export interface WordCounts {
  /** The value of each posting. */
  readonly words: ReadonlyMap<string, string>;
  /** Only stems that differ from their word. */
  readonly stems: ReadonlyMap<string, string>;
  /** The weighted number of words. */
  readonly length: number;
  readonly frequencyMax: number;
}

export type WordVisitor = (word: string, field: number, position: number) => void;

type Tally = Map<string, { frequency: number; fields: string }>;

export class DocumentWords {
  /** The positions of the indexed TEXT fields. */
  readonly fields: readonly number[];
  readonly #index: IndexDefinition;
  readonly #stopWords: ReadonlySet<string>;

  constructor(index: IndexDefinition) {
    this.#index = index;
    this.#stopWords = stopWordsOf(index);
    this.fields = index.fields.flatMap(({ type, isIndexed }, position) =>
      type === "TEXT" && isIndexed ? [position] : [],
    );
  }

  forEach(values: FieldValues, visit: WordVisitor): void {
    let position = 0;
    for (const field of this.fields) {
      const definition = this.#index.fields[field];
      for (const [at, text] of (values[field] ?? []).entries()) {
        if (at > 0) position += VALUE_GAP;
        const isEmptyWord = text === "" && "indexesEmpty" in definition && definition.indexesEmpty;
        for (const word of isEmptyWord ? [""] : wordsOf(text, this.#stopWords)) {
          visit(word, field, ++position);
        }
      }
    }
  }

  /** Returns the stem under which a word of this field is also indexed, or null. */
  stemOf(word: string, field: number): string | null {
    const { isStemmed, language, fields } = this.#index;
    const definition = fields[field];
    if (!isStemmed || word.length < STEMMED_BYTES_MIN) return null;
    if (definition.type !== "TEXT" || definition.isUnstemmed) return null;
    const stem = stemmerOf(language)(word);
    return stem === word ? null : stem;
  }

  count(values: FieldValues): WordCounts {
    const [words, stems]: Tally[] = [new Map(), new Map()];
    let length = 0;
    let frequencyMax = 0;
    const add = (tally: Tally, term: string, field: number, weight: number): number => {
      const amount = Math.max(1, Math.floor(weight));
      const mark = String.fromCharCode(field);
      let count = tally.get(term);
      if (count === undefined) tally.set(term, (count = { frequency: 0, fields: mark }));
      else if (!count.fields.endsWith(mark)) count.fields += mark;
      count.frequency = Math.min(count.frequency + amount, FREQUENCY_MAX);
      frequencyMax = Math.max(frequencyMax, count.frequency);
      return amount;
    };
    this.forEach(values, (word, field) => {
      const definition = this.#index.fields[field];
      const weight = definition.type === "TEXT" ? definition.weight : 1;
      length = Math.min(length + add(words, word, field, weight), FREQUENCY_MAX);
      const stem = this.stemOf(word, field);
      if (stem !== null) add(stems, stem, field, weight * STEM_WEIGHT_SHARE);
    });
    return { words: encoded(words), stems: encoded(stems), length, frequencyMax };
  }
}

function encoded(tally: Tally): Map<string, string> {
  const values = new Map<string, string>();
  for (const [term, { frequency, fields }] of tally) {
    const wide = frequency < WIDE_FREQUENCY ? "" : idKey(frequency);
    values.set(term, String.fromCharCode(Math.min(frequency, WIDE_FREQUENCY)) + wide + fields);
  }
  return values;
}

export function frequencyOf({ buffer, valueStart }: MapEntry): number {
  const first = buffer[valueStart];
  return first < WIDE_FREQUENCY ? first : idAt(buffer, valueStart + 1);
}

/** Whether any field that has the posting's word is wanted. */
export function isInFields(
  { buffer, valueStart, valueEnd }: MapEntry,
  isWanted: (field: number) => boolean,
): boolean {
  for (let at = valueStart + (buffer[valueStart] < WIDE_FREQUENCY ? 1 : 5); at < valueEnd; at++) {
    if (isWanted(buffer[at])) return true;
  }
  return false;
}
