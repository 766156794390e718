/**
 * Finds keys of the memory quotas that evict. Nothing indexes keys by prefix, so a scan collects them, in steps that leave most of the
 * time to requests.
 */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { MemoryQuotas, Quota } from "../../../engine/commands/memory-quotas.ts";
import { isVolatileOnly } from "../../../engine/commands/memory-refusals.ts";
import { copyKey, rankBy, type Candidate } from "./candidates.ts";

/** One step passes at most this many keys, in about a millisecond. The next one follows after the pause. */
export const PASSED_KEYS_MAX = 16_384;
const PAUSE_MS = 4;
const SCAN_COUNT = 256;

interface Search {
  cursor: bigint;
  found: Candidate[];
  /** The keys that were passed since the last result. */
  passed: number;
}

export class QuotaCandidates {
  readonly #searches = new WeakMap<Quota, Search>();
  #nextStepMs = 0;

  /** Returns about `count` keys of the quota, or all that its policy may evict. Returns none while it is still searching. */
  draw(
    { keyspace, quotas }: { readonly keyspace: KeyspaceApi; readonly quotas: MemoryQuotas },
    quota: Quota,
    {
      count,
      nowMs,
      monotonicMs,
    }: { readonly count: number; readonly nowMs: number; readonly monotonicMs: number },
  ): readonly Candidate[] {
    if (monotonicMs < this.#nextStepMs) return [];
    const search = this.#searches.getOrInsertComputed(quota, () => ({
      cursor: 0n,
      found: [],
      passed: 0,
    }));
    const rankOf = rankBy(quota.policy, keyspace, nowMs);
    const needsExpiry = isVolatileOnly(quota.policy);
    const visit = (ref: EntryRef): void => {
      if (quotas.ofEntry(ref) !== quota || (needsExpiry && keyspace.expireAtMs(ref) === 0)) return;
      if (keyspace.blessed.has(ref)) return;
      const bytes = keyspace.entryBytes(ref, true);
      search.found.push({ ...copyKey(keyspace, ref), bytes, rank: rankOf(ref) });
    };
    for (let passed = 0; passed < PASSED_KEYS_MAX; passed += SCAN_COUNT) {
      const step = Math.min(SCAN_COUNT, keyspace.size - search.passed);
      search.cursor = keyspace.scanAll(search.cursor, step, nowMs, visit);
      search.passed += step;
      if (search.found.length < count && search.passed < keyspace.size) continue;
      const { found } = search;
      search.found = [];
      search.passed = 0;
      if (found.length > 0) return found;
      break;
    }
    this.#nextStepMs = monotonicMs + PAUSE_MS;
    return [];
  }
}
