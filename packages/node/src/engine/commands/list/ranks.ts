/** Positions in lists, as clients give them: whole numbers, negative ones counted from the end. */
import type { Argv } from "../../resp/argv.ts";
import { parseInteger } from "../arguments/integer.ts";
import type { ListSide } from "@ferrite/storage";

/** The 64-bit integer in argument `index`, or NaN. Those beyond 2^53 are beyond any list, and stay so as doubles. */
export function integerArgument(argv: Argv, index: number): number {
  return Number(parseInteger(argv.buffer, argv.starts[index], argv.ends[index]) ?? NaN);
}

/** Where this position is in a list of that length; below 0 or not below the length: nowhere. */
export function rankOf(position: number, length: number): number {
  return position < 0 ? length + position : position;
}

/** The first rank from `start` to `stop`, both included, and how many there are. */
export function spanOf(
  start: number,
  stop: number,
  length: number,
): { readonly first: number; readonly count: number } {
  const first = Math.max(rankOf(start, length), 0);
  const last = Math.min(rankOf(stop, length), length - 1);
  return { first, count: Math.max(last - first + 1, 0) };
}

// LEFT and RIGHT, and what Redis calls it when something happens there.

/** The end of a list that argument `index` names, or null. */
export function sideOf(argv: Argv, index: number): ListSide | null {
  if (argv.isWord(index, "LEFT")) return "start";
  return argv.isWord(index, "RIGHT") ? "end" : null;
}

export function pushEvent(side: ListSide): string {
  return side === "start" ? "lpush" : "rpush";
}

export function popEvent(side: ListSide): string {
  return side === "start" ? "lpop" : "rpop";
}
