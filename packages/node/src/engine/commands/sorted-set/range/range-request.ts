/** Parses the arguments of ZRANGE and its older variants. */
import type { EntryRef, KeyspaceApi, SortedSetWalk, LexBound, RankRange } from "@ferrite/storage";
import type { Argv } from "../../../resp/argv.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../error-texts.ts";
import { integerAt, parseInteger } from "../../arguments/integer.ts";
import { parseDouble, readDouble } from "../../arguments/double.ts";

// Parses ranges by rank, by score and in lexicographical order. Each parser returns an error text, or a function that
// resolves the range once the key has been looked up.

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

type RangeOrder = "rank" | "score" | "name";

/** The choices that the command's name implies. Options may not repeat them. */
export interface RangeForm {
  readonly order?: RangeOrder;
  readonly isReverse?: boolean;
  /** Set for ZRANGESTORE, which always stores scores and rejects WITHSCORES. */
  readonly isStored?: true;
}

interface RangeRequest {
  readonly find: FindRange;
  readonly isReverse: boolean;
  readonly withScores: boolean;
  /** The number of members to skip. A negative offset gives an empty result. */
  readonly offset: number;
  /** A negative limit means unlimited. */
  readonly limit: number;
}

const PARSE_BOUNDS = { rank: parseRanks, score: parseScores, name: parseNames } as const;

/**
 * Parses the arguments after the key at index `key`, or returns an error text. Order and direction may each be given
 * once.
 */
export function parseRangeRequest(argv: Argv, key: number, form: RangeForm): RangeRequest | string {
  let { order, isReverse } = form;
  let withScores = false;
  let offset = 0;
  let limit = -1;
  for (let index = key + 3; index < argv.count; index++) {
    if (form.isStored === undefined && argv.isWord(index, "WITHSCORES")) withScores = true;
    else if (argv.isWord(index, "LIMIT") && index + 2 < argv.count) {
      const [skipped, most] = [integerAt(argv, index + 1), integerAt(argv, index + 2)];
      if (Number.isNaN(skipped + most)) return NOT_AN_INTEGER;
      offset = skipped;
      limit = most;
      index += 2;
    } else if (isReverse === undefined && argv.isWord(index, "REV")) isReverse = true;
    else if (order === undefined && argv.isWord(index, "BYLEX")) order = "name";
    else if (order === undefined && argv.isWord(index, "BYSCORE")) order = "score";
    else return SYNTAX_ERROR;
  }
  order ??= "rank";
  isReverse ??= false;
  if (limit !== -1 && order === "rank") {
    return "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX";
  }
  if (withScores && order === "name") {
    return "ERR syntax error, WITHSCORES not supported in combination with BYLEX";
  }
  // A reverse range gives its upper bound first, except for ranks, which count from the end instead.
  const isSwapped = isReverse && order !== "rank";
  const [first, last] = isSwapped ? [key + 2, key + 1] : [key + 1, key + 2];
  const find = PARSE_BOUNDS[order](argv, first, last);
  if (typeof find === "string") return find;
  return { find, isReverse, withScores, offset: order === "rank" ? 0 : offset, limit };
}

export function walkRange(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  request: RangeRequest,
): { readonly walk: SortedSetWalk; readonly count: number } {
  const { isReverse, offset, limit } = request;
  const { from, to } = request.find(keyspace, ref, isReverse);
  const there = offset < 0 ? 0 : Math.max(to - from - offset, 0);
  const count = limit < 0 ? there : Math.min(there, limit);
  const first = isReverse ? to - 1 - offset : from + offset;
  return { walk: keyspace.sortedSets.walk(ref, first, count, isReverse), count };
}
