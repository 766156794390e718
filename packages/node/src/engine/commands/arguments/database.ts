/**
 * Databases, which share one keyspace: every key is in one of them. A client is in 0 until it says SELECT, and what runs for it finds
 * the keys of its own (KeyspaceApi.database). Members of older versions know of 0 only.
 */
import { DATABASES, type KeyspaceApi } from "@ferrite/storage";
import { DATABASES_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import { DATABASE_OUT_OF_RANGE, NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInt64 } from "./integer.ts";

const INT32_MAX = 2_147_483_647n;
const INT32_MIN = -2_147_483_648n;

/** The number, or an error text when Redis would not read it as one. */
export function readDatabase(argv: Argv, index: number): number | string {
  const number = parseInt64(argv.buffer, argv.starts[index], argv.ends[index]);
  if (number === null) return NOT_AN_INTEGER;
  if (number < INT32_MIN || number > INT32_MAX) {
    return `ERR value is out of range, value must between ${INT32_MIN} and ${INT32_MAX}`;
  }
  return Number(number);
}

/** The same for one that is to be used in a cluster of this feature level: below that of databases there is 0 alone. */
export function usableDatabase(argv: Argv, index: number, featureLevel: number): number | string {
  const database = readDatabase(argv, index);
  if (typeof database === "string") return database;
  const count = featureLevel >= DATABASES_LEVEL ? DATABASES : 1;
  return database >= 0 && database < count ? database : DATABASE_OUT_OF_RANGE;
}

/** For ACL checks: the bit of the database that argument `index` names, or 0 if the command will refuse that argument. */
export function databaseBit(argv: Argv, index: number): number {
  const database = usableDatabase(argv, index, DATABASES_LEVEL);
  return typeof database === "string" ? 0 : 1 << database;
}

/** Does something with the keys of a database. What runs around it, a transaction that is applied perhaps, goes on in its own. */
export function withDatabase<Outcome>(
  keyspace: KeyspaceApi,
  database: number,
  run: () => Outcome,
): Outcome {
  const before = keyspace.database;
  keyspace.database = database;
  try {
    return run();
  } finally {
    keyspace.database = before;
  }
}

/** The database that SELECT, as what follows it in a transaction sees it, changes to; null when this is no such request. */
export function selectedDatabase(argv: Argv, featureLevel: number): number | null {
  if (argv.count !== 2 || !argv.isWord(0, "SELECT")) return null;
  const database = usableDatabase(argv, 1, featureLevel);
  return typeof database === "string" ? null : database;
}

/** Behind it stands the name of a key in another database than 0; no byte string has such a character. */
const FIRST_MARK = 0x100;

/** Names the key `key`, a byte string, among those of all databases. */
export function nameIn(database: number, key: string): string {
  return database === 0 ? key : String.fromCharCode(FIRST_MARK + database) + key;
}

/** In which database the key of that name is. */
export function databaseOfName(name: string): number {
  const mark = name.length === 0 ? 0 : name.charCodeAt(0);
  return mark < FIRST_MARK ? 0 : mark - FIRST_MARK;
}
