/** The imports that are running, and the expired keys that they keep. See "Imports" in DESIGN.md. */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import { byteString } from "../resp/byte-strings.ts";

/** An import that has sent nothing for this long is over. The importer retries for ten minutes during an outage. */
export const IMPORT_IDLE_MS_MAX: number = 15 * 60_000;
export const IMPORTS_MAX = 64;
/** The number of requests that one import can have in flight. */
export const IMPORT_LANES = 8;
export const IMPORTED_NAMES_MAX = 4096;
export const IMPORTED_NAME_BYTES_MAX = 64;

/** The snapshot form. Each name is the database as one character, followed by at most `keyBytes` of a key. */
interface ImportedNamesRecord {
  readonly keyBytes: number;
  readonly names: readonly string[];
}

/**
 * Remembers which keys an import has written, in bounded memory. It holds their names until there are too many, and then only
 * their beginnings. So it may also report a key that merely begins like an imported one.
 */
class ImportedNames {
  #keyBytes: number;
  #names: Set<string>;

  /** @throws RangeError if the record is malformed */
  constructor(
    { keyBytes, names }: ImportedNamesRecord = { keyBytes: IMPORTED_NAME_BYTES_MAX, names: [] },
  ) {
    const isValid = Number.isInteger(keyBytes) && names.every((name) => typeof name === "string");
    if (!isValid) throw new RangeError("the names of an import are malformed");
    this.#keyBytes = keyBytes;
    this.#names = new Set(names);
  }

  has(database: number, buffer: Uint8Array, start: number, end: number): boolean {
    return this.#names.has(
      importedName(database, buffer, start, Math.min(end, start + this.#keyBytes)),
    );
  }

  /** `name` comes from `importedName`. */
  add(name: string): void {
    this.#names.add(name.slice(0, 1 + this.#keyBytes));
    if (this.#names.size <= IMPORTED_NAMES_MAX) return;
    while (this.#names.size > IMPORTED_NAMES_MAX / 2) {
      const length = this.#keyBytes--;
      this.#names = new Set(this.#names.values().map((each) => each.slice(0, length)));
    }
  }

  record(): ImportedNamesRecord {
    return { keyBytes: this.#keyBytes, names: [...this.#names] };
  }
}

export function importedName(
  database: number,
  buffer: Uint8Array,
  start: number,
  end: number,
): string {
  const key = byteString(buffer, start, Math.min(end, start + IMPORTED_NAME_BYTES_MAX));
  return String.fromCharCode(database) + key;
}

export function mayExpire(keyspace: KeyspaceApi, ref: EntryRef): boolean {
  return keyspace.expireAtMs(ref) !== 0 || keyspace.deadlines.areIn(ref);
}

export interface ImportRecord {
  readonly id: string;
  untilMs: number;
  evictedKeys: number;
  /** The latest sequence number of each lane. It is negative if that request was refused. */
  readonly sequences: number[];
  /** Absent if the import began below feature level 13, and keeps all expired keys. */
  readonly names?: ImportedNamesRecord;
}

export interface RunningImport extends Omit<ImportRecord, "names"> {
  readonly names: ImportedNames | undefined;
}

export class ImportTable {
  #imports: RunningImport[] = [];

  isRunning(nowMs: number): boolean {
    return this.#imports.some(({ untilMs }) => untilMs >= nowMs);
  }

  /** Whether a running import may have written this key, which then must not be removed although it has expired. */
  keeps(nowMs: number, database: number, buffer: Uint8Array, start: number, end: number): boolean {
    return this.#imports.some(
      ({ untilMs, names }) =>
        untilMs >= nowMs && names?.has(database, buffer, start, end) !== false,
    );
  }

  /** A key has arrived from another shard, whose imports may have written it. */
  adopt(keyspace: KeyspaceApi, buffer: Uint8Array, start: number, end: number): void {
    const ref = this.#imports.length === 0 ? 0 : keyspace.find(buffer, start, end, 0);
    if (ref === 0 || !mayExpire(keyspace, ref)) return;
    const name = importedName(0, buffer, start, end);
    keyspace.journal.afterCommit(() => {
      for (const { names } of this.#imports) names?.add(name);
    });
  }

  /** Returns the import and extends its life, or returns undefined if it is not running. */
  renew(id: string, nowMs: number): RunningImport | undefined {
    this.#imports = this.#imports.filter(({ untilMs }) => untilMs >= nowMs);
    const running = this.#imports.find((each) => each.id === id);
    if (running !== undefined) running.untilMs = nowMs + IMPORT_IDLE_MS_MAX;
    return running;
  }

  /** Returns false if too many imports are running. Unless `isConfined`, the import keeps all expired keys. */
  begin(id: string, nowMs: number, isConfined = true): boolean {
    if (this.renew(id, nowMs) !== undefined) return true;
    if (this.#imports.length === IMPORTS_MAX) return false;
    const sequences = Array.from({ length: IMPORT_LANES }, () => 0);
    const names = isConfined ? new ImportedNames() : undefined;
    this.#imports.push({
      id,
      untilMs: nowMs + IMPORT_IDLE_MS_MAX,
      evictedKeys: 0,
      sequences,
      names,
    });
    return true;
  }

  end(ended: RunningImport): void {
    this.#imports = this.#imports.filter((each) => each !== ended);
  }

  /** A key was evicted. If its quota did that, it concerns only the imports that have written it. */
  countEvicted(
    byQuota: boolean,
    database: number,
    buffer: Uint8Array,
    start: number,
    end: number,
  ): void {
    for (const running of this.#imports) {
      if (!byQuota || running.names?.has(database, buffer, start, end) !== false)
        running.evictedKeys++;
    }
  }

  /** Null if there is no import. */
  record(): readonly ImportRecord[] | null {
    if (this.#imports.length === 0) return null;
    return this.#imports.map(({ names, sequences, ...rest }) => ({
      ...rest,
      sequences: [...sequences],
      ...(names === undefined ? {} : { names: names.record() }),
    }));
  }

  /** @throws RangeError for a malformed record */
  restore(record: readonly ImportRecord[] | null): void {
    this.#imports = (record ?? []).map(({ id, untilMs, evictedKeys, sequences, names }) => {
      const areNumbers = [untilMs, evictedKeys, ...sequences].every(Number.isFinite);
      if (typeof id !== "string" || sequences.length !== IMPORT_LANES || !areNumbers)
        throw new RangeError("an import is malformed");
      const restored = names === undefined ? undefined : new ImportedNames(names);
      return { id, untilMs, evictedKeys, sequences: [...sequences], names: restored };
    });
  }
}
