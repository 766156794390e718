/** Entries taken out of the bytes of a snapshot: all of them, or none. */
import { DATABASES } from "./entries/entry-layout.ts";
import { KeyspaceError } from "./entries/errors.ts";
import type { LiveEntries } from "./entries/live-entries.ts";
import { PAGE_TYPE_BYTE } from "./pages/pages.ts";
import { SnapshotReader, type SnapshotRecord } from "./snapshot-reader.ts";
import { isKnownType, isWellPacked } from "./values/stored-types.ts";
import { CHANGED_STRING_TYPE_BYTE, STRING_TYPE_BYTE } from "./values/strings.ts";

/** Gets the string of a key instead of the keyspace. What it is given is valid during the call. */
export type TakeString = (record: Readonly<SnapshotRecord>) => void;

export interface RestoreTargets {
  readonly takeString: TakeString | null;
  readonly keys: LiveEntries;
  readonly pages: LiveEntries;
  /** Throws a KeyspaceError unless all fits together. */
  readonly check: () => void;
  readonly clear: () => void;
}

/** A restore in progress: passes bytes on until one is refused, and then leaves nothing behind. */
export class RestoreSession {
  readonly #targets: RestoreTargets;
  readonly #reader: SnapshotReader;
  #open = true;

  /** The targets are empty. */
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

  /** Takes the next bytes. Throws RESTORE_MALFORMED, and RESTORE_CLOSED after a failure or the end. */
  write(bytes: Uint8Array): void {
    this.#guarded(() => this.#reader.write(bytes));
  }

  /** Throws RESTORE_MALFORMED when bytes are missing, TREE_BROKEN when the pages of large collections do not fit together. */
  end(): void {
    this.#guarded(() => {
      this.#reader.end();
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
      // Half a state must never be served.
      this.#targets.clear();
      throw error;
    }
  }
}

/** False when the key is there already. */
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

function isString(typeByte: number): boolean {
  return typeByte === STRING_TYPE_BYTE || typeByte === CHANGED_STRING_TYPE_BYTE;
}
