/** Argument parsing for the commands on probabilistic structures. */
import type { Argv } from "../../resp/argv.ts";
import { parseDouble } from "../arguments/double.ts";
import { parseInteger } from "../arguments/integer.ts";

/** The index of `word` among the arguments from `first` on, or -1. */
export function placeOf(argv: Argv, word: string, first: number): number {
  for (let index = first; index < argv.count; index++) {
    if (argv.isWord(index, word)) return index;
  }
  return -1;
}

/** Parses a 64-bit integer, which is rounded above 2^53. Returns NaN if it is missing or invalid. */
export function readInteger(argv: Argv, index: number): number {
  if (index >= argv.count) return NaN;
  const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value === null ? NaN : Number(value);
}

/** Returns NaN if the argument is not a number. */
export function readNumber(argv: Argv, index: number): number {
  return parseDouble(argv.buffer, argv.starts[index], argv.ends[index]);
}
