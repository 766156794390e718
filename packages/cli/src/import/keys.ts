/** The keys of an import: their limits, their IDs and their listing. Key names are latin1 strings, which keep every byte. */

/** The maximum size of a value, in the keyspace and for `proto-max-bulk-len`. */
export const VALUE_BYTES_MAX: number = 512 * 1024 * 1024;

/** The number of databases in a cluster. */
export const DATABASES = 16;

/** The number of keys that are listed, copied or compared in one step. */
export const KEYS_AT_ONCE = 2000;

/** How much of a file or stream is read at a time. */
export const PIECE_BYTES: number = 256 * 1024;

/** The limit on values that are held in memory at a time, except for a single larger value. */
export const VALUES_BYTES_MAX: number = 4 * 1024 * 1024;

/** The RDB version and checksum at the end of a DUMP payload. */
export const FOOTER_BYTES = 10;

export interface DatabaseKey {
  readonly database: number;
  readonly name: string;
}

/** A string that identifies the key in a set or a map. */
export function keyId({ database, name }: DatabaseKey): string {
  return `${database} ${name}`;
}

/** The keys of the first `countMax` IDs of a set or a map. */
export function firstKeys(
  ids: { keys(): Iterable<string> },
  countMax: number,
): readonly DatabaseKey[] {
  return Iterator.from(ids.keys()).take(countMax).map(keyOfId).toArray();
}

/** Like `firstKeys`, and removes them. */
export function takeKeys(ids: Map<string, unknown>, countMax: number): readonly DatabaseKey[] {
  const keys = firstKeys(ids, countMax);
  for (const key of keys) ids.delete(keyId(key));
  return keys;
}

export function keyOfId(id: string): DatabaseKey {
  const space = id.indexOf(" ");
  return { database: Number(id.slice(0, space)), name: id.slice(space + 1) };
}

/** Splits the items into groups of at most `VALUES_BYTES_MAX`. A larger item is a group of its own. */
export function* groupBySize<T>(
  items: Iterable<T>,
  bytesOf: (item: T) => number,
): Generator<readonly T[]> {
  let group: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const own = bytesOf(item);
    if (group.length > 0 && bytes + own > VALUES_BYTES_MAX) {
      yield group;
      [group, bytes] = [[], 0];
    }
    group.push(item);
    bytes += own;
  }
  if (group.length > 0) yield group;
}

export function toBytes(text: string): Buffer {
  return Buffer.from(text, "latin1");
}
