import { WALK_NS } from "../costs.ts";
import { integerAt } from "../arguments/integer.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";
import { spanOf } from "./ranks.ts";

const COMPARE_NS = 20;

function spanLength(estimate: Estimate): number {
  const { argv } = estimate;
  return spanOf(integerAt(argv, 2), integerAt(argv, 3), estimate.length(1)).count;
}

export const listRangeCost: Cost = (estimate) => estimate.work(spanLength(estimate) * WALK_NS);

export const listTrimCost: Cost = (estimate) =>
  estimate.work((estimate.length(1) - spanLength(estimate)) * COMPARE_NS);

/** The command may compare argument `index` with every element. */
export function listSearchCost(index: number): Cost {
  return (estimate) => {
    const length = estimate.length(1);
    const comparedBytes = Math.min(
      length * estimate.argv.length(index),
      estimate.keyspace.sizes.totalBytes,
    );
    estimate.work(length * COMPARE_NS + comparedBytes / 2);
  };
}
