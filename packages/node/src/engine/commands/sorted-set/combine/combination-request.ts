/** numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM | MIN | MAX | COUNT] [WITHSCORES], and the LIMIT of ZINTERCARD. */
import { hasRedis88Options } from "../../../replay/level-rules.ts";
import type { KeyContext } from "../../command.ts";
import { NOT_AN_INTEGER, refused, SYNTAX_ERROR } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";
import { openSources, type ScoredSource } from "./scored-source.ts";
import { readNumber } from "../../sketch/options.ts";

/** Combines a member's scores from two sources. */
type Aggregate = (left: number, right: number) => number;

export interface WeightedSource {
  readonly source: ScoredSource;
  readonly weight: number;
}

export interface CombinationRequest {
  readonly sources: readonly WeightedSource[];
  readonly aggregate: Aggregate;
  /** AGGREGATE COUNT: every score counts as 1. */
  readonly ignoresScores: boolean;
  readonly withScores: boolean;
  /** The most members to find; 0 means all. */
  readonly limit: number;
}

/** The options that a command accepts. */
interface CombinationForm {
  readonly hasWeights: boolean;
  readonly hasScores: boolean;
  readonly hasLimit: boolean;
}

/** The first is the default, and the one that COUNT uses. */
const AGGREGATES: readonly (readonly [word: string, aggregate: Aggregate])[] = [
  ["SUM", (left, right) => zeroForNaN(left + right)],
  ["MIN", (left, right) => (right < left ? right : left)],
  ["MAX", (left, right) => (right > left ? right : left)],
];

/** Infinities that cancel out count as 0. */
export function zeroForNaN(score: number): number {
  return Number.isNaN(score) ? 0 : score;
}

/**
 * Parses the request whose `numkeys` is argument `index`, and opens its sources. Returns null after an error reply. As
 * in Redis, key types are checked before the options.
 */
export function readCombination(
  context: KeyContext,
  index: number,
  commandName: string,
  form: CombinationForm,
): CombinationRequest | null {
  const { argv, reply } = context;
  const count = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  const refusal = refuseCount(count, argv.count - index - 1, commandName);
  if (count === null || refusal !== null) return refused(reply, refusal ?? NOT_AN_INTEGER);
  const behind = index + 1 + Number(count);
  const sources = openSources(context, index + 1, behind);
  if (sources === null) return null;
  const request = readOptions(context, behind, sources, form);
  if (typeof request !== "string") return request;
  return refused(reply, request);
}

function refuseCount(count: number | bigint | null, keysMax: number, name: string): string | null {
  if (count === null) return NOT_AN_INTEGER;
  if (count < 1) return `ERR at least 1 input key is needed for '${name}' command`;
  return count > keysMax ? SYNTAX_ERROR : null;
}

function readOptions(
  { argv, featureLevel }: KeyContext,
  first: number,
  sources: readonly ScoredSource[],
  form: CombinationForm,
): CombinationRequest | string {
  let weights = sources.map(() => 1);
  let [[, aggregate]] = AGGREGATES as readonly [readonly [string, Aggregate]];
  let ignoresScores = false;
  let withScores = false;
  let limit = 0;
  for (let index = first; index < argv.count; index++) {
    const left = argv.count - index - 1;
    if (form.hasWeights && left >= sources.length && argv.isWord(index, "WEIGHTS")) {
      weights = sources.map((_, at) => readNumber(argv, index + 1 + at));
      if (weights.some(Number.isNaN)) return "ERR weight value is not a float";
      index += sources.length;
    } else if (form.hasWeights && left >= 1 && argv.isWord(index, "AGGREGATE")) {
      index++;
      ignoresScores = hasRedis88Options(featureLevel) && argv.isWord(index, "COUNT");
      const chosen = AGGREGATES.find(([word]) => ignoresScores || argv.isWord(index, word));
      if (chosen === undefined) return SYNTAX_ERROR;
      [, aggregate] = chosen;
    } else if (form.hasScores && argv.isWord(index, "WITHSCORES")) withScores = true;
    else if (form.hasLimit && left >= 1 && argv.isWord(index, "LIMIT")) {
      index++;
      const most = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (most === null || most < 0) return "ERR LIMIT can't be negative";
      limit = Number(most);
    } else return SYNTAX_ERROR;
  }
  const weighted = sources.map((source, at) => ({ source, weight: weights[at] }));
  return { sources: weighted, aggregate, ignoresScores, withScores, limit };
}
