import { ValueType, type RankRange } from "@ferrite/storage";
import { chargesGeoSearchLate, hasRedis88Options } from "../../replay/level-rules.ts";
import { addResult } from "../combination-costs.ts";
import type { Cost } from "../views/budget-view.ts";
import { candidateRanges } from "./matches.ts";
import { SearchArguments } from "./search-arguments.ts";
import { shapeOf, type SearchForm, type SearchRequest } from "./search-request.ts";

const SEARCH_NS = 20_000;
/** For each member of the searched cells: its distance, and its `GeoMatch` if it matches. */
const CANDIDATE_NS = 1500;
const CANDIDATE_BYTES = 128;
/** For each distance or coordinate in the reply. */
const NUMBER_NS = 1500;
/** For each vertex of a polygon: its share of the centre, and the test of one member against its edge. */
const VERTEX_NS = 20_000;
const EDGE_NS = 10;
/** A search without a polygon needs no more arguments than this. */
const PLAIN_ARGUMENTS_MAX = 20;

/** A search that stores nothing is charged once it has found its cells, so that it looks them up only once. */
export function isChargedWhileRunning({ mayStore }: SearchForm, featureLevel: number): boolean {
  return !mayStore && chargesGeoSearchLate(featureLevel);
}

/** `elements` is the most that the search can return. */
export function costOfRanges(
  request: SearchRequest,
  ranges: readonly RankRange[],
): { readonly workNs: number; readonly temporaryBytes: number; readonly elements: number } {
  const candidates = ranges.reduce((sum, { from, to }) => sum + to - from, 0);
  const elements = Math.min(request.count || Infinity, candidates);
  // With ANY the search stops early, and the members that it passes over are charged as it goes.
  const held = request.takesAny ? elements : candidates;
  const numbers = Number(request.withDistance) + 2 * Number(request.withPosition);
  const vertices = request.size?.polygon?.vertices?.length ?? 0;
  const polygonNs = vertices * (VERTEX_NS + candidates * EDGE_NS);
  const workNs = SEARCH_NS + held * CANDIDATE_NS + elements * numbers * NUMBER_NS + polygonNs;
  return { workNs, temporaryBytes: held * CANDIDATE_BYTES, elements };
}

export function searchCost(form: SearchForm): Cost {
  return (estimate) => {
    const { keyspace } = estimate;
    // Parsing a polygon computes its centre, so the arguments are charged before they are parsed.
    if (hasRedis88Options(estimate.featureLevel)) {
      estimate.work((estimate.argv.count - PLAIN_ARGUMENTS_MAX) * VERTEX_NS);
      if (estimate.isOverBudget) return;
    }
    if (isChargedWhileRunning(form, estimate.featureLevel)) return;
    const key = form.kind === "searchstore" ? 2 : 1;
    const ref = estimate.find(key, ValueType.SortedSet);
    const request = new SearchArguments(estimate, ref, form).read();
    if (
      ref === 0 ||
      typeof request === "string" ||
      request.center === null ||
      request.size === null
    )
      return;
    const ranges = candidateRanges(keyspace, ref, shapeOf(request.center, request.size));
    const { workNs, temporaryBytes, elements } = costOfRanges(request, ranges);
    estimate.work(workNs);
    estimate.temporary(temporaryBytes);
    if (request.target === 0) return;
    const bytes = (keyspace.entryBytes(ref, true) * elements) / keyspace.sortedSets.length(ref);
    addResult(estimate, "storedSorted", { elements, bytes }, request.target);
  };
}
