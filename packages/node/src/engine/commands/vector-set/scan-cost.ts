/** What it takes to look at every element of a set, in nanoseconds, about. */
import type { VectorSets } from "@ferrite/storage";

const ELEMENT_COST = 200;
const NUMBER_COST: number = 1 / 16;
const FILTER_COST = 1000;
/** Where nobody else can be served meanwhile, in transactions and scripts, no more is done than this. */
export const COST_MAX: number = 2 ** 27;

/** Of the open set. */
export function scanCost(
  { count, dimensions }: Pick<VectorSets, "count" | "dimensions">,
  hasFilter: boolean,
): number {
  return count * (ELEMENT_COST + dimensions * NUMBER_COST + (hasFilter ? FILTER_COST : 0));
}
