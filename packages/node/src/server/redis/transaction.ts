/**
 * One client's open transaction and watched keys. Requests are queued in the format of the log record, so they are copied only once
 * (engine/state-machine/transaction-record.ts).
 */
import type { RunnableCommand } from "../../engine/commands/command.ts";
import type { TransactionView } from "../../security/client/client-view.ts";
import {
  TRANSACTION_HEADER_BYTES,
  WATCHED_KEY_HEADER_BYTES,
  writeTransactionHeader,
  writeWatchedKey,
} from "../../engine/state-machine/transaction-record.ts";
import { withDatabase } from "../../engine/commands/arguments/database.ts";
import { KeyEvent } from "../../engine/commands/key-event.ts";
import { keyHash } from "../../engine/state-machine/change-stamps.ts";
import { ReleasingMap } from "../../engine/state-machine/releasing-map.ts";
import type { KeyListener, KeyEvents } from "./key-events.ts";
import type { ConnectionLimits } from "./limits.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import type { KeyChangeListener } from "../../engine/state-machine/key-changes.ts";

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

type WatchedState = Pick<ReplicaView, "keyspace" | "logicalNowMs">;

/**
 * The keys that this node's clients watch, by hash. A change applied here marks the key's watchers. Changes that happen while EXEC is in
 * flight are detected in apply (engine/state-machine/DESIGN.md).
 */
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

  readonly keyChanged: KeyChangeListener["keyChanged"] = (buffer, start, end, kind, database) => {
    const watched = this.#byHash.get(keyHash(buffer, start, end, database));
    if (watched === undefined) return;
    for (const { key, database: keyDatabase, wasThere, watch } of watched.slice()) {
      if (keyDatabase !== database) continue;
      // Removing a key that had already expired when it was watched is not a change.
      if (kind === KeyEvent.Expired && !wasThere) continue;
      if (key.length === end - start && key.compare(buffer, start, end) === 0)
        this.#overtake(watch);
    }
  };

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

type TransactionLimits = Pick<ConnectionLimits, "transactionBytesMax" | "watchedKeysMax">;

export class Transaction implements TransactionView {
  isOpen = false;
  /** Set when a command could not be queued. EXEC then runs nothing. */
  isFailed = false;
  /** This flag and the following ones describe the queued commands. `TransactionHandler` sets them. */
  hasWrites = false;
  /** Whether a queued write may change keys, which a script declared read-only cannot. */
  changesKeys = false;
  hasReads = false;
  needsMemory = false;
  changesConnection = false;
  /** A queued read uses a search index. */
  searches = false;
  /** A queued command that must be audited, or else a script, which may run such a command. */
  auditedCommand: RunnableCommand | null = null;
  /** Whether all queued commands take a time that hardly depends on the data (monitoring/statistics.ts). */
  isBrief = true;
  readonly #watchedKeys: WatchedKeys;
  readonly #limits: TransactionLimits;
  readonly #watch: Watch = { keys: [], hasWatchedKeyChanged: false };
  #watchedBytes = 0;
  #bytes: Buffer = EMPTY;
  #used = TRANSACTION_HEADER_BYTES;
  #count = 0;
  /** The ACL revision under which all commands were authorized, or -1 if it changed in between. */
  #aclRevision = 0;

  constructor(watchedKeys: WatchedKeys, limits: TransactionLimits) {
    this.#watchedKeys = watchedKeys;
    this.#limits = limits;
  }

  get queuedCommands(): number {
    return this.isOpen ? this.#count : -1;
  }

  get queuedBytes(): number {
    return this.#used - TRANSACTION_HEADER_BYTES + this.#watchedBytes;
  }

  get watchedKeyCount(): number {
    return this.#watch.keys.length;
  }

  get isWatching(): boolean {
    return this.#watch.keys.length > 0;
  }

  get hasWatchedKeyChanged(): boolean {
    return this.#watch.hasWatchedKeyChanged;
  }

  /** Whether time alone has changed the existence of a watched key. */
  hasExpired(): boolean {
    return this.isWatching && this.#watchedKeys.hasExpired(this.#watch);
  }

  begin(): void {
    this.isOpen = true;
  }

  /** Queues the request `buffer[start, end)`; false when it does not fit. */
  add(buffer: Buffer, start: number, end: number, aclRevision: number): boolean {
    const length = end - start;
    if (this.queuedBytes + length > this.#limits.transactionBytesMax) return false;
    if (this.#count === 0) this.#aclRevision = aclRevision;
    else if (this.#aclRevision !== aclRevision) this.#aclRevision = -1;
    this.#reserve(length);
    buffer.copy(this.#bytes, this.#used, start, end);
    this.#used += length;
    this.#count++;
    return true;
  }

  /**
   * Completes the log record in `bytes`, valid until the next change, and returns its length. `changes` is the number of key changes that
   * this node has applied, and `database` is the one in which the transaction starts.
   */
  write(changes: number, database: number): number {
    const { keys } = this.#watch;
    this.#reserve(this.#watchedBytes);
    const buffer = this.#bytes;
    writeTransactionHeader(buffer, {
      database,
      commands: this.#count,
      commandBytes: this.#used - TRANSACTION_HEADER_BYTES,
      aclRevision: this.#aclRevision,
      changes,
      watchedKeys: keys.length,
    });
    let at = this.#used;
    for (const watched of keys) at = writeWatchedKey(buffer, at, watched);
    return at;
  }

  get bytes(): Buffer {
    return this.#bytes;
  }

  watch(key: Uint8Array, database: number): string | null {
    if (this.#watch.hasWatchedKeyChanged) return null;
    const { transactionBytesMax, watchedKeysMax } = this.#limits;
    const bytes = key.length + WATCHED_KEY_HEADER_BYTES;
    if (this.#watch.keys.length >= watchedKeysMax) {
      return `ERR a client can watch ${watchedKeysMax} keys at once`;
    }
    if (this.queuedBytes + bytes > transactionBytesMax) return TOO_LARGE(transactionBytesMax);
    this.#watchedKeys.add(this.#watch, Buffer.from(key), database);
    this.#watchedBytes += bytes;
    return null;
  }

  unwatch(): void {
    if (this.isWatching) this.#watchedKeys.remove(this.#watch);
    this.#watch.hasWatchedKeyChanged = false;
    this.#watchedBytes = 0;
  }

  discard(): void {
    this.unwatch();
    this.isOpen = false;
    this.isFailed = false;
    this.hasWrites = false;
    this.changesKeys = false;
    this.hasReads = false;
    this.needsMemory = false;
    this.changesConnection = false;
    this.searches = false;
    this.auditedCommand = null;
    this.isBrief = true;
    this.#used = TRANSACTION_HEADER_BYTES;
    this.#count = 0;
    if (this.#bytes.length > BYTES_KEPT_MAX) this.#bytes = EMPTY;
  }

  #reserve(length: number): void {
    const needed = this.#used + length;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2, BYTES_MIN));
    this.#bytes.copy(grown, 0, 0, this.#used);
    this.#bytes = grown;
  }
}

/** The error for a transaction that exceeds its size limit. */
export const TOO_LARGE = (bytesMax: number): string =>
  `ERR a transaction can have ${bytesMax} bytes, watched keys included`;

const EMPTY: Buffer = Buffer.alloc(0);
const BYTES_MIN = 512;
/** Memory kept for the next transaction, so that a steady client does not allocate. */
const BYTES_KEPT_MAX = 4 * 1024;
