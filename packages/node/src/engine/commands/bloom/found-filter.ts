/** Key lookup and creation for the Bloom filter commands. */
import { ValueType } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../command.ts";
import { findKeyToRead, findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { BloomFilter, type BloomSettings } from "./bloom-filter.ts";
import { refused } from "../error-texts.ts";

export const NOT_FOUND = "ERR not found";

export const DEFAULTS: BloomSettings = {
  capacity: 100,
  errorRate: 0.01,
  expansion: 2,
  isFixed: false,
};
export const EXPANSION_MAX = 32_768;

/** For reads that need an existing filter. Returns null after an error reply. */
export function requireFilter(context: KeyContext): BloomFilter | null {
  const ref = findOfTypeToRead(context, 1, ValueType.Bloom);
  if (ref === 0) context.reply.error(NOT_FOUND);
  return ref === 0 || ref === OTHER_TYPE ? null : BloomFilter.at(context.keyspace, ref);
}

/** For reads that treat a missing key or another type as an empty filter. */
export function findFilter(context: KeyContext): BloomFilter | null {
  const ref = findKeyToRead(context, 1);
  const isFilter = ref !== 0 && context.keyspace.type(ref) === ValueType.Bloom;
  return isFilter ? BloomFilter.at(context.keyspace, ref) : null;
}

/**
 * Returns the filter to add to, and creates it if it is missing and `settings` are given. Returns null after an error
 * reply.
 */
export function filterToFill(
  context: WriteContext,
  settings: BloomSettings | null,
): BloomFilter | null {
  const ref = findOfType(context, 1, ValueType.Bloom);
  if (ref === OTHER_TYPE) return null;
  if (ref !== 0) return BloomFilter.at(context.keyspace, ref);
  if (settings === null) return refused(context.reply, NOT_FOUND);
  return makeFilter(context, settings);
}

/** Returns null after an error reply. */
export function makeFilter(context: WriteContext, settings: BloomSettings): BloomFilter | null {
  const filter = BloomFilter.make(context, settings);
  if (filter === null) context.reply.error(`ERR could not create filter: ${TOO_LARGE}`);
  return filter;
}
