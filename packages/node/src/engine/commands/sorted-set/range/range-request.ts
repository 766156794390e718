/** Parses the arguments of ZRANGE and its older variants. */
import type { EntryRef, KeyspaceApi, SortedSetWalk } from "@ferrite/storage";
import type { Argv } from "../../../resp/argv.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";
import { parseNames, parseRanks, parseScores, type FindRange } from "./range-bounds.ts";

export type RangeOrder = "rank" | "score" | "name";

/** The choices that the command's name implies. Options may not repeat them. */
export interface RangeForm {
  readonly order?: RangeOrder;
  readonly isReverse?: boolean;
  /** Set for ZRANGESTORE, which always stores scores and rejects WITHSCORES. */
  readonly isStored?: true;
}

export interface RangeRequest {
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
  // A reverse range gives its upper bound first, except for ranks, which count from the end instead.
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
