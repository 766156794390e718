import { ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { parseDouble } from "../arguments/double.ts";
import { NOT_A_FLOAT, SYNTAX_ERROR } from "../error-texts.ts";
import { FIRST_MEMBERS_MIN, firstMembers } from "../first-members.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";

export interface AddOptions {
  onlyNew: boolean;
  onlyThere: boolean;
  onlyHigher: boolean;
  onlyLower: boolean;
  countsChanged: boolean;
  isIncrement: boolean;
  /** The index of the first argument after the options. */
  end: number;
}

const OPTIONS = {
  NX: "onlyNew",
  XX: "onlyThere",
  GT: "onlyHigher",
  LT: "onlyLower",
  CH: "countsChanged",
  INCR: "isIncrement",
} as const;
type OptionWord = keyof typeof OPTIONS;
const LETTERS_MIN = 0x41;
const ALL_OPTIONS = Object.keys(OPTIONS) as OptionWord[];

/** ZADD, and ZINCRBY, which takes the same options in Redis. */
export function addMembers(context: WriteContext, isIncrement: boolean): void {
  const { argv, reply } = context;
  const options = readOptions(argv, ALL_OPTIONS);
  if (isIncrement) options.isIncrement = true;
  const refusal = refuseOptions(options, argv.count - options.end);
  if (refusal !== null) return reply.error(refusal);
  const scores: number[] = [];
  for (let index = options.end; index < argv.count; index += 2) {
    const score = parseDouble(argv.buffer, argv.starts[index], argv.ends[index]);
    if (Number.isNaN(score)) return reply.error(NOT_A_FLOAT);
    scores.push(score);
  }
  putMembers(context, options, { scores, first: options.end + 1, step: 2 });
}

/** Parsed scores. The member of score `i` is argument `first + i * step`. */
export interface ScoredArguments {
  readonly scores: readonly number[];
  readonly first: number;
  readonly step: number;
}

/** Sets the scores that the options allow, and replies as ZADD does. */
export function putMembers(
  context: WriteContext,
  options: AddOptions,
  { scores, first, step }: ScoredArguments,
): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { sortedSets } = keyspace;
  let ref = findOfType(context, 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  let added = 0;
  if (ref === 0 && !options.onlyThere) {
    const key = { buffer: argv.buffer, start: argv.starts[1], end: argv.ends[1] };
    if (scores.length >= FIRST_MEMBERS_MIN) {
      const most = keyspace.limits.sortedSetPackedEntriesMax;
      const members = firstMembers(context, { scores, first, step }, most);
      ref = sortedSets.pack(key, members, nowMs);
      if (ref !== 0) added = members.count;
    }
    if (ref === 0) ref = sortedSets.make(key, nowMs);
  }
  let changed = 0;
  let result: number | null = null;
  for (let at = added; at < scores.length && ref !== 0; at++) {
    const member = first + at * step;
    const old = sortedSets.find(ref, argv.buffer, argv.starts[member], argv.ends[member]);
    const score = scoreAfter(options, old, scores[at]);
    if (score === null) continue;
    if (Number.isNaN(score)) return reply.error("ERR resulting score is not a number (NaN)");
    result = score;
    if (score === old) continue;
    ref = sortedSets.put(ref, score);
    if (Number.isNaN(old)) added++;
    else changed++;
  }
  if (added + changed > 0) {
    context.changed(1, KeyEvent.SortedSet, options.isIncrement ? "zincr" : "zadd");
  }
  if (!options.isIncrement) reply.integer(options.countsChanged ? added + changed : added);
  else if (result === null) reply.nullBulk();
  else reply.double(result);
}

/**
 * The member's new score: null if an option prevents the update, NaN if infinities cancel out. `old` is NaN for a new
 * member.
 */
function scoreAfter(options: AddOptions, old: number, given: number): number | null {
  if (Number.isNaN(old)) return options.onlyThere ? null : given;
  if (options.onlyNew) return null;
  const score = options.isIncrement ? old + given : given;
  const isHeldBack = (options.onlyLower && score >= old) || (options.onlyHigher && score <= old);
  return isHeldBack ? null : score;
}

/** Parses the options after the key. Only those in `words` are recognized. */
export function readOptions(argv: Argv, words: readonly OptionWord[]): AddOptions {
  const options: AddOptions = {
    onlyNew: false,
    onlyThere: false,
    onlyHigher: false,
    onlyLower: false,
    countsChanged: false,
    isIncrement: false,
    end: 2,
  };
  for (; options.end < argv.count; options.end++) {
    // Fast path: the argument is usually a score.
    if (argv.buffer[argv.starts[options.end]] < LETTERS_MIN) break;
    const word = words.find((candidate) => argv.isWord(options.end, candidate));
    if (word === undefined) break;
    options[OPTIONS[word]] = true;
  }
  return options;
}

function refuseOptions(options: AddOptions, argumentsLeft: number): string | null {
  const { onlyNew, onlyThere, onlyHigher, onlyLower } = options;
  if (argumentsLeft === 0 || argumentsLeft % 2 !== 0) return SYNTAX_ERROR;
  if (onlyNew && onlyThere) return "ERR XX and NX options at the same time are not compatible";
  if ((onlyNew && (onlyHigher || onlyLower)) || (onlyHigher && onlyLower)) {
    return "ERR GT, LT, and/or NX options at the same time are not compatible";
  }
  return options.isIncrement && argumentsLeft > 2
    ? "ERR INCR option supports a single increment-element pair"
    : null;
}
