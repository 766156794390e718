/** The keys of an import: their limits, their IDs and their listing. Key names are latin1 strings, which keep every byte. */
import type { Requester } from "../connection/node-session.ts";

/** The maximum size of a value, in the keyspace and for `proto-max-bulk-len`. */
export const VALUE_BYTES_MAX: number = 512 * 1024 * 1024;

/** The number of databases in a cluster. */
export const DATABASES = 16;

/** The number of keys that are listed, copied or compared in one step. */
export const KEYS_AT_ONCE = 2000;

/** The RDB version and checksum at the end of a DUMP payload. */
export const FOOTER_BYTES = 10;

export interface DatabaseKey {
  readonly database: number;
  readonly name: string;
}

/** A key may appear in more than one batch. @throws CliError */
export async function* scanKeys(
  server: Requester,
  command: readonly string[] = ["SCAN"],
): AsyncGenerator<readonly string[]> {
  for (let cursor = "0"; ;) {
    const { repeats } = server;
    const reply = await server.askOne(...command, cursor, "COUNT", String(KEYS_AT_ONCE));
    if (server.repeats !== repeats && cursor !== "0") {
      // The new connection may lead to another process, in which the cursor means something else.
      cursor = "0";
      continue;
    }
    const [next, keys] = reply as readonly [string, readonly string[]];
    yield [...new Set(keys)];
    if (next === "0") return;
    cursor = next;
  }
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

export function toBytes(text: string): Buffer {
  return Buffer.from(text, "latin1");
}
