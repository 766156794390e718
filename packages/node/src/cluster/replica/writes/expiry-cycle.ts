/**
 * The leader looks for keys that have expired, and hashes of which fields have, and names them in a log entry; every node removes
 * what has still expired at the entry's time. Reads do not wait for that: they see an expired key as gone.
 */
import { SWEPT_FIELDS_MAX, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  NO_ORIGIN,
} from "../../../engine/state-machine/batch.ts";

/** Redis looks ten times a second; so do we, and at once again while there is much to remove. */
const EXPIRY_CYCLE_MS = 100;
const BUSY_CYCLE_MS = 10;
/** Keys named in one entry, and entries looked at to find them: well below 1 ms of work. */
export const EXPIRY_KEYS_PER_CYCLE = 512;
export const EXPIRY_EXAMINED_PER_CYCLE = 4096;
/**
 * Clients can write keys that expire faster than one such entry a cycle removes them. So for every so many changes since the last cycle
 * there is that work once more, up to a multiple of it.
 */
const CHANGES_PER_SHARE = EXPIRY_KEYS_PER_CYCLE / 2;
export const EXPIRY_SHARES_MAX = 32;

export class ExpiryCycle {
  /** By database. */
  readonly #builders: Map<number, BatchBuilder> = new Map();
  #nextAtMs = 0;
  #pauseMs = EXPIRY_CYCLE_MS;
  #changesBefore = 0;

  /** Between the last look and the next. */
  get pauseMs(): number {
    return this.#pauseMs;
  }

  reset(): void {
    this.#nextAtMs = 0;
  }

  /**
   * Unstamped entries that remove what has expired at `logicalNowMs`, each of one database. One without keys lets all nodes free more
   * of a large collection that is gone. `changes`: how often keys have been changed so far, other than by expiring.
   */
  tick(
    keyspace: KeyspaceApi,
    logicalNowMs: number,
    monotonicNowMs: number,
    changes = 0,
  ): readonly Buffer[] {
    if (monotonicNowMs < this.#nextAtMs || !hasWork(keyspace)) return [];
    const earned = Math.floor(Math.max(0, changes - this.#changesBefore) / CHANGES_PER_SHARE);
    const shares = Math.min(1 + earned, EXPIRY_SHARES_MAX);
    this.#changesBefore = changes;
    const entries: Buffer[] = [];
    let found = 0;
    /** Named and in no entry yet. An entry is applied in one go: it has to stay small. */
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
      if (open.keys === EXPIRY_KEYS_PER_CYCLE || open.fields >= SWEPT_FIELDS_MAX) seal();
    };
    keyspace.collectExpired(
      logicalNowMs,
      { limit: shares * EXPIRY_KEYS_PER_CYCLE, examineMax: shares * EXPIRY_EXAMINED_PER_CYCLE },
      name,
    );
    const fields = keyspace.hashes.visitDue(logicalNowMs, shares * SWEPT_FIELDS_MAX, name);
    const hasMore =
      found >= EXPIRY_KEYS_PER_CYCLE / 4 || fields >= SWEPT_FIELDS_MAX || keyspace.hasWaste;
    this.#pauseMs = hasMore ? BUSY_CYCLE_MS : EXPIRY_CYCLE_MS;
    this.#nextAtMs = monotonicNowMs + this.#pauseMs;
    if (found === 0) return keyspace.hasWaste ? [this.#builderOf(0).seal(NO_ORIGIN)] : [];
    seal();
    return entries;
  }

  #builderOf(database: number): BatchBuilder {
    let builder = this.#builders.get(database);
    if (builder === undefined) {
      builder = new BatchBuilder(BatchKind.Expiry);
      this.#builders.set(database, builder);
    }
    return builder;
  }
}

/** Whether there may be something to remove, now or later. */
export function hasWork(keyspace: KeyspaceApi): boolean {
  return keyspace.volatileSize > 0 || keyspace.hasWaste || keyspace.hashes.haveDeadlines;
}

/** The same for users: an entry without records removes all whose time is up at its own time. */
export class UserExpiryCycle {
  readonly #builder: BatchBuilder = new BatchBuilder(BatchKind.UserExpiry);
  #nextAtMs = 0;

  reset(): void {
    this.#nextAtMs = 0;
  }

  /** An unstamped entry, or null when no user's time is up. Again after a cycle when it did not come through. */
  tick(nextExpiryMs: number, logicalNowMs: number, monotonicNowMs: number): Buffer | null {
    if (nextExpiryMs > logicalNowMs || monotonicNowMs < this.#nextAtMs) return null;
    this.#nextAtMs = monotonicNowMs + EXPIRY_CYCLE_MS;
    return this.#builder.seal(NO_ORIGIN);
  }
}
