/** Verifies all cold parts of one value, to find those of which no member has an intact copy. */
import type { ColdPlace, EntryRef } from "@ferrite/storage";
import { SegmentUnavailable, type ColdTier } from "./cold-tier.ts";

/** The pages that are in memory at a time. A long element has a page of its own, so the last one may exceed this. */
const VERIFIED_BYTES_MAX = 4 * 1024 * 1024;

const UNCERTAIN =
  "ERR a member could not be asked, and may have an intact copy. Start it or remove it, and try again";

/** Resolves with the lost parts, or with an error reply if they are not certain. The search ends early once `isWanted` returns false. */
export async function findLostParts(
  tier: ColdTier,
  ref: EntryRef,
  isWanted: () => boolean,
): Promise<readonly ColdPlace[] | string> {
  const places: ColdPlace[] = [];
  tier.keyspace().cold.forEachPlace(ref, (place) => places.push(place));
  const lost: ColdPlace[] = [];
  for (let at = 0; at < places.length && isWanted();) {
    const first = at;
    for (let bytes = 0; at < places.length && bytes < VERIFIED_BYTES_MAX; at++)
      bytes += places[at].lengthBytes;
    const { promise, resolve } = Promise.withResolvers<void>();
    const load = tier.loader.load(places.slice(first, at), false, resolve);
    if (!load.isDone) await promise;
    load.release();
    for (const error of load.failures?.values() ?? []) {
      if (!(error instanceof SegmentUnavailable)) return `IOERR ${error.message}`;
      if (error.failure !== "missing" || !tier.reachesAllPeers) return UNCERTAIN;
      lost.push(error.place!);
    }
  }
  return lost;
}
