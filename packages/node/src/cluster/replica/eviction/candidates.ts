/**
 * Samples and ranks eviction candidates. As in Redis, several keys are sampled per victim and the policy picks the
 * worst. Victims that are evicted together are chosen from one larger sample.
 */
import type { EntryRef, KeyspaceApi, PageRange } from "@ferrite/storage";
import type { EvictionPolicy } from "../../../engine/commands/setting-declarations.ts";
import { isVolatileOnly } from "../../../engine/commands/memory-refusals.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  NO_ORIGIN,
} from "../../../engine/state-machine/batch.ts";
import {
  partRecord,
  spillRecord,
  type SpillParameters,
} from "../../../engine/state-machine/spills.ts";

/** The limit on the key names in one entry. */
const ENTRY_BYTES_MAX = 256 * 1024;

export interface NamedKey {
  /** A copy of the key's bytes. */
  readonly key: Buffer;
  readonly database: number;
  /** The pages that move to disk (see `partRecord`). Absent for a whole value. */
  readonly part?: PageRange;
}

/** Above any staleness. A queue is used all the time, but only at its ends. */
export const BACKLOG_RANK: number = 2 ** 32;
const WHOLE_VALUE: PageRange = { from: 0, to: 0 };

export interface Candidate extends NamedKey {
  /** The memory that evicting the key frees. */
  readonly bytes: number;
  /** Higher ranks are evicted first. Another node's report of a later use lowers the rank. */
  rank: number;
  /** The rank is that of a large collection, and says nothing about the use of these pages. */
  readonly mayBeUnused?: boolean;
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
      if (keyspace.blessed.has(ref)) return;
      const { key, database } = copyKey(keyspace, ref);
      found.push({ key, database, bytes: keyspace.entryBytes(ref), rank: rankOf(ref) });
    };
    if (isVolatileOnly(policy)) keyspace.sampleVolatile(count, random, visit);
    else if (count >= keyspace.size) keyspace.scanAll(0n, Infinity, nowMs, visit);
    else this.#cursor = keyspace.scanAll(this.#cursor, count, nowMs, visit);
    return found;
  }
}

export function copyKey(keyspace: KeyspaceApi, ref: EntryRef): NamedKey {
  const start = keyspace.keyStart(ref);
  const key = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
  return { key: Buffer.from(key), database: keyspace.databaseOf(ref) };
}

const evictions = new BatchBuilder(BatchKind.Eviction);
const spills = new BatchBuilder(BatchKind.Spill);

/**
 * Builds one batch for each database of the keys, or a single one without keys. It evicts them, or with `spill`
 * moves their values. Keys beyond the size limit are left out.
 */
export function keyBatches<Key extends NamedKey>(
  keys: readonly Key[],
  spill: SpillParameters | null,
): { readonly batch: Buffer; readonly named: readonly Key[] }[] {
  const builder = spill === null ? evictions : spills;
  const hasParts = keys.some(({ part }) => part !== undefined);
  const first = spill && spillRecord({ ...spill, hasParts });
  const databases = keys.length === 0 ? [0] : [...new Set(keys.map(({ database }) => database))];
  return databases.map((database) => {
    if (first !== null) builder.add(first, 0, first.length, NODE_ACTOR_ID);
    const named: Key[] = [];
    for (const one of keys) {
      if (one.database !== database) continue;
      const record = hasParts ? partRecord(one.key, one.part ?? WHOLE_VALUE) : one.key;
      if (named.length > 0 && builder.sizeBytes + record.length > ENTRY_BYTES_MAX) break;
      builder.add(record, 0, record.length, NODE_ACTOR_ID);
      named.push(one);
    }
    return { batch: builder.seal(NO_ORIGIN, database), named };
  });
}

export function rankBy(policy: EvictionPolicy, keyspace: KeyspaceApi, nowMs: number): RankOf {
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
