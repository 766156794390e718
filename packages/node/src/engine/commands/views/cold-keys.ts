/** How requests, indexes and moves of slots wait for cold values without blocking the event loop. */
import { KeyspaceError, type ColdPlace } from "@ferrite/storage";

/**
 * The wait of one request. In an *attempt*, from `begin` to `end`, a read of a value that is not in memory throws `AWAITED_VALUES`.
 * The caller then undoes the request, calls `load`, and makes another attempt.
 */
export interface DiskWait {
  /** Whether the last attempt was interrupted. */
  readonly hasMissed: boolean;
  begin(): void;
  /** Call this after the rollback. */
  end(): void;
  /** Announces the pages that follow the one that a read has just missed. `end` does that too. */
  readOnward(): void;
  /** Continues the attempt after `end`, to announce further values. */
  resume(): void;
  /** Interrupts the attempt if `ColdValues.expect` has returned true in it. */
  awaitExpected(): void;
  /** The attempt goes on without the value that it has just missed, until `awaitExpected`. */
  skipped(): void;
  /** Later attempts will not read this value again. */
  consumed(place: ColdPlace): void;
  /** Loads and pins what the last attempt has read or lacked. Returns true if that is done at once, and otherwise calls `done`. */
  load(done: () => void): boolean;
  /** The request has ended. The wait may then serve another one. */
  release(): void;
  /** Like `release`, but the values do not count as used, because another wait has counted them. */
  forget(): void;
}

export interface ColdLoad {
  readonly isDone: boolean;
  /** Why a value could not be read. */
  readonly error: Error | null;
  /** Unpins the values, or abandons the load. It may be called repeatedly. */
  release(): void;
}

/** Keys are byte strings in database 0. */
export interface ColdKeys {
  newWait(): DiskWait;
  /** The wait of the attempt that is running. */
  readonly attempt: DiskWait | null;
  /** Runs work that cannot be undone, whose reads therefore block even in an attempt. */
  blocking(run: () => void): void;
  /** The length of the key's value if reading it now would block on the disk, and otherwise 0. */
  lackingBytes(key: string): number;
  /**
   * Loads and pins the values of these keys, and then calls `done`. Returns null instead if all are in memory. A load
   * for a client fills the cache, and is released a second after `done` at the latest.
   */
  loadKeys(keys: Iterable<string>, isForClient: boolean, done: () => void): ColdLoad | null;
}

/** Interrupts an attempt. One instance serves all, because capturing a stack would cost more than most commands. */
export const AWAITED_VALUES: KeyspaceError = new KeyspaceError(
  "COLD_UNREADABLE",
  "a cold value is not in memory",
);

/** Resolves when the values are in the cache. The read that follows reports any failure. */
export function cacheValues(cold: ColdKeys | undefined, keys: Iterable<string>): Promise<void> {
  return new Promise((resolve) => {
    const load = cold?.loadKeys(keys, true, () => {
      load?.release();
      resolve();
    });
    if (load === null || load === undefined) resolve();
  });
}
