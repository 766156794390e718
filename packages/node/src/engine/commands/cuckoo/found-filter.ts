/** Key lookup and creation for the cuckoo filter commands. */
import { ValueType } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../command.ts";
import { findKeyToRead, findOfTypeToRead, OTHER_TYPE, findOfType } from "../lookup.ts";
import { CuckooFilter, PARTS_MAX, roundUp, type CuckooSettings } from "./cuckoo-filter.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { refused } from "../error-texts.ts";

export const NOT_FOUND = "ERR not found";

/** For reads that need an existing filter. Returns null after an error reply. */
export function requireFilter(context: KeyContext): CuckooFilter | null {
  const ref = findOfTypeToRead(context, 1, ValueType.Cuckoo);
  if (ref === 0) context.reply.error(NOT_FOUND);
  return ref === 0 || ref === OTHER_TYPE ? null : CuckooFilter.at(context.keyspace, ref);
}

/** For reads that treat a missing key or another type as an empty filter. */
export function findFilter(context: KeyContext): CuckooFilter | null {
  const ref = findKeyToRead(context, 1);
  const isFilter = ref !== 0 && context.keyspace.type(ref) === ValueType.Cuckoo;
  return isFilter ? CuckooFilter.at(context.keyspace, ref) : null;
}

export const DEFAULT_CAPACITY = 1024;
export const DEFAULTS = { bucketSize: 2, iterations: 20, expansion: 1 } as const;

export function settingsFor(
  capacity: number,
  { bucketSize, iterations, expansion }: Omit<CuckooSettings, "buckets"> = DEFAULTS,
): CuckooSettings {
  const buckets = roundUp(Math.max(1, Math.floor(capacity / bucketSize)));
  return { buckets, bucketSize, iterations, expansion: roundUp(expansion) };
}

/**
 * Returns the filter to add to, and creates it if it is missing and `capacity` is given. Returns null after an error
 * reply.
 */
export function filterToFill(context: WriteContext, capacity: number | null): CuckooFilter | null {
  const { keyspace, reply } = context;
  const ref = findOfType(context, 1, ValueType.Cuckoo);
  if (ref === OTHER_TYPE) return null;
  if (ref === 0)
    return capacity === null ? refused(reply, NOT_FOUND) : makeFilter(context, capacity);
  const filter = CuckooFilter.at(keyspace, ref);
  if (filter.partCount < PARTS_MAX) return filter;
  return refused(reply, "Maximum expansions reached");
}

function makeFilter(context: WriteContext, capacity: number): CuckooFilter | null {
  const filter = CuckooFilter.make(context, settingsFor(capacity));
  if (filter === null) context.reply.error(`Could not create filter: ${TOO_LARGE}`);
  return filter;
}
