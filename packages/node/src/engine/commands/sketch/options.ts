/** Argument parsing and replies for the commands on probabilistic structures. */
import type { Argv } from "../../resp/argv.ts";
import { parseDouble } from "../arguments/double.ts";
import type { Reply } from "../../resp/reply.ts";

/** The index of `word` among the arguments from `first` on, or -1. */
export function placeOf(argv: Argv, word: string, first: number): number {
  for (let index = first; index < argv.count; index++) {
    if (argv.isWord(index, word)) return index;
  }
  return -1;
}

/** Returns NaN if the argument is not a number. */
export function readNumber(argv: Argv, index: number): number {
  return parseDouble(argv.buffer, argv.starts[index], argv.ends[index]);
}

/** Replies with a map of names and integers. */
export function replyCounts(reply: Reply, counts: Readonly<Record<string, number | bigint>>): void {
  const entries = Object.entries(counts);
  reply.map(entries.length);
  for (const [name, value] of entries) {
    reply.simple(name);
    reply.integer(value);
  }
}
