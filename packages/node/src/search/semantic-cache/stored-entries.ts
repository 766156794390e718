/** Reads cache entries from the keyspace. Returned bytes are valid until the keyspace changes. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { byteString, writeByteString } from "../../engine/resp/byte-strings.ts";
import { CACHE_KEY_PREFIX } from "./cache-namespace.ts";
import type { ColdKeys } from "../../engine/commands/views/cold-keys.ts";
import type { SlotOwnership } from "../../engine/shards/shard-state.ts";

export interface StoredState {
  /** The keyspace of the current state. */
  readonly keyspace: KeyspaceApi;
  logicalNowMs(): number;
}

/** A lookup at this time also finds expired keys that have not been removed. */
const NEVER_MS = 0;
/** Scratch space for key names; longer names are allocated. */
const NAME = Buffer.alloc(1024);
/** These events leave the value as it is. */
const KEEPING: ReadonlySet<string> = new Set(["new", "expire", "persist"]);
const PREFIX = Buffer.from(CACHE_KEY_PREFIX);
/** Keys scanned between checks of the clock. */
const KEYS_AT_ONCE = 64;
/** If 1% of the keys are entries, a sample of this size misses them with a probability below 1%. */
const SAMPLED_KEYS = 500;

export class StoredCacheEntries {
  readonly cold: ColdKeys | undefined;
  readonly #state: StoredState;
  readonly #shards: { readonly slots: SlotOwnership } | undefined;

  constructor(state: StoredState, shards?: { readonly slots: SlotOwnership }, cold?: ColdKeys) {
    this.cold = cold;
    this.#state = state;
    this.#shards = shards;
  }

  /** Returns null if the key is missing, has expired, or is in a slot of another shard. */
  living(key: string): Buffer | null {
    return this.#value(this.#findLiving(key));
  }

  /** Like `living`, without reading the value. */
  isLiving(key: string): boolean {
    return this.#findLiving(key) !== 0;
  }

  #findLiving(key: string): EntryRef {
    const slots = this.#shards?.slots;
    if (slots?.hasHiddenKeys && slots.hides(Buffer.from(key, "latin1"), 0, key.length)) return 0;
    return this.#find(key, this.#state.logicalNowMs());
  }

  /**
   * Like `living`, but includes expired keys and those in slots of other shards. The index keeps these until their
   * deletion is reported.
   */
  present(key: string): Buffer | null {
    return this.#value(this.#find(key, NEVER_MS));
  }

  /** Visits some keys with the entry prefix and returns the next cursor, or 0 at the end. */
  walk(cursor: bigint, visit: (key: string) => void): bigint {
    const { keyspace } = this.#state;
    return keyspace.scan(cursor, KEYS_AT_ONCE, NEVER_MS, (ref) => {
      const key = entryKeyOf(keyspace, ref);
      if (key !== null) visit(key);
    });
  }

  /** Whether a random sample of keys contains an entry. */
  areMany(random: () => number): boolean {
    const { keyspace } = this.#state;
    for (let count = 0; count < SAMPLED_KEYS; count++) {
      const ref = keyspace.randomKey(random, NEVER_MS);
      if (ref === 0) return false;
      if (entryKeyOf(keyspace, ref) !== null) return true;
    }
    return false;
  }

  #find(key: string, nowMs: number): EntryRef {
    const { keyspace } = this.#state;
    const name = key.length > NAME.length ? Buffer.from(key, "latin1") : NAME;
    if (name === NAME) writeByteString(key, NAME, 0);
    const ref = keyspace.find(name, 0, key.length, nowMs);
    return ref !== 0 && keyspace.type(ref) === ValueType.String ? ref : 0;
  }

  #value(ref: EntryRef): Buffer | null {
    if (ref === 0) return null;
    const { keyspace } = this.#state;
    const bytes = keyspace.valueBuffer(ref);
    const at = bytes.byteOffset + keyspace.valueStart(ref);
    return Buffer.from(bytes.buffer as ArrayBuffer, at, keyspace.valueLength(ref));
  }
}

/** The key of a cache entry whose value an event may have changed, or null. */
export function changedCacheEntryKey(
  buffer: Uint8Array,
  start: number,
  end: number,
  event: string,
  database: number,
): string | null {
  if (database !== 0 || !mayBeCacheEntryKey(buffer, start, end) || KEEPING.has(event)) return null;
  return byteString(buffer, start, end);
}

/** Whether `buffer[start, end)` has the prefix of entry keys. */
function mayBeCacheEntryKey(buffer: Uint8Array, start: number, end: number): boolean {
  if (end - start <= PREFIX.length) return false;
  for (let place = 0; place < PREFIX.length; place++) {
    if (buffer[start + place] !== PREFIX[place]) return false;
  }
  return true;
}

/** Returns null unless the key has the prefix of entry keys. */
function entryKeyOf(keyspace: KeyspaceApi, ref: EntryRef): string | null {
  const buffer = keyspace.keyBuffer(ref);
  const start = keyspace.keyStart(ref);
  const end = start + keyspace.keyLength(ref);
  return mayBeCacheEntryKey(buffer, start, end) ? byteString(buffer, start, end) : null;
}
