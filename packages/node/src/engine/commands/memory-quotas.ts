/** The setting `memory-quota`: which quota a key belongs to, and when a quota refuses a write. */
import {
  DATABASES,
  NO_PREFIX,
  UsageFigure,
  type EntryRef,
  type KeyspaceApi,
} from "@ferrite/storage";
import type { Argv } from "../resp/argv.ts";
import type { KeyReference, WriteCommand } from "./command.ts";
import { isVolatileOnly } from "./memory-refusals.ts";
import { extractKeys } from "./registry/key-extraction.ts";
import type { QuotaLimit } from "./quota-text.ts";
import { OverBudget } from "./views/budget-view.ts";

const MIB = 1024 * 1024;
/** A write that begins below the limit, or that only continues or moves something, may exceed it by this part. */
const MARGIN_PART = 1 / 8;
/** Eviction follows the writes, so a quota that evicts may briefly hold its limit twice, plus this. */
export const EVICTION_LAG_BYTES: number = 16 * MIB;
export const REFUSAL_AGE_MS_MAX = 10_000;

/** What has happened to a quota on this node. It is not replicated. */
export interface QuotaCounts {
  refusedWrites: number;
  evictedKeys: number;
  /** The cluster's time of the last refusal, or 0. */
  refusedAtMs: number;
  /** The user whose write was refused last. */
  refusedUser: string;
}

export interface Quota extends QuotaLimit {
  /** The index of its prefix in `Keyspace.usage`, or `NO_PREFIX` for the quota of a database. */
  readonly prefixIndex: number;
  readonly counts: QuotaCounts;
}

/** The context of a write. */
interface Write {
  readonly argv: Argv;
  readonly nowMs: number;
  readonly user?: { readonly name: string } | undefined;
}

export class MemoryQuotas {
  all: readonly Quota[] = [];
  /** The quotas that evict their own keys. */
  evicting: readonly Quota[] = [];
  readonly #keyspace: KeyspaceApi;
  #byPrefix: readonly Quota[] = [];
  #byDatabase: readonly (Quota | undefined)[] = [];

  constructor(keyspace: KeyspaceApi) {
    this.#keyspace = keyspace;
  }

