/**
 * Samples and ranks eviction candidates. As in Redis, several keys are sampled per victim and the policy picks the
 * worst. Victims that are evicted together are chosen from one larger sample.
 */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { EvictionPolicy } from "../../../engine/commands/agreed-settings.ts";
import { isVolatileOnly } from "../../../engine/commands/memory-refusals.ts";

export interface Candidate {
  /** A copy of the key's bytes. */
  readonly key: Buffer;
  readonly database: number;
  /** The memory that evicting the key frees. */
  readonly bytes: number;
  /** Higher ranks are evicted first. Another node's report of a later use lowers the rank. */
  rank: number;
}

export interface Draw {
  readonly policy: EvictionPolicy;
  readonly count: number;
  readonly nowMs: number;
  /** In [0, 1). */
  readonly random: () => number;
}

type RankOf = (ref: EntryRef) => number;

export class Candidates {
  /** A scan cursor that wraps around. Keys are in hash order, so scanning is as good as random sampling, and cheaper. */
  #cursor = 0n;

  /** Samples about `count` keys, or all keys if there are fewer. */
  draw(keyspace: KeyspaceApi, { policy, count, nowMs, random }: Draw): Candidate[] {
    const found: Candidate[] = [];
    const rankOf = rankBy(policy, keyspace, nowMs);
    const visit = (ref: EntryRef): void => {
      const start = keyspace.keyStart(ref);
      const key = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
      found.push({
        key: Buffer.from(key),
        database: keyspace.databaseOf(ref),
        bytes: keyspace.entryBytes(ref),
        rank: rankOf(ref),
      });
    };
    if (isVolatileOnly(policy)) keyspace.sampleVolatile(count, random, visit);
    else if (count >= keyspace.size) keyspace.scanAll(0n, Infinity, nowMs, visit);
    else this.#cursor = keyspace.scanAll(this.#cursor, count, nowMs, visit);
    return found;
  }
}

function rankBy(policy: EvictionPolicy, keyspace: KeyspaceApi, nowMs: number): RankOf {
  if (goesByUse(policy)) return (ref) => keyspace.staleness(ref, nowMs);
  return policy === "volatile-ttl" ? (ref) => -keyspace.expireAtMs(ref) : () => 0;
}

/** Whether the policy ranks by key usage, which each node tracks locally. */
export function goesByUse(policy: EvictionPolicy): boolean {
  return policy.endsWith("-lru") || policy.endsWith("-lfu");
}

/** The highest-ranked candidates, until they free `bytes` or number `countMax`. */
export function chooseVictims(
  candidates: readonly Candidate[],
  { bytes, countMax }: { readonly bytes: number; readonly countMax: number },
): readonly Candidate[] {
  const ranked = candidates.toSorted((one, other) => other.rank - one.rank);
  let gained = 0;
  const end = ranked.findIndex((candidate, at) => {
    if (gained >= bytes || at >= countMax) return true;
    gained += candidate.bytes;
    return false;
  });
  return end < 0 ? ranked : ranked.slice(0, end);
}
