/** What the commands on probabilistic structures share in reading their arguments. */
import type { Argv } from "../../resp/argv.ts";
import { parseDouble } from "../arguments/double.ts";
import { parseInteger } from "../arguments/integer.ts";

/** The place of a word among the arguments from `first` on, or -1. */
export function placeOf(argv: Argv, word: string, first: number): number {
  for (let index = first; index < argv.count; index++) {
    if (argv.isWord(index, word)) return index;
  }
  return -1;
}

/** A 64-bit integer as a number, which above 2^53 is near it; NaN when it is none. */
export function readInteger(argv: Argv, index: number): number {
  if (index >= argv.count) return NaN;
  const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value === null ? NaN : Number(value);
}

/** NaN when it is none. */
export function readNumber(argv: Argv, index: number): number {
  return parseDouble(argv.buffer, argv.starts[index], argv.ends[index]);
}