  /** Replaces all quotas. A change of the prefixes visits every key. */
  take(limits: readonly QuotaLimit[]): void {
    const prefixes = limits.flatMap(({ prefix }) => prefix ?? []).toSorted();
    const counts = new Map(this.all.map((quota) => [quota.scope, quota.counts]));
    this.all = limits.map((limit) => ({
      ...limit,
      prefixIndex: limit.prefix === null ? NO_PREFIX : prefixes.indexOf(limit.prefix),
      counts: counts.get(limit.scope) ?? {
        refusedWrites: 0,
        evictedKeys: 0,
        refusedAtMs: 0,
        refusedUser: "",
      },
    }));
    this.evicting = this.all.filter(({ policy }) => policy !== "noeviction");
    this.#byPrefix = this.all
      .filter(({ prefix }) => prefix !== null)
      .toSorted((one, other) => one.prefixIndex - other.prefixIndex);
    this.#byDatabase = Array.from({ length: DATABASES }, (_, database) =>
      this.all.find((quota) => quota.database === database),
    );
    this.#keyspace.usage.track(prefixes, prefixes.length < limits.length);
  }

  /**
   * The quota of the key's database, or else that of its longest prefix. The database comes first, because its users could otherwise
   * spend another quota by their choice of names.
   */
  of(database: number, buffer: Uint8Array, start: number, end: number): Quota | undefined {
    const ofDatabase = this.#byDatabase[database];
    if (ofDatabase !== undefined) return ofDatabase;
    const index = this.#keyspace.usage.prefixOf(buffer, start, end);
    return index === NO_PREFIX ? undefined : this.#byPrefix[index];
  }

  ofEntry(ref: EntryRef): Quota | undefined {
    const keyspace = this.#keyspace;
    const start = keyspace.keyStart(ref);
    const end = start + keyspace.keyLength(ref);
    return this.of(keyspace.databaseOf(ref), keyspace.keyBuffer(ref), start, end);
  }

  usedBytes(quota: Quota): number {
    return this.#figure(quota, UsageFigure.Bytes);
  }

  keyCount(quota: Quota): number {
    return this.#figure(quota, UsageFigure.Keys);
  }

  /** Whether the quota has keys that its policy may evict. */
  canEvict(quota: Quota): boolean {
    if (quota.policy === "noeviction") return false;
    const { VolatileKeys, EvictableKeys } = UsageFigure;
    return this.#figure(quota, isVolatileOnly(quota.policy) ? VolatileKeys : EvictableKeys) > 0;
  }

  /** Whether the quota refuses every write that begins to need memory. */
  isFull(quota: Quota): boolean {
    return this.usedBytes(quota) >= quota.limitBytes && !this.canEvict(quota);
  }

  /** Whether the quota has refused a write lately, and is still close to its limit. */
  refusesWrites(quota: Quota, nowMs: number): boolean {
    const isRecent = nowMs - quota.counts.refusedAtMs <= REFUSAL_AGE_MS_MAX;
    return isRecent && this.usedBytes(quota) >= quota.limitBytes * (1 - MARGIN_PART);
  }

  /** The error of a command without `denyoom` that would take a key or an element into another quota, as RENAME can, or null. */
  transferRefusal(command: WriteCommand, write: Write): OverBudget | null {
    const { argv, nowMs } = write;
    if (command.keySpecs.length < 2 && command.databasesOf === undefined) return null;
    const [source, target = source] = extractKeys(command, argv) ?? [];
    if (source === undefined) return null;
    const key = [argv.buffer, argv.starts[source.index], argv.ends[source.index]] as const;
    const quota = this.#ofWritten(command, argv, target);
    if (quota === undefined || quota === this.of(this.#keyspace.database, ...key)) return null;
    const movesKey = target === source || target.flags.includes("OW");
    const ref = movesKey ? this.#keyspace.find(...key, nowMs) : 0;
    const movedBytes = ref === 0 ? 0 : this.#keyspace.entryBytes(ref, true);
    return this.fullRefusal(command, write) ?? this.excessRefusal(command, write, movedBytes);
  }

  /** The error of a `denyoom` command whose quota is full, or null. A script asks only for its first write, as with `maxmemory`. */
  fullRefusal(command: WriteCommand, write: Write): OverBudget | null {
    const keys = extractKeys(command, write.argv) ?? [];
    const { buffer, starts, ends } = write.argv;
    for (const key of keys) {
      const quota = this.#ofWritten(command, write.argv, key);
      if (quota === undefined || !this.isFull(quota)) continue;
      // The consumers of a full queue must be able to move its jobs, as with LMOVE.
      const isMove = keys.some(
        ({ index, flags }) =>
          index !== key.index &&
          flags.includes("delete") &&
          this.of(this.#keyspace.database, buffer, starts[index], ends[index]) === quota,
      );
      if (!isMove) return this.#refuse(quota, write, "is full");
    }
    return null;
  }

  /** The error of a `denyoom` command that would take a quota far beyond its limit, or null. It stores `storedBytes` besides its arguments. */
  excessRefusal(command: WriteCommand, write: Write, storedBytes: number): OverBudget | null {
    const { argv, nowMs } = write;
    const grownBytes = argv.ends[argv.count - 1] - argv.starts[0] + storedBytes;
    for (const key of extractKeys(command, argv) ?? []) {
      const quota = this.#ofWritten(command, argv, key);
      if (quota === undefined) continue;
      const { limitBytes } = quota;
      const bytesMax = limitBytes * (1 + MARGIN_PART);
      const topBytes = this.canEvict(quota) ? 2 * limitBytes + EVICTION_LAG_BYTES : bytesMax;
      const excessBytes = this.usedBytes(quota) + grownBytes - topBytes;
      if (excessBytes <= 0 && grownBytes <= bytesMax) continue;
      const replaced = key.flags.includes("OW")
        ? this.#keyspace.find(argv.buffer, argv.starts[key.index], argv.ends[key.index], nowMs)
        : 0;
      const freedBytes = replaced === 0 ? 0 : this.#keyspace.entryBytes(replaced, true);
      if (excessBytes > freedBytes || grownBytes > bytesMax)
        return this.#refuse(quota, write, "has no room for this request");
    }
    return null;
  }

  /** Whether a quota that evicts has to do so before it takes this write and `pendingBytes` of earlier ones. */
  needsEviction(
    command: WriteCommand,
    argv: Argv,
    database: number,
    pendingBytes: number,
  ): boolean {
    return (extractKeys(command, argv) ?? []).some(({ index }) => {
      const quota = this.of(database, argv.buffer, argv.starts[index], argv.ends[index]);
      if (quota === undefined || this.usedBytes(quota) + pendingBytes <= quota.limitBytes)
        return false;
      return this.canEvict(quota);
    });
  }

  #ofWritten(command: WriteCommand, argv: Argv, { index, flags }: KeyReference): Quota | undefined {
    if (!flags.includes("insert") && !flags.includes("update")) return undefined;
    // COPY and MOVE name the database of their destination.
    const selected = 1 << this.#keyspace.database;
    const named = (command.databasesOf?.(argv, selected) ?? 0) & ~selected;
    const database = named === 0 ? this.#keyspace.database : 31 - Math.clz32(named);
    return this.of(database, argv.buffer, argv.starts[index], argv.ends[index]);
  }

  #refuse({ scope, limitBytes, counts }: Quota, { nowMs, user }: Write, state: string): OverBudget {
    counts.refusedWrites++;
    counts.refusedAtMs = nowMs;
    counts.refusedUser = user?.name ?? "";
    return new OverBudget(
      "memory-quota",
      `the memory quota '${scope}' of ${limitBytes} bytes ${state}. Delete some of its keys, or raise memory-quota`,
    );
  }

  #figure({ prefixIndex, database }: Quota, figure: UsageFigure): number {
    const { usage } = this.#keyspace;
    if (database !== null) return usage.of(NO_PREFIX, database, figure);
    let sum = 0;
    for (let each = 0; each < DATABASES; each++)
      if (this.#byDatabase[each] === undefined) sum += usage.of(prefixIndex, each, figure);
    return sum;
  }
}
