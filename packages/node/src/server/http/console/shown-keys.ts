/**
 * Watches the keys that pages show, as WATCH does for a client, so that an edit can depend on a whole value of any size.
 * The change stamps of apply would not do: on a busy shard, they report nearly every key as changed within seconds.
 */
import { randomUUID } from "node:crypto";
import type { DataBackend, KeyWatch } from "./console-backend.ts";
import { DATA_LIMITS } from "./data-messages.ts";

interface ShownKey {
  readonly watch: KeyWatch;
  readonly keyBytes: number;
  readonly timer: NodeJS.Timeout;
}

export class ShownKeys {
  readonly #backend: DataBackend;
  /** By ID, with the oldest first. */
  readonly #watches = new Map<string, ShownKey>();
  #keyBytes = 0;

  constructor(backend: DataBackend) {
    this.#backend = backend;
  }

  /** Returns the ID of a new watch. `key` is a byte string. */
  watch(key: string, database: number): string {
    const { watchesMax, watchedBytesMax, watchMs } = DATA_LIMITS;
    this.#keyBytes += key.length;
    for (const oldest of this.#watches.keys()) {
      if (this.#watches.size < watchesMax && this.#keyBytes <= watchedBytesMax) break;
      this.#end(oldest);
    }
    const id = randomUUID();
    const timer = setTimeout(() => this.#end(id), watchMs).unref();
    const watch = this.#backend.watchKey(Buffer.from(key, "latin1"), database);
    this.#watches.set(id, { watch, keyBytes: key.length, timer });
    return id;
  }

  /** Returns null if the watch has ended or belongs to another node. */
  hasChanged(id: string): boolean | null {
    return this.#watches.get(id)?.watch.hasChanged() ?? null;
  }

  #end(id: string): void {
    const { watch, keyBytes, timer } = this.#watches.get(id)!;
    this.#watches.delete(id);
    watch.end();
    this.#keyBytes -= keyBytes;
    clearTimeout(timer);
  }
}
