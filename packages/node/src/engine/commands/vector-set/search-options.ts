/** The options of VSIM. */
import type { Argv } from "../../resp/argv.ts";
import { parseDouble } from "../arguments/double.ts";
import { compileFilter, type AttributeFilter } from "./filter.ts";
import { COUNT_DEFAULT, EXPLORED_MAX } from "./limits.ts";
import { integerAt } from "../arguments/integer.ts";

export interface SearchOptions {
  withScores: boolean;
  withAttributes: boolean;
  /** TRUTH: the search must scan every element. */
  isExact: boolean;
  count: number;
  /** The largest distance of a result, on a scale where 1 is the opposite direction. */
  epsilon: number;
  /** EF, the number of candidates to explore; 0 if it was not given. */
  explored: number;
  filter: AttributeFilter | null;
}

const ANY_DISTANCE = 2;

/** Returns an error text for invalid options. NOTHREAD and FILTER-EF are accepted and ignored. */
export function readSearchOptions(argv: Argv, first: number): SearchOptions | string {
  const options: SearchOptions = {
    withScores: false,
    withAttributes: false,
    isExact: false,
    count: COUNT_DEFAULT,
    epsilon: ANY_DISTANCE,
    explored: 0,
    filter: null,
  };
  for (let index = first; index < argv.count; index++) {
    if (argv.isWord(index, "WITHSCORES")) options.withScores = true;
    else if (argv.isWord(index, "WITHATTRIBS")) options.withAttributes = true;
    else if (argv.isWord(index, "TRUTH")) options.isExact = true;
    else if (!argv.isWord(index, "NOTHREAD")) {
      const problem = readValue(options, argv, index);
      if (problem !== null) return problem;
      index++;
    }
  }
  return options;
}

/** Parses the option at `index` and its value. Returns an error text or null. */
function readValue(options: SearchOptions, argv: Argv, index: number): string | null {
  if (index + 1 === argv.count) return SYNTAX;
  const value = index + 1;
  if (argv.isWord(index, "COUNT")) {
    options.count = integerAt(argv, value);
    return options.count > 0 ? null : "ERR invalid COUNT";
  }
  if (argv.isWord(index, "EPSILON")) {
    options.epsilon = parseDouble(argv.buffer, argv.starts[value], argv.ends[value]);
    return options.epsilon > 0 ? null : "ERR invalid EPSILON";
  }
  if (argv.isWord(index, "EF")) {
    options.explored = integerAt(argv, value);
    const isGood = options.explored > 0 && options.explored <= EXPLORED_MAX;
    return isGood ? null : "ERR invalid EF";
  }
  if (argv.isWord(index, "FILTER-EF")) {
    return integerAt(argv, value) > 0 ? null : "ERR invalid FILTER-EF";
  }
  if (!argv.isWord(index, "FILTER")) return SYNTAX;
  const filter = compileFilter(argv.bytes(value));
  if (typeof filter === "string") return filter;
  options.filter = filter;
  return null;
}

const SYNTAX = "ERR syntax error in VSIM command";
