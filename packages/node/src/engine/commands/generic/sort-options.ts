/** [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] [STORE destination] */
import type { Argv } from "../../resp/argv.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { SortPattern } from "./sort-pattern.ts";
import { hasStar, readSortWords } from "./sort-words.ts";

export interface SortOptions {
  isDescending: boolean;
  isAlphabetic: boolean;
  /** BY has a pattern without `*`, so the elements keep their order. */
  isUnsorted: boolean;
  by: SortPattern | null;
  offset: number;
  /** A negative count means all. */
  count: number;
  readonly gets: SortPattern[];
  /** The index of STORE's key argument, or 0. */
  destination: number;
}

/** Returns the options, or an error text. */
export function parseSortOptions(argv: Argv, mayStore: boolean): SortOptions | string {
  const options: SortOptions = {
    isDescending: false,
    isAlphabetic: false,
    isUnsorted: false,
    by: null,
    offset: 0,
    count: -1,
    gets: [],
    destination: 0,
  };
  const { words, isComplete } = readSortWords(argv);
  for (const { name, index } of words) {
    if (name === "ASC" || name === "DESC") options.isDescending = name === "DESC";
    else if (name === "ALPHA") options.isAlphabetic = true;
    else if (name === "GET") options.gets.push(new SortPattern(argv.latin1(index)));
    else if (name === "LIMIT") {
      options.offset = integerAt(argv, index);
      options.count = integerAt(argv, index + 1);
      if (Number.isNaN(options.offset + options.count)) return NOT_AN_INTEGER;
    } else if (name === "BY") {
      options.by = new SortPattern(argv.latin1(index));
      options.isUnsorted ||= !hasStar(argv, index);
    } else if (mayStore) options.destination = index;
    else return SYNTAX_ERROR;
  }
  return isComplete ? options : SYNTAX_ERROR;
}

function integerAt(argv: Argv, index: number): number {
  return Number(parseInteger(argv.buffer, argv.starts[index], argv.ends[index]) ?? NaN);
}
