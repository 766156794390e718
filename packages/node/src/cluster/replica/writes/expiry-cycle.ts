/**
 * Active expiry. The leader finds expired keys and hashes with expired fields, and names them in a log entry. Every node removes those that
 * are still expired at the entry's time. Reads treat an expired key as absent even before that.
 */
import { SWEPT_ELEMENTS_MAX, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  NO_ORIGIN,
} from "../../../engine/state-machine/batch.ts";
import type { ImportTable } from "../../../engine/state-machine/import-table.ts";

/** Ten scans per second, as in Redis, and more while many keys are expiring. */
const EXPIRY_CYCLE_MS = 100;
const BUSY_CYCLE_MS = 10;
/** The limits on keys named in one entry and examined for it, which amount to well below 1 ms of work. */
export const EXPIRY_KEYS_PER_CYCLE = 512;
export const EXPIRY_EXAMINED_PER_CYCLE = 4096;
/** A share of work that finds this many keys indicates that more have expired. */
const BUSY_SHARE_KEYS = EXPIRY_KEYS_PER_CYCLE / 4;
/**
 * Clients can create expiring keys faster than one entry per cycle removes them. Each this many changes since the last cycle therefore add
 * one more share of work, up to `EXPIRY_SHARES_MAX`.
 */
const CHANGES_PER_SHARE = EXPIRY_KEYS_PER_CYCLE / 2;
export const EXPIRY_SHARES_MAX = 32;
/**
 * While scans find many expired keys, their shares double. Together with the entries that are not applied yet, they stay within this
 * limit, so that a client's write waits for a few milliseconds of expiry at most, and a slow disk or quorum slows the expiry down.
 */
export const BACKLOG_SHARES_MAX = 16;

const newBuilder = (): BatchBuilder => new BatchBuilder(BatchKind.Expiry);

export interface ExpiryLoad {
  /** Counts all key changes so far, other than expiry. */
  readonly changes?: number;
  /** The entries in the log that are not applied yet. */
  readonly unapplied?: number;
  /** Set while an import runs. */
  readonly imports?: ImportTable | undefined;
}

export class ExpiryCycle {
  /** By database. */
  readonly #builders: Map<number, BatchBuilder> = new Map();
  #nextAtMs = 0;
  /** The interval until the next scan. */
  pauseMs = EXPIRY_CYCLE_MS;
  #changesBefore = 0;
  #backlogShares = 1;

  reset(): void {
    this.#nextAtMs = 0;
  }

  /**
   * Returns entries, each for one database and still without a timestamp, that remove the keys expired at
   * `logicalNowMs`. An entry without keys frees more memory of deleted large collections.
   */
  tick(
    keyspace: KeyspaceApi,
    logicalNowMs: number,
    monotonicNowMs: number,
    { changes = 0, unapplied = 0, imports }: ExpiryLoad = {},
  ): readonly Buffer[] {
    if (monotonicNowMs < this.#nextAtMs || !hasWork(keyspace)) return [];
    const earned = Math.floor(Math.max(0, changes - this.#changesBefore) / CHANGES_PER_SHARE);
    const backlogShares = Math.min(this.#backlogShares, BACKLOG_SHARES_MAX - unapplied);
    const shares = Math.max(backlogShares, Math.min(1 + earned, EXPIRY_SHARES_MAX));
    this.#changesBefore = changes;
    const entries: Buffer[] = [];
    let found = 0;
    /** The expired keys that an import keeps. The scan must get past them quickly. */
    let passed = 0;
    /** The keys and fields not yet sealed into an entry. An expiry entry is applied without a pause, so it must stay small. */
    const open = { keys: 0, fields: 0 };
    const seal = (): void => {
      for (const [database, builder] of this.#builders) {
        if (builder.count > 0) entries.push(builder.seal(NO_ORIGIN, database));
      }
      open.keys = open.fields = 0;
    };
    const name = (ref: EntryRef, fields = 0): void => {
      const start = keyspace.keyStart(ref);
      const end = start + keyspace.keyLength(ref);
      const builder = this.#builderOf(keyspace.databaseOf(ref));
      builder.add(keyspace.keyBuffer(ref), start, end, NODE_ACTOR_ID);
      found++;
      open.keys++;
      open.fields += fields;
      if (open.keys === EXPIRY_KEYS_PER_CYCLE || open.fields >= SWEPT_ELEMENTS_MAX) seal();
    };
    const isKept =
      imports &&
      ((ref: EntryRef): boolean => {
        const start = keyspace.keyStart(ref);
        const end = start + keyspace.keyLength(ref);
        return imports.keeps(
          logicalNowMs,
          keyspace.databaseOf(ref),
          keyspace.keyBuffer(ref),
          start,
          end,
        );
      });
    keyspace.collectExpired(
      logicalNowMs,
      { limit: shares * EXPIRY_KEYS_PER_CYCLE, examineMax: shares * EXPIRY_EXAMINED_PER_CYCLE },
      (ref) => (isKept?.(ref) === true ? passed++ : name(ref)),
    );
    const fields = keyspace.deadlines.visitDue(
      logicalNowMs,
      shares * SWEPT_ELEMENTS_MAX,
      name,
      isKept,
    );
    const busyShares = Math.floor(Math.max(found / BUSY_SHARE_KEYS, fields / SWEPT_ELEMENTS_MAX));
    const passingShares = Math.floor(passed / BUSY_SHARE_KEYS);
    this.#backlogShares = Math.max(1, 2 * Math.min(busyShares + passingShares, shares));
    const hasMore = busyShares > 0 || keyspace.hasWaste;
    this.pauseMs = hasMore ? BUSY_CYCLE_MS : EXPIRY_CYCLE_MS;
    this.#nextAtMs = monotonicNowMs + this.pauseMs;
    if (found === 0) return keyspace.hasWaste ? [this.#builderOf(0).seal(NO_ORIGIN)] : [];
    seal();
    return entries;
  }

  #builderOf(database: number): BatchBuilder {
    return this.#builders.getOrInsertComputed(database, newBuilder);
  }
}

/** Whether there may be something to remove, now or later. */
export function hasWork(keyspace: KeyspaceApi): boolean {
  return keyspace.volatileSize > 0 || keyspace.hasWaste || !keyspace.deadlines.isEmpty;
}

/** Active expiry of users. An entry without records removes all users that have expired at its time. */
export class UserExpiryCycle {
  readonly #builder: BatchBuilder = new BatchBuilder(BatchKind.UserExpiry);
  #nextAtMs = 0;

  reset(): void {
    this.#nextAtMs = 0;
  }

  /** Returns an unstamped entry, or null if no user has expired. It retries after a cycle if the entry has not taken effect. */
  tick(nextExpiryMs: number, logicalNowMs: number, monotonicNowMs: number): Buffer | null {
    if (nextExpiryMs > logicalNowMs || monotonicNowMs < this.#nextAtMs) return null;
    this.#nextAtMs = monotonicNowMs + EXPIRY_CYCLE_MS;
    return this.#builder.seal(NO_ORIGIN);
  }
}
