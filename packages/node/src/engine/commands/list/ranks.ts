/** Parses list indexes and sides. A negative index counts from the end. */
import type { Argv } from "../../resp/argv.ts";
import type { ListSide } from "@ferrite/storage";

/** Converts an index to a rank, which may be out of range. */
export function rankOf(position: number, length: number): number {
  return position < 0 ? length + position : position;
}

/** Returns the first rank and the length of the inclusive range from `start` to `stop`. */
export function spanOf(
  start: number,
  stop: number,
  length: number,
): { readonly first: number; readonly count: number } {
  const first = Math.max(rankOf(start, length), 0);
  const last = Math.min(rankOf(stop, length), length - 1);
  return { first, count: Math.max(last - first + 1, 0) };
}

/** Parses LEFT or RIGHT, or returns null. */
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
