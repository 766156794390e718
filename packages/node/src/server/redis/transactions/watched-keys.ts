/**
 * The keys that this node's clients watch, by hash. A change applied here marks the key's watchers. Changes that happen while EXEC is in
 * flight are detected in apply (engine/state-machine/DESIGN.md).
 */
import type { KeyspaceApi } from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { KeyEvent } from "../../../engine/commands/key-event.ts";
import { keyHash } from "../../../engine/state-machine/key-hash.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import type { KeyListener, KeyEvents } from "../key-events.ts";

export interface WatchedKey {
  readonly key: Buffer;
  readonly database: number;
  readonly hash: number;
  /** Whether the key existed and was unexpired when it was watched. */
  readonly wasThere: boolean;
  readonly watch: Watch;
  /** The index among the watched keys with the same hash. */
  place: number;
}

/** What one client watches. */
export interface Watch {
  keys: WatchedKey[];
  /** Whether one of the keys has changed. `keys` is then empty. */
  hasWatchedKeyChanged: boolean;
}

export interface WatchedState {
  /** The current keyspace. */
  readonly keyspace: KeyspaceApi;
  logicalNowMs(): number;
}

export class WatchedKeys implements KeyListener {
  readonly #byHash = new ReleasingMap<number, WatchedKey[]>();
  readonly #keyEvents: KeyEvents;
  readonly #state: WatchedState;

  constructor(keyEvents: KeyEvents, state: WatchedState) {
    this.#keyEvents = keyEvents;
    this.#state = state;
  }

  /** Adds a key to a watch. The key is not copied. */
  add(watch: Watch, key: Buffer, database: number): void {
    const hash = keyHash(key, 0, key.length, database);
    const others = this.#byHash.get(hash) ?? [];
    const isSame = (other: WatchedKey): boolean =>
      other.watch === watch &&
      other.hash === hash &&
      other.database === database &&
      other.key.equals(key);
    // Search the shorter list, because thousands of clients may watch one key, and one client may watch thousands.
    if ((others.length < watch.keys.length ? others : watch.keys).some(isSame)) return;
    const wasThere = this.#isThere({ key, database });
    const watched = { key, database, hash, wasThere, watch, place: others.length };
    watch.keys.push(watched);
    if (others.length === 0) this.#byHash.set(hash, [watched]);
    else others.push(watched);
    this.#keyEvents.listen(this);
  }

  /** Stops watching all keys of `watch`. */
  remove(watch: Watch): void {
    for (const { hash, place } of watch.keys) {
      const all = this.#byHash.get(hash)!;
      all[place] = all.at(-1)!;
      all[place].place = place;
      all.pop();
      if (all.length === 0) this.#byHash.delete(hash);
    }
    watch.keys = [];
    if (this.#byHash.size === 0) this.#keyEvents.leave(this);
  }

  /** Whether a watched key's existence differs from when it was watched, as after an expiry. */
  hasExpired({ keys }: Watch): boolean {
    return keys.some((watched) => this.#isThere(watched) !== watched.wasThere);
  }

  keyChanged(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    database: number,
  ): void {
    const watched = this.#byHash.get(keyHash(buffer, start, end, database));
    if (watched === undefined) return;
    for (const { key, database: keyDatabase, wasThere, watch } of watched.slice()) {
      if (keyDatabase !== database) continue;
      // Removing a key that had already expired when it was watched is not a change.
      if (kind === KeyEvent.Expired && !wasThere) continue;
      if (key.length === end - start && key.compare(buffer, start, end) === 0)
        this.#overtake(watch);
    }
  }

  keyEvent(): void {
    // `keyChanged` already receives every event that changes a key.
  }

  allChanged(database: number | null): void {
    for (const watched of [...this.#byHash.values()].flat()) {
      if ((database ?? watched.database) !== watched.database) continue;
      if (watched.wasThere || this.#isThere(watched)) this.#overtake(watched.watch);
    }
  }

  stateReplaced(): void {
    for (const { watch } of [...this.#byHash.values()].flat()) this.#overtake(watch);
  }

  #overtake(watch: Watch): void {
    watch.hasWatchedKeyChanged = true;
    this.remove(watch);
  }

  #isThere({ key, database }: Pick<WatchedKey, "key" | "database">): boolean {
    const { keyspace } = this.#state;
    const nowMs = this.#state.logicalNowMs();
    return withDatabase(keyspace, database, () => keyspace.find(key, 0, key.length, nowMs) !== 0);
  }
}
