/** Samples the elements of a collection by rank, for HRANDFIELD, SRANDMEMBER and similar commands. */
import type { KeyContext } from "./command.ts";
import { NOT_AN_INTEGER } from "./error-texts.ts";
import { INT64_MIN, NOT_NEGATABLE, parseInteger } from "./arguments/integer.ts";

/** The limit for a negative count. Elements may then repeat, so nothing else bounds the reply. */
export const REPEATED_DRAWS_MAX = 1_048_576;
/** From this fraction of a collection on, one pass over all ranks replaces individual draws. */
const WALKED_PART = 1 / 3;

/** Parses the count at argument `index`. Returns null after an error reply. */
export function readRandomCount(
  { argv, reply }: KeyContext,
  index: number,
): number | bigint | null {
  const count = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  if (count === null) reply.error(NOT_AN_INTEGER);
  else if (count === INT64_MIN) reply.error(NOT_NEGATABLE);
  else if (count < -REPEATED_DRAWS_MAX) reply.error("ERR value is out of range");
  else return count;
  return null;
}

export function randomRank(context: KeyContext, length: number): number {
  return Math.floor(context.random() * length);
}

/** Visits `count` distinct ranks below `length` in ascending order, or `-count` ranks that may repeat. */
export function drawRanks(
  context: KeyContext,
  { count, length }: { readonly count: number; readonly length: number },
  visit: (rank: number) => void,
): void {
  if (length === 0) return;
  if (count < 0) {
    for (let left = -count; left > 0 && !context.reply.hasOverflowed; left--) {
      visit(randomRank(context, length));
    }
  } else if (count < length * WALKED_PART) {
    for (const rank of drawFew(context, count, length)) visit(rank);
  } else drawMany(context, count, length, visit);
}

/** Robert Floyd's sampling algorithm, which needs one draw per rank. */
function drawFew(context: KeyContext, count: number, length: number): Float64Array {
  const drawn = new Set<number>();
  for (let last = length - count; last < length; last++) {
    const rank = randomRank(context, last + 1);
    drawn.add(drawn.has(rank) ? last : rank);
  }
  return Float64Array.from(drawn).sort();
}

/** Selection sampling: takes each rank with the probability wanted / remaining. */
function drawMany(
  context: KeyContext,
  count: number,
  length: number,
  visit: (rank: number) => void,
): void {
  let wanted = Math.min(count, length);
  for (let rank = 0; wanted > 0; rank++) {
    if (randomRank(context, length - rank) >= wanted) continue;
    visit(rank);
    wanted--;
  }
}
