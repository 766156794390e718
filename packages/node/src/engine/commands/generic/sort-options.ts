/** [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] [STORE destination] */
import type { Argv } from "../../resp/argv.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { integerAt } from "../arguments/integer.ts";
import { SortPattern } from "./sort-pattern.ts";
import type { KeyReference } from "../command.ts";

const ARGUMENTS = { ASC: 0, DESC: 0, ALPHA: 0, LIMIT: 2, BY: 1, GET: 1, STORE: 1 } as const;
const WORDS = Object.keys(ARGUMENTS) as (keyof typeof ARGUMENTS)[];
const FIRST_OPTION = 2;

interface SortWord {
  readonly name: keyof typeof ARGUMENTS;
  /** The index of the option's first argument. */
  readonly index: number;
}

// Tokenizes the options of SORT, and finds the keys that they name or read indirectly.

/** Returns the options in order, up to the first unknown or incomplete one. */
function readSortWords(argv: Argv): {
  readonly words: readonly SortWord[];
  readonly isComplete: boolean;
} {
  const words: SortWord[] = [];
  let next = FIRST_OPTION;
  while (next < argv.count) {
    const name = wordAt(argv, next);
    if (name === null) return { words, isComplete: false };
    words.push({ name, index: next + 1 });
    next += 1 + ARGUMENTS[name];
  }
  return { words, isComplete: true };
}

/** Returns STORE's key. Its position depends on the preceding options, so no key specification can locate it. */
export function sortDestination(argv: Argv): readonly KeyReference[] {
  let found = 0;
  for (let index = FIRST_OPTION; index < argv.count; index++) {
    const name = wordAt(argv, index);
    if (name === "STORE") found = index + 1;
    if (name !== null) index += ARGUMENTS[name];
  }
  return found === 0 ? [] : [{ index: found, flags: ["OW", "update"] }];
}

/** GET, and BY with a `*`, read keys that depend on the elements. Returns the error for users who may not read all keys. */
export function unnamedSortKeys(argv: Argv): string | null {
  const reading = readSortWords(argv).words.find(
    ({ name, index }) => name === "GET" || (name === "BY" && hasStar(argv, index)),
  );
  return reading === undefined
    ? null
    : `ERR ${reading.name} option of SORT denied due to insufficient ACL permissions.`;
}

function hasStar(argv: Argv, index: number): boolean {
  return argv.bytes(index).includes("*");
}

function wordAt(argv: Argv, index: number): keyof typeof ARGUMENTS | null {
  const word = WORDS.find((known) => argv.isWord(index, known));
  return word !== undefined && index + ARGUMENTS[word] < argv.count ? word : null;
}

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
