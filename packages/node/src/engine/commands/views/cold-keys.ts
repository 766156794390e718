/** How work that finds its keys as it goes, such as a search or a move of slots, avoids blocking on cold values. */

export interface ColdLoad {
  readonly isDone: boolean;
  /** Why a value could not be read. */
  readonly error: Error | null;
  /** Unpins the values, or abandons the load. It may be called repeatedly. */
  release(): void;
}

/** Keys are byte strings in database 0. */
export interface ColdKeys {
  /** The length of the key's value if reading it now would block on the disk, and otherwise 0. */
  lackingBytes(key: string): number;
  /**
   * Loads and pins the values of these keys, and then calls `done`. Returns null instead if all are in memory. A load
   * for a client fills the cache, counts in the hit rate, and is released a second after `done` at the latest.
   */
  loadKeys(keys: Iterable<string>, isForClient: boolean, done: () => void): ColdLoad | null;
}

/** Ends a read without a reply. It runs again when its values are in memory. */
export class AwaitedValues extends Error {}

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
