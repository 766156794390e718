/** Counts this node's hits per entry, for the most recently used entries. */
import { OldestEntries } from "../../../platform/os/oldest-entries.ts";

/** Beyond this, the least recently used entry is forgotten. */
export const COUNTED_CACHE_ENTRIES_MAX = 10_000;

export interface CacheEntryUse {
  readonly count: number;
  readonly lastAtMs: number;
}

export type UsedKey = readonly [key: string, use: CacheEntryUse];

export class CacheEntryUses {
  /** By key, least recently used first. */
  readonly #uses = new Map<string, CacheEntryUse>();
  readonly #oldest = new OldestEntries(this.#uses);

  add(key: string, nowMs: number): void {
    const count = (this.#uses.get(key)?.count ?? 0) + 1;
    this.#uses.delete(key);
    this.#uses.set(key, { count, lastAtMs: nowMs });
    if (this.#uses.size <= COUNTED_CACHE_ENTRIES_MAX) return;
    this.#uses.delete(this.#oldest.key()!);
  }

  forget(key: string): void {
    this.#uses.delete(key);
  }

  /** Grouped by namespace prefix (`namespacePrefix`), most used first. */
  byNamespace(): ReadonlyMap<string, readonly UsedKey[]> {
    const most = [...this.#uses].toSorted(([, one], [, other]) => other.count - one.count);
    return Map.groupBy(most, ([key]) => key.slice(0, key.lastIndexOf(":") + 1));
  }
}
