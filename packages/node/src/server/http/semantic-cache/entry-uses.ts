/** Counts this node's hits per entry, for the most recently used entries. */
import { LRUCache } from "lru-cache";

/** Beyond this, the least recently used entry is forgotten. */
export const COUNTED_CACHE_ENTRIES_MAX = 10_000;

export interface CacheEntryUse {
  readonly key: string;
  readonly count: number;
  readonly lastAtMs: number;
}

export class CacheEntryUses {
  readonly #uses = new LRUCache<string, CacheEntryUse>({
    maxSize: COUNTED_CACHE_ENTRIES_MAX,
    sizeCalculation: () => 1,
  });

  add(key: string, lastAtMs: number): void {
    this.#uses.set(key, { key, count: (this.#uses.peek(key)?.count ?? 0) + 1, lastAtMs });
  }

  forget(key: string): void {
    this.#uses.delete(key);
  }

  /** Grouped by namespace prefix (`namespacePrefix`), least recently used first. */
  byNamespace(): ReadonlyMap<string, readonly CacheEntryUse[]> {
    return Map.groupBy(this.#uses.rvalues() as Iterable<CacheEntryUse>, ({ key }) =>
      key.slice(0, key.lastIndexOf(":") + 1),
    );
  }
}
