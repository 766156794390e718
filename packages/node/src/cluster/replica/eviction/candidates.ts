/**
 * Keys that could be evicted, and which of them go. As Redis does it: some keys are drawn for each that has to go, and of those the
 * ones that the policy likes least are taken. What goes together is chosen together, from one larger draw.
 */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { EvictionPolicy } from "../../../engine/commands/agreed-settings.ts";
import { isVolatileOnly } from "../../../engine/commands/memory-refusals.ts";

export interface Candidate {
  /** A copy. */
  readonly key: Buffer;
  readonly database: number;
  /** What is gained when it goes. */
  readonly bytes: number;
  /** The higher the sooner it goes; another node may know of a later use. */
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
  /** Goes round through all keys, which lie in the order of their hashes: as good as drawing them, and cheaper. */
  #cursor = 0n;

  /** About `count` keys; all when there are no more than that. */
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

/** Whether the use of keys counts, which each node knows for itself. */
export function goesByUse(policy: EvictionPolicy): boolean {
  return policy.endsWith("-lru") || policy.endsWith("-lfu");
}

/** Those that the policy likes least, until together they give `bytes` or are `countMax`. */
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
