/**
 * Parses ranges by rank, by score and in lexicographical order. Each parser returns an error text, or a function that
 * resolves the range once the key has been looked up.
 */
import type { EntryRef, KeyspaceApi, LexBound, RankRange } from "@ferrite/storage";
import type { Argv } from "../../../resp/argv.ts";
import { parseDouble, readDouble } from "../../arguments/double.ts";
import { NOT_AN_INTEGER } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";

/** With `isReverse`, ranks count from the end. */
export type FindRange = (keyspace: KeyspaceApi, ref: EntryRef, isReverse: boolean) => RankRange;

const OPEN = 0x28;
const BRACKET = 0x5b;
const MINUS = 0x2d;
const PLUS = 0x2b;
const NOTHING: RankRange = { from: 0, to: 0 };

/** Negative ranks count from the other end. */
export function parseRanks(argv: Argv, first: number, last: number): FindRange | string {
  const start = parseInteger(argv.buffer, argv.starts[first], argv.ends[first]);
  const end = start === null ? null : parseInteger(argv.buffer, argv.starts[last], argv.ends[last]);
  if (start === null || end === null) return NOT_AN_INTEGER;
  return (keyspace, ref, isReverse) => {
    const length = keyspace.sortedSets.length(ref);
    const from = Math.max(fromStart(Number(start), length), 0);
    const to = Math.min(fromStart(Number(end), length), length - 1) + 1;
    if (from >= to) return NOTHING;
    return isReverse ? { from: length - to, to: length - from } : { from, to };
  };
}

function fromStart(place: number, length: number): number {
  return place < 0 ? place + length : place;
}

/** A leading "(" makes a bound exclusive. */
export function parseScores(argv: Argv, min: number, max: number): FindRange | string {
  const lowest = readScoreBound(argv, min);
  const highest = readScoreBound(argv, max);
  if (Number.isNaN(lowest) || Number.isNaN(highest)) return "ERR min or max is not a float";
  const isMinExclusive = isExclusive(argv, min);
  const isMaxExclusive = isExclusive(argv, max);
  return ({ sortedSets }, ref) => ({
    from: sortedSets.rankOfScore(ref, lowest, isMinExclusive),
    to: sortedSets.rankOfScore(ref, highest, !isMaxExclusive),
  });
}

function isExclusive(argv: Argv, index: number): boolean {
  return argv.length(index) > 0 && argv.buffer[argv.starts[index]] === OPEN;
}

/** Mimics Redis's use of strtod: leading whitespace is skipped, a zero byte ends the text, and an empty text is 0. */
function readScoreBound(argv: Argv, index: number): number {
  const start = argv.starts[index] + (isExclusive(argv, index) ? 1 : 0);
  const score = parseDouble(argv.buffer, start, argv.ends[index]);
  if (!Number.isNaN(score)) return score;
  const [text = ""] = argv.buffer.toString("latin1", start, argv.ends[index]).split("\0", 1);
  return text === "" ? 0 : readDouble(text.replace(/^[ \t-\r]+/, ""));
}

/** A bound is "-", "+", or a member prefixed by "[" or "(". */
export function parseNames(argv: Argv, min: number, max: number): FindRange | string {
  const lowest = readNameBound(argv, min);
  const highest = readNameBound(argv, max);
  if (lowest === null || highest === null) return "ERR min or max not valid string range item";
  const range = { min: lowest, max: highest };
  return ({ sortedSets }, ref, isReverse) => sortedSets.lexRange(ref, range, isReverse);
}

function readNameBound(argv: Argv, index: number): LexBound | null {
  const { buffer } = argv;
  const start = argv.starts[index];
  const end = argv.ends[index];
  const mark = start < end ? buffer[start] : 0;
  const range = { buffer, start: start + 1, end };
  if (mark === BRACKET || mark === OPEN) {
    return { ...range, infinity: 0, isExclusive: mark === OPEN };
  }
  const isAlone = end - start === 1 || buffer[start + 1] === 0;
  if (!isAlone || (mark !== MINUS && mark !== PLUS)) return null;
  return { ...range, infinity: mark === MINUS ? -1 : 1, isExclusive: true };
}
