/** A node's data, users and settings as clients see them, in a form that can be recorded and compared. */
import type { Redis } from "ioredis";
import type { AskedQuestion } from "./answers-life.ts";
import { SCRIPT_HASHES } from "./applications-life.ts";
import { AGREED_SETTINGS } from "./collections-life.ts";
import { CHANGED_SETTINGS } from "./kinds.ts";
import {
  plain,
  readValue,
  withShortDoubles,
  type StoredField,
  type StoredValue,
} from "./stored-value.ts";

export interface StoredKey {
  readonly type: string;
  readonly value: StoredValue;
  /** Unix time in ms, or -1 without an expiry. */
  readonly expiresAtMs: number;
  /** OBJECT ENCODING, where it does not follow from the value of a string. */
  readonly encoding?: string;
}

export interface StoredContents {
  /** Keys by name, as Latin-1. Outside database 0, the name has a prefix such as `database 1: `. */
  readonly keys: Readonly<Record<string, StoredKey>>;
  /** Lines of ACL LIST. */
  readonly users: readonly string[];
  readonly settings: Readonly<Record<string, string>>;
  /** Stored functions and scripts. The earliest versions had none. */
  readonly code?: StoredCode;
}

export interface StoredCode {
  /** The reply to FUNCTION LIST WITHCODE. */
  readonly libraries: StoredValue;
  /** The reply to SCRIPT EXISTS for SCRIPT_HASHES. */
  readonly scripts: StoredValue;
}

export interface RecordedContents extends StoredContents {
  /** The recorded semantic cache queries and responses. */
  readonly answers?: readonly AskedQuestion[];
}

const NO_CODE: StoredCode = { libraries: [], scripts: SCRIPT_HASHES.map(() => 0) };

/** These settings are replicated, so backups contain them too. */
export const SETTINGS_OF_CLUSTER: readonly string[] = [
  "acl-new-commands",
  ...Object.keys(AGREED_SETTINGS),
];
const SETTINGS: readonly string[] = [...Object.keys(CHANGED_SETTINGS), ...SETTINGS_OF_CLUSTER];
/** Redis reports any longer string as "raw", however it was written. */
const EMBEDDED_BYTES_MAX = 44;

/** `settings` selects the settings to read, because older versions had fewer. */
export async function readContents(
  client: Redis,
  settings: readonly string[] = SETTINGS,
): Promise<StoredContents> {
  const keys: [string, StoredKey][] = [];
  const facts = await client.info("keyspace");
  // Read database 0 last, so that it stays selected.
  for (const database of [...databasesIn(facts).filter((number) => number !== 0), 0]) {
    await client.select(database);
    const prefix = database === 0 ? "" : `database ${database}: `;
    for (const [name, key] of await readKeys(client)) keys.push([`${prefix}${name}`, key]);
  }
  return {
    keys: Object.fromEntries(keys),
    users: (await client.call("ACL", "LIST")) as string[],
    settings: Object.fromEntries(
      await Promise.all(
        settings.map(async (name) => (await client.config("GET", name)) as [string, string]),
      ),
    ),
    code: await readCode(client),
  };
}

/** The databases that have keys. */
function databasesIn(facts: string): readonly number[] {
  return Array.from(facts.matchAll(/^db(\d+):/gm), ([, database]) => Number(database));
}

async function readKeys(client: Redis): Promise<readonly (readonly [string, StoredKey])[]> {
  const names = (await client.callBuffer("KEYS", "*")) as Buffer[];
  const sorted = names.toSorted((a, b) => a.compare(b));
  // Read concurrently, because each read may need the leader's confirmation.
  const read = await Promise.all(sorted.map((name) => readKey(client, name)));
  return read.flatMap((key, at): [string, StoredKey][] => {
    return key === null ? [] : [[sorted[at].toString("latin1"), key]];
  });
}

async function readCode(client: Redis): Promise<StoredCode> {
  const libraries = await client.callBuffer("FUNCTION", "LIST", "WITHCODE").catch(noneWhereDenied);
  if (libraries === null) return NO_CODE;
  const scripts = await client.callBuffer("SCRIPT", "EXISTS", ...SCRIPT_HASHES);
  return { libraries: plain(libraries), scripts: plain(scripts) };
}

/** Data from before scripting may deny all newer commands (acl-new-commands). */
function noneWhereDenied(error: Error): null {
  if (error.message.startsWith("NOPERM")) return null;
  throw error;
}

/** Returns null if the key has expired meanwhile. */
async function readKey(client: Redis, name: Buffer): Promise<StoredKey | null> {
  const [type, encoding, expiresAtMs] = await Promise.all([
    client.type(name),
    client.call("OBJECT", "ENCODING", name) as Promise<string>,
    client.call("PEXPIRETIME", name) as Promise<number>,
  ]);
  const value = await readValue(client, name, type);
  if (value === null) return null;
  const isImplied =
    typeof value === "string" && (encoding !== "raw" || value.length > EMBEDDED_BYTES_MAX);
  return {
    type,
    value: withShortDoubles(type, value),
    expiresAtMs,
    ...(isImplied ? {} : { encoding }),
  };
}

/** Returns the contents without the keys, fields and users that have expired by `nowMs`. */
export function contentsAt(contents: StoredContents, nowMs: number): StoredContents {
  const isLive = (expiresAtMs: number): boolean => expiresAtMs === -1 || expiresAtMs > nowMs;
  const keyThen = ([name, key]: [string, StoredKey]): [string, StoredKey][] => {
    if (!isLive(key.expiresAtMs)) return [];
    if (key.type !== "hash")
      return [[name, { ...key, value: withShortDoubles(key.type, key.value) }]];
    const fields = (key.value as readonly StoredField[]).filter(([, , deadlineMs]) =>
      isLive(deadlineMs),
    );
    return fields.length === 0 ? [] : [[name, { ...key, value: fields }]];
  };
  const isUser = (line: string): boolean => {
    const expiry = /\bexpire-at=(\d+)/.exec(line);
    return expiry === null || Number(expiry[1]) * 1000 > nowMs;
  };
  return {
    code: NO_CODE,
    ...contents,
    keys: Object.fromEntries(Object.entries(contents.keys).flatMap(keyThen)),
    users: contents.users.filter(isUser),
  };
}
