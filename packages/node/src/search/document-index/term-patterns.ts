/** Matches the terms of an index against a prefix, suffix, infix, wildcard pattern or fuzzy word. All are byte strings. */
import type { TermMatch } from "../../engine/search/query.ts";
import { isAscii } from "../../engine/search/terms.ts";

/** The cost of comparing one pair of characters. */
const CELL_NS = 10;
const ANY_RUN = -1;
const ANY_CHARACTER = -2;

export interface TermPattern {
  /** Every matching term starts with this. */
  readonly prefix: string;
  readonly test: (term: string) => boolean;
}

export function patternOf(
  text: string,
  match: TermMatch,
  charge: (workNs: number) => void,
): TermPattern {
  if (match === "exact") return { prefix: text, test: (term) => term === text };
  if (match === "prefix") return { prefix: text, test: (term) => term.startsWith(text) };
  if (match === "suffix") return { prefix: "", test: (term) => term.endsWith(text) };
  if (match === "infix") {
    const test = (term: string): boolean => {
      // At worst, `includes` compares the whole text at each offset, in about a nanosecond per byte.
      charge(Math.max(0, term.length - text.length) * text.length);
      return term.includes(text);
    };
    return { prefix: "", test };
  }
  const wanted = match === "wildcard" ? wildcardsOf(text) : charactersOf(text);
  const test = (term: string): boolean => {
    const characters = charactersOf(term);
    if (match !== "wildcard" && Math.abs(characters.length - wanted.length) > match) return false;
    charge(characters.length * wanted.length * CELL_NS);
    return match === "wildcard" ? fits(characters, wanted) : isWithin(characters, wanted, match);
  };
  return { prefix: match === "wildcard" ? /^[^*?\\]*/.exec(text)![0] : "", test };
}

function charactersOf(text: string): number[] {
  const decoded = isAscii(text) ? text : Buffer.from(text, "latin1").toString();
  return Array.from(decoded, (character) => character.codePointAt(0)!);
}

function wildcardsOf(pattern: string): number[] {
  const given = charactersOf(pattern);
  const parts: number[] = [];
  for (let at = 0; at < given.length; at++) {
    const character = String.fromCodePoint(given[at]);
    if (character === "\\" && at + 1 < given.length) parts.push(given[++at]);
    else parts.push(character === "*" ? ANY_RUN : character === "?" ? ANY_CHARACTER : given[at]);
  }
  return parts;
}

/** Only the last `*` is retried, so the time is at most the product of the lengths. */
function fits(text: readonly number[], pattern: readonly number[]): boolean {
  let next = 0;
  let afterRun = -1;
  let runEnd = 0;
  for (let at = 0; at < text.length;) {
    if (pattern[next] === ANY_RUN) [afterRun, runEnd] = [++next, at];
    else if (pattern[next] === ANY_CHARACTER || pattern[next] === text[at])
      [next, at] = [next + 1, at + 1];
    else if (afterRun < 0) return false;
    else [next, at] = [afterRun, ++runEnd];
  }
  return pattern.slice(next).every((part) => part === ANY_RUN);
}

/** Whether the Levenshtein distance is at most `edits`. */
function isWithin(one: readonly number[], other: readonly number[], edits: number): boolean {
  const row = Array.from({ length: other.length + 1 }, (_, at) => at);
  for (const character of one) {
    let diagonal = row[0]++;
    let least = row[0];
    for (let at = 1; at < row.length; at++) {
      const replaced = diagonal + (character === other[at - 1] ? 0 : 1);
      diagonal = row[at];
      row[at] = Math.min(replaced, diagonal + 1, row[at - 1] + 1);
      least = Math.min(least, row[at]);
    }
    if (least > edits) return false;
  }
  return row[other.length] <= edits;
}
