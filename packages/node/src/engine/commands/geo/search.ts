import { ValueType, type MemberList } from "@ferrite/storage";
import { formatFixed } from "../../resp/double.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { storeMembers } from "../sorted-set/store-members.ts";
import { positionOf } from "./cells.ts";
import { costOfRanges, isChargedWhileRunning } from "./costs.ts";
import { DISTANCE_DIGITS } from "./distance.ts";
import { candidateRanges, findGeoMatches, type GeoMatch } from "./matches.ts";
import { replyPosition } from "./positions.ts";
import { SearchArguments } from "./search-arguments.ts";
import { shapeOf, type SearchForm, type SearchRequest } from "./search-request.ts";

/** Runs GEOSEARCH, GEORADIUS and their variants. Storing the result requires `write`. */
export function runGeoSearch(
  context: KeyContext,
  form: SearchForm,
  write: WriteContext | null = null,
): void {
  const { reply } = context;
  const ref = findOfTypeToRead(context, form.kind === "searchstore" ? 2 : 1, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const request = new SearchArguments(context, ref, form).read();
  if (typeof request === "string") return reply.error(request);
  const { center, size, target } = request;
  let found: readonly GeoMatch[] = [];
  if (ref !== 0 && center !== null && size !== null) {
    const shape = shapeOf(center, size);
    const ranges = candidateRanges(context.keyspace, ref, shape);
    if (isChargedWhileRunning(form, context.featureLevel ?? Infinity)) {
      const { workNs, temporaryBytes } = costOfRanges(request, ranges);
      context.budget?.require(workNs, temporaryBytes);
    }
    found = findGeoMatches(context, ref, shape, ranges, request);
  }
  const unitMeters = size?.unitMeters ?? 1;
  if (write === null || target === 0) replyGeoMatches(context, found, { ...request, unitMeters });
  else {
    const event = form.kind === "searchstore" ? "geosearchstore" : "georadiusstore";
    storeMembers(write, target, event, listGeoMatches(write, found, { ...request, unitMeters }));
  }
}

type ReplyOptions = SearchRequest & { readonly unitMeters: number };

function replyGeoMatches(
  context: KeyContext,
  found: readonly GeoMatch[],
  options: ReplyOptions,
): void {
  const { reply } = context;
  const { withDistance, withHash, withPosition, unitMeters } = options;
  const details = Number(withDistance) + Number(withHash) + Number(withPosition);
  reply.array(found.length);
  for (const { buffer, start, end, score, distanceMeters } of found) {
    if (details > 0) reply.array(1 + details);
    reply.bulkRange(buffer, start, end);
    if (withDistance) reply.bulkText(formatFixed(distanceMeters / unitMeters, DISTANCE_DIGITS));
    if (withHash) reply.integer(Math.trunc(score));
    if (withPosition) replyPosition(context, positionOf(score));
  }
}

function listGeoMatches(
  context: KeyContext,
  found: readonly GeoMatch[],
  options: ReplyOptions,
): MemberList {
  const { storesDistance, unitMeters } = options;
  const list = context.keyspace.sets.memberList();
  for (const place of found) {
    // The estimate assumes members of average length.
    context.budget?.require(0, 2 * (place.end - place.start));
    list.add(place, storesDistance ? place.distanceMeters / unitMeters : place.score);
  }
  return list;
}
