/** LEFT and RIGHT, and what Redis calls it when something happens there. */
import type { ListSide } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";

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
