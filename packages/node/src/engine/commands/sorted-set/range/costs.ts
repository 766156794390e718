import { ValueType } from "@ferrite/storage";
import { addResult } from "../../combination-costs.ts";
import { SEEK_NS } from "../../costs.ts";
import type { Cost, Estimate } from "../../views/budget-view.ts";
import { parseRangeRequest, walkRange, type RangeForm } from "./range-request.ts";

/** The cost of replying with one member and its score. */
const MEMBER_NS = 400;

/** Returns null if the request is malformed or its key is not a sorted set. */
function rangeOf(
  estimate: Estimate,
  key: number,
  form: RangeForm,
): ReturnType<typeof walkRange> | null {
  const request = parseRangeRequest(estimate.argv, key, form);
  const ref = estimate.find(key, ValueType.SortedSet);
  return typeof request === "string" || ref === 0
    ? null
    : walkRange(estimate.keyspace, ref, request);
}

export function rangeCost(form: RangeForm, nsEach: number = MEMBER_NS): Cost {
  return (estimate) =>
    estimate.workFor(estimate.length(1), nsEach, () => rangeOf(estimate, 1, form)?.count ?? 0);
}

export function rangeRemovalCost(form: RangeForm): Cost {
  return rangeCost(form, SEEK_NS);
}

export const rangeStoreCost: Cost = (estimate) => {
  const range = rangeOf(estimate, 2, { isStored: true });
  if (range === null) return;
  const { walk, count: elements } = range;
  // A large sorted set holds each member and its score twice.
  let bytes = elements * 24;
  while (walk.next()) bytes += 2 * (walk.end - walk.start);
  addResult(estimate, "storedSorted", { elements, bytes });
};
