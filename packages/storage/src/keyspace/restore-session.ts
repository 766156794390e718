/** Loads the entries of a snapshot atomically: a failed restore leaves the keyspace empty. */
import { COLD_KEY_BYTES_MAX } from "./cold/cold-entries.ts";
import type { ColdSegments } from "./cold/cold-segments.ts";
import { readStub, STUB_BYTES } from "./entries/cold-stub.ts";
import { DATABASES } from "./entries/entry-layout.ts";
import { KeyspaceError } from "./entries/errors.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import { PAGE_TYPE_BYTE } from "./pages/pages.ts";
import { SnapshotReader, type SnapshotRecord } from "./snapshot-reader.ts";
import { isKnownType, isWellPacked, mayBeCold } from "./values/stored-types.ts";
import { CHANGED_STRING_TYPE_BYTE, STRING_TYPE_BYTE } from "./values/strings.ts";

/** Receives a resident string's record that would otherwise be stored in the keyspace. The record is valid only during the call. */
export type TakeString = (record: Readonly<SnapshotRecord>) => void;

export interface RestoreTargets {
  readonly takeString: TakeString | null;
  readonly keys: LiveEntries;
  readonly pages: LiveEntries;
  readonly segments: ColdSegments;
  /** Throws a KeyspaceError if the restored state is inconsistent. */
  readonly check: () => void;
  readonly clear: () => void;
}

export class RestoreSession {
  readonly #targets: RestoreTargets;
  readonly #reader: SnapshotReader;
  #open = true;

  /** The target stores must be empty. */
  constructor(targets: RestoreTargets) {
    this.#targets = targets;
    const { keys, pages } = targets;
    this.#reader = new SnapshotReader({
      onStart: (entryCount, isPages) => (isPages ? pages : keys).store.index.expect(entryCount),
      onEnd: () => {
        keys.store.index.expect(0);
        pages.store.index.expect(0);
      },
      onRecord: (record) => {
        const { typeByte, buffer, keyEnd, valueEnd } = record;
        if (record.isCold) return addCold(keys, targets.segments, record);
        if (!record.isPage && !isWellPacked(typeByte, buffer, keyEnd, valueEnd)) {
          throw new KeyspaceError("RESTORE_MALFORMED", "a small collection cannot be read");
        }
        if (targets.takeString === null || record.isPage || !isString(typeByte)) {
          return add(record.isPage ? pages : keys, record);
        }
        if (record.database < DATABASES) targets.takeString(record);
        return true;
      },
      isKnownType: (typeByte, isPage) =>
        isPage ? typeByte === PAGE_TYPE_BYTE : isKnownType(typeByte),
    });
  }

  /** Throws RESTORE_MALFORMED for invalid bytes, and RESTORE_CLOSED after a failure or after `end`. */
  write(bytes: Uint8Array): void {
    this.#guarded(() => this.#reader.write(bytes));
  }

  /**
   * Throws RESTORE_MALFORMED if the snapshot is truncated, and TREE_BROKEN if the pages (B+ tree nodes) of a collection
   * are inconsistent.
   */
  end(): void {
    this.#guarded(() => {
      this.#reader.end();
      if (!this.#targets.segments.isPlausible) {
        throw new KeyspaceError("RESTORE_MALFORMED", "the cold values do not match the segments");
      }
      this.#targets.check();
    });
    this.#open = false;
  }

  #guarded(work: () => void): void {
    if (!this.#open) {
      throw new KeyspaceError("RESTORE_CLOSED", "this restore has ended or failed");
    }
    try {
      work();
    } catch (error) {
      this.#open = false;
      // A partial state must never be served.
      this.#targets.clear();
      throw error;
    }
  }
}

/** Returns false for a duplicate key. */
function add(live: LiveEntries, record: SnapshotRecord): boolean {
  return record.database === 0 ? put(live, record) : putInDatabase(live, record);
}

/** Separate from `add`, where the closure would cost an allocation for every record. */
function putInDatabase(live: LiveEntries, record: SnapshotRecord): boolean {
  return live.inDatabase(record.database, () => put(live, record));
}

function put(live: LiveEntries, record: SnapshotRecord): boolean {
  const { typeByte, expireAtMs, buffer, keyStart, keyEnd, valueEnd } = record;
  const { hasher, store } = live;
  const hash = hasher.hash(buffer, keyStart, keyEnd);
  if (store.index.find(hash, buffer, keyStart, keyEnd) !== 0) {
    return false;
  }
  const made = live.make(typeByte, buffer, keyStart, keyEnd, valueEnd - keyEnd, expireAtMs, 0);
  store.entries.writeValue(made, buffer, keyEnd, valueEnd);
  store.index.insert(hash, made);
  return true;
}

/** Returns false for a duplicate key. */
function addCold(live: LiveEntries, segments: ColdSegments, record: SnapshotRecord): boolean {
  const { typeByte, buffer, keyStart, keyEnd, valueEnd } = record;
  const isShaped = valueEnd - keyEnd === STUB_BYTES && keyEnd - keyStart <= COLD_KEY_BYTES_MAX;
  const stub = isShaped && mayBeCold(typeByte) ? readStub(buffer, keyEnd) : null;
  if (stub === null || !segments.covers(stub)) {
    throw new KeyspaceError("RESTORE_MALFORMED", "a cold value lies in no segment");
  }
  const { entries, index, volatile } = live.store;
  const hash = live.hasher.hash(buffer, keyStart, keyEnd);
  const { database, expireAtMs } = record;
  if (live.inDatabase(database, () => index.find(hash, buffer, keyStart, keyEnd)) !== 0)
    return false;
  const fields = { database, typeByte, epoch: live.epochs.current, accessClock: 0, expireAtMs };
  const made = entries.createWide(fields, buffer, keyStart, keyEnd, stub);
  if (expireAtMs !== 0) volatile.add(made, expireAtMs);
  index.insert(hash, made);
  return true;
}

function isString(typeByte: number): boolean {
  return typeByte === STRING_TYPE_BYTE || typeByte === CHANGED_STRING_TYPE_BYTE;
}
