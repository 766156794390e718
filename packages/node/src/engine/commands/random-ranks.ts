/** Elements of a collection by chance, each known by its rank: HRANDFIELD, SRANDMEMBER and their kin. */
import type { KeyContext } from "./command.ts";
import { NOT_AN_INTEGER } from "./error-texts.ts";
import { INT64_MIN, parseInteger } from "./arguments/integer.ts";

/** As often as this elements may be drawn that can repeat: there is no other end to such an answer. */
export const REPEATED_DRAWS_MAX = 1_048_576;
/** Above this part of a collection it is walked through once, below each element is looked up. */
const WALKED_PART = 1 / 3;

/** The count that argument `index` gives, or null after an error answer. */
export function readRandomCount(
  { argv, reply }: KeyContext,
  index: number,
): number | bigint | null {
  const count = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  if (count === null) reply.error(NOT_AN_INTEGER);
  else if (count === INT64_MIN) {
    reply.error(
      `ERR value is out of range, value must between ${INT64_MIN + 1n} and ${-(INT64_MIN + 1n)}`,
    );
  } else if (count < -REPEATED_DRAWS_MAX) reply.error("ERR value is out of range");
  else return count;
  return null;
}

export function randomRank(context: KeyContext, length: number): number {
  return Math.floor(context.random() * length);
}

/** Visits `count` of the ranks below `length`, each once and in order; or `-count`, each as often as it is drawn. */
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

/** Robert Floyd's sampling: as many draws as ranks are wanted. */
function drawFew(context: KeyContext, count: number, length: number): Float64Array {
  const drawn = new Set<number>();
  for (let last = length - count; last < length; last++) {
    const rank = randomRank(context, last + 1);
    drawn.add(drawn.has(rank) ? last : rank);
  }
  return Float64Array.from(drawn).sort();
}

/** Each rank in turn, with the chance that those which are still wanted have among those that are left. */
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
