/**
 * Watches the keys that pages show, as WATCH does for a client, so that an edit can depend on a whole value of any size.
 * The change stamps of apply would not do: on a busy shard, they report nearly every key as changed within seconds.
 */
import { LRUCache } from "lru-cache";
import { randomUUID } from "node:crypto";
import type { DataBackend, KeyWatch } from "./console-backend.ts";
import { DATA_LIMITS } from "./data-messages.ts";

export class ShownKeys {
  readonly #backend: DataBackend;
  readonly #watches = new LRUCache<string, KeyWatch>({
    max: DATA_LIMITS.watchesMax,
    maxSize: DATA_LIMITS.watchedBytesMax,
    ttl: DATA_LIMITS.watchMs,
    ttlAutopurge: true,
    dispose: (watch) => watch.end(),
  });

  constructor(backend: DataBackend) {
    this.#backend = backend;
  }

  /** Returns the ID of a new watch. `key` is a byte string. */
  watch(key: string, database: number): string {
    const id = randomUUID();
    const watch = this.#backend.watchKey(Buffer.from(key, "latin1"), database);
    this.#watches.set(id, watch, { size: key.length || 1 });
    return id;
  }

  /** Returns null if the watch has ended or belongs to another node. */
  hasChanged(id: string): boolean | null {
    return this.#watches.peek(id)?.hasChanged() ?? null;
  }
}
