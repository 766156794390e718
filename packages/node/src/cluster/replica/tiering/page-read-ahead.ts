/**
 * Decides how far to read ahead in a collection. A miss reads one page, and notes the next. A miss of a noted page shows a walk,
 * within one request or over many, and reads four times as far as the last one did. So a lookup reads nothing in vain.
 */
import type { ColdPlace, KeyspaceApi } from "@ferrite/storage";
import { keyOf } from "./value-loader.ts";

/** The walks that are followed at a time. One script may begin one at each of the pages that it can pin. */
export const WALKS_MAX = 4096;
const FIRST_BYTES = 64 * 1024;
const GROWTH = 4;

export class PageReadAhead {
  /** How far a miss of each noted page reads ahead. */
  readonly #noted = new Map<string, number>();

  /** The pages to read after `missed`. See `ColdPages.placesAfter` for when it may be called. */
  after(keyspace: KeyspaceApi, missed: ColdPlace, bytesMax: number): readonly ColdPlace[] {
    const noted = this.#noted;
    const aheadBytes = Math.min(noted.get(keyOf(missed)) ?? 0, bytesMax);
    noted.delete(keyOf(missed));
    const { places, next } = keyspace.cold.pages.placesAfter(missed, aheadBytes);
    if (next !== null) this.#note(next, Math.max(aheadBytes * GROWTH, FIRST_BYTES));
    return places;
  }

  /** The pages from `place` on are only cached. If the request misses them anyway, its walk must not start over. */
  continuesAt(place: ColdPlace, aheadBytes: number): void {
    this.#note(place, aheadBytes * GROWTH);
  }

  #note(place: ColdPlace, aheadBytes: number): void {
    const noted = this.#noted;
    if (noted.size >= WALKS_MAX) noted.delete(noted.keys().next().value!);
    noted.set(keyOf(place), aheadBytes);
  }
}
