/** Estimated costs of scanning a vector set, in nanoseconds. */
import { type VectorSets, ValueType } from "@ferrite/storage";
import { largestOption, SEEK_NS } from "../costs.ts";
import type { Cost } from "../views/budget-view.ts";
import { STEPS_MAX } from "./filter/limits.ts";
import { DIMENSIONS_MAX } from "./limits.ts";

const ELEMENT_COST = 200;
const NUMBER_COST: number = 1 / 16;
const FILTER_COST = 1000;
/** The limit in scripts below the feature level of budgets. */
export const COST_MAX: number = 2 ** 27;

export function scanCost(
  { count, dimensions }: Pick<VectorSets, "count" | "dimensions">,
  hasFilter: boolean,
): number {
  return count * (ELEMENT_COST + dimensions * NUMBER_COST + (hasFilter ? FILTER_COST : 0));
}

/** A standalone search scans a set on the main thread only up to this size. */
const SCANNED_ELEMENTS_MAX = 8192;

export const vectorSearchCost: Cost = (estimate) => {
  const { argv, keyspace } = estimate;
  const { vectorSets } = keyspace;
  const ref = estimate.find(1, ValueType.VectorSet);
  if (ref === 0) return;
  vectorSets.open(ref);
  const { count, dimensions } = vectorSets;
  const results = Math.min(largestOption(argv, "COUNT", 4), count);
  estimate.work(dimensions * 30 + results * SEEK_NS);
  if (!estimate.isShared && count > SCANNED_ELEMENTS_MAX) return;
  estimate.work(count * (ELEMENT_COST + dimensions / 2));
  for (let index = 4; index + 1 < argv.count; index++) {
    if (!argv.isWord(index, "FILTER")) continue;
    // Each operator may search a whole attribute.
    const length = argv.length(index + 1);
    estimate.work(
      count * length * 20 + estimate.size(1).bytes * (1 + Math.min(length / 16, STEPS_MAX)),
    );
  }
};

/** The command converts each number of one vector. */
export const vectorCost: Cost = (estimate) => {
  const { argv, keyspace } = estimate;
  const ref = estimate.find(1, ValueType.VectorSet);
  if (ref !== 0) keyspace.vectorSets.open(ref);
  const dimensions = ref === 0 ? largestOption(argv, "REDUCE", 2) : keyspace.vectorSets.dimensions;
  estimate.work(3 * SEEK_NS + Math.min(dimensions, DIMENSIONS_MAX) * 100);
};
