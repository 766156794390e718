/** A reference keyspace made of Maps. Property tests apply the same operations to it and to the real one, and compare. */
import { DATABASES } from "../../src/keyspace/entries/entry-layout.ts";
import type { Keyspace } from "../../src/keyspace/keyspace.ts";

export interface ModelEntry {
  value: Buffer;
  /** The expiry time, or 0 if the key does not expire. */
  expireAtMs: number;
}

export class KeyspaceModel {
  database = 0;
  readonly databases: Map<string, ModelEntry>[] = Array.from(
    { length: DATABASES },
    () => new Map(),
  );

  /** The current database by latin1 key, including expired keys that are not removed yet. */
  get entries(): Map<string, ModelEntry> {
    return this.databases[this.database];
  }

  living(key: string, nowMs: number): ModelEntry | undefined {
    const entry = this.entries.get(key);
    return entry === undefined || isExpired(entry, nowMs) ? undefined : entry;
  }

  set(key: string, value: Buffer, expireAtMs: number, nowMs: number): void {
    const kept = this.living(key, nowMs)?.expireAtMs ?? 0;
    this.entries.set(key, { value, expireAtMs: expireAtMs === -1 ? kept : expireAtMs });
  }

  remove(key: string, nowMs: number): boolean {
    const lived = this.living(key, nowMs) !== undefined;
    this.entries.delete(key);
    return lived;
  }

  exchange(first: number, second: number): void {
    const before = [...this.databases];
    this.databases[first] = before[second];
    this.databases[second] = before[first];
  }

  /** A deep copy. */
  clone(): KeyspaceModel {
    const model = new KeyspaceModel();
    model.database = this.database;
    for (const [database, entries] of this.databases.entries()) {
      for (const [key, { value, expireAtMs }] of entries) {
        model.databases[database].set(key, { value: Buffer.from(value), expireAtMs });
      }
    }
    return model;
  }

  get volatileSize(): number {
    return [...this.entries.values()].filter((entry) => entry.expireAtMs !== 0).length;
  }
}

export function isExpired(entry: ModelEntry, nowMs: number): boolean {
  return entry.expireAtMs !== 0 && nowMs > entry.expireAtMs;
}

/** The contents of the keyspace's current database, including expired keys. */
export function contentsOf(keyspace: Keyspace): Map<string, ModelEntry> {
  const contents = new Map<string, ModelEntry>();
  keyspace.forEach(0, (ref) => {
    const key = keyOf(keyspace, ref);
    if (contents.has(key)) {
      throw new Error("a key was visited twice");
    }
    contents.set(key, { value: valueOf(keyspace, ref), expireAtMs: keyspace.expireAtMs(ref) });
  });
  return contents;
}

export function keyOf(keyspace: Keyspace, ref: number): string {
  const start = keyspace.keyStart(ref);
  return keyspace.keyBuffer(ref).toString("latin1", start, start + keyspace.keyLength(ref));
}

export function valueOf(keyspace: Keyspace, ref: number): Buffer {
  const start = keyspace.valueStart(ref);
  return Buffer.from(keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref)));
}

/** Throws if the keyspace and the model differ in any database. */
export function expectSame(keyspace: Keyspace, model: KeyspaceModel): void {
  const before = [keyspace.database, model.database] as const;
  for (let database = 0; database < DATABASES; database += 1) {
    keyspace.database = database;
    model.database = database;
    expectSameDatabase(keyspace, model);
  }
  [keyspace.database, model.database] = before;
  const size = model.databases.reduce((sum, entries) => sum + entries.size, 0);
  if (keyspace.size !== size) {
    throw new Error(`keyspace and model differ: sizes ${keyspace.size} and ${size}`);
  }
}

function expectSameDatabase(keyspace: Keyspace, model: KeyspaceModel): void {
  const contents = contentsOf(keyspace);
  const problems: string[] = [];
  const size = keyspace.sizeOf(keyspace.database);
  if (contents.size !== model.entries.size || size !== model.entries.size) {
    problems.push(`sizes ${contents.size}, ${size} and ${model.entries.size}`);
  }
  const volatileSize = keyspace.volatileSizeOf(keyspace.database);
  if (volatileSize !== model.volatileSize) {
    problems.push(`volatile sizes ${volatileSize} and ${model.volatileSize}`);
  }
  for (const [key, entry] of model.entries) {
    const there = contents.get(key);
    if (there === undefined) {
      problems.push(`a key of ${key.length} bytes is missing`);
    } else if (!there.value.equals(entry.value)) {
      problems.push(`values of ${there.value.length} and ${entry.value.length} bytes differ`);
    } else if (there.expireAtMs !== entry.expireAtMs) {
      problems.push(`expiries ${there.expireAtMs} and ${entry.expireAtMs}`);
    }
  }
  if (problems.length > 0) {
    throw new Error(`keyspace and model differ: ${problems.join("; ")}`);
  }
}

export function range(bytes: Buffer): { buffer: Buffer; start: number; end: number } {
  return { buffer: bytes, start: 0, end: bytes.length };
}

export function textRange(text: string): { buffer: Buffer; start: number; end: number } {
  return range(Buffer.from(text, "latin1"));
}

export function findText(keyspace: Keyspace, key: string, nowMs: number): number {
  const bytes = Buffer.from(key, "latin1");
  return keyspace.find(bytes, 0, bytes.length, nowMs);
}

export function setText(
  keyspace: Keyspace,
  key: string,
  value: string,
  times: { readonly expireAtMs?: number; readonly nowMs?: number } = {},
): number {
  const { expireAtMs = 0, nowMs = 0 } = times;
  return keyspace.setString(textRange(key), textRange(value), { expireAtMs, nowMs });
}

export function removeText(keyspace: Keyspace, key: string, nowMs = 0): boolean {
  const bytes = Buffer.from(key, "latin1");
  return keyspace.remove(bytes, 0, bytes.length, nowMs);
}
