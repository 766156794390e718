/** What ZRANGE and its older relatives ask for: which members, in which order, how many of them, with their scores or without. */
import type { EntryRef, KeyspaceApi, SortedSetWalk } from "@ferrite/storage";
import type { Argv } from "../../../resp/argv.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";
import { parseNames, parseRanks, parseScores, type FindRange } from "./range-bounds.ts";

export type RangeOrder = "rank" | "score" | "name";

/** What the command's name says already, and so no option may. */
export interface RangeForm {
  readonly order?: RangeOrder;
  readonly isReverse?: boolean;
  /** ZRANGESTORE: scores go along in any case. */
  readonly isStored?: true;
}

export interface RangeRequest {
  readonly find: FindRange;
  readonly isReverse: boolean;
  readonly withScores: boolean;
  /** Members that are passed over; below 0 none are left. */
  readonly offset: number;
  /** Below 0: all. */
  readonly limit: number;
}

const PARSE_BOUNDS = { rank: parseRanks, score: parseScores, name: parseNames } as const;

/** Reads what follows the key, which is argument `key`; or returns an error text. Order and direction are said once. */
export function parseRangeRequest(argv: Argv, key: number, form: RangeForm): RangeRequest | string {
  let { order, isReverse } = form;
  let withScores = false;
  let offset = 0;
  let limit = -1;
  for (let index = key + 3; index < argv.count; index++) {
    if (form.isStored === undefined && argv.isWord(index, "WITHSCORES")) withScores = true;
    else if (argv.isWord(index, "LIMIT") && index + 2 < argv.count) {
      const [skipped, most] = [integerAt(argv, index + 1), integerAt(argv, index + 2)];
      if (skipped === null || most === null) return NOT_AN_INTEGER;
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
  // Backwards the higher end comes first, but for places, which then count from the end.
  const isSwapped = isReverse && order !== "rank";
  const [first, last] = isSwapped ? [key + 2, key + 1] : [key + 1, key + 2];
  const find = PARSE_BOUNDS[order](argv, first, last);
  if (typeof find === "string") return find;
  return { find, isReverse, withScores, offset: order === "rank" ? 0 : offset, limit };
}

function integerAt(argv: Argv, index: number): number | null {
  const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value === null ? null : Number(value);
}

/** The members asked for, and how many they are. */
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
