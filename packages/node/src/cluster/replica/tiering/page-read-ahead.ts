/**
 * Decides how far to read ahead in a collection. A miss reads one page, and notes the next. A miss of a noted page shows a walk,
 * within one request or over many, and reads four times as far as the last one did. So a lookup reads nothing in vain.
 */
import type { ColdPlace, KeyspaceApi } from "@ferrite/storage";
import { keyOf } from "./value-loader.ts";

/** The walks that are followed at a time. */
export const WALKS_MAX = 256;
const FIRST_BYTES = 64 * 1024;
const GROWTH = 4;
/** The page that is noted lies within this distance beyond those that are read. */
const NOTED_BYTES = 32 * 1024;

export class PageReadAhead {
  /** How far a miss of each noted page reads ahead. */
  readonly #noted = new Map<string, number>();

  /** The pages to read after `missed`. See `ColdPages.placesAfter` for when it may be called. */
  after(keyspace: KeyspaceApi, missed: ColdPlace, bytesMax: number): readonly ColdPlace[] {
    const noted = this.#noted;
    const aheadBytes = Math.min(noted.get(keyOf(missed)) ?? 0, bytesMax);
    noted.delete(keyOf(missed));
    const places = keyspace.cold.pages.placesAfter(missed, aheadBytes + NOTED_BYTES);
    let bytes = 0;
    const beyond = places.findIndex((place) => (bytes += place.lengthBytes) > aheadBytes);
    // The hint may end early, before a long page or among resident ones.
    const count = beyond < 0 ? places.length - 1 : beyond;
    if (count < 0) return places;
    if (noted.size >= WALKS_MAX) noted.delete(noted.keys().next().value!);
    noted.set(keyOf(places[count]), Math.max(aheadBytes * GROWTH, FIRST_BYTES));
    return places.slice(0, count);
  }
}
