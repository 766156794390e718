/**
 * How many threads V8 has beside the one that serves. Node.js starts four on any machine, and all of them set out together when the heap
 * is collected: on two cores the thread that serves then waits for its turn, 16 ms and more. So one core is left to it.
 */
import type { Environment } from "./huge-pages.ts";

const OPTION = "--v8-pool-size";
/** Node.js takes both spellings. */
const GIVEN = /--v8[-_]pool[-_]size/;
const THREADS_BY_DEFAULT = 4;

/** Words for Node.js besides `words`; none where there are cores enough, or somebody has said how many it shall be. */
export function engineThreadWords(
  cores: number,
  words: readonly string[],
  environment: Environment,
): readonly string[] {
  const isGiven = [...words, environment["NODE_OPTIONS"] ?? ""].some((word) => GIVEN.test(word));
  return isGiven || cores > THREADS_BY_DEFAULT ? [] : [`${OPTION}=${Math.max(1, cores - 1)}`];
}
