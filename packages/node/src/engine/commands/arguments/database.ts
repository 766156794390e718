/**
 * Helpers for numbered databases, which share one keyspace. A request sees only the keys of `KeyspaceApi.database`,
 * which is 0 until the client sends SELECT.
 */
import { DATABASES, type KeyspaceApi } from "@ferrite/storage";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import { DATABASE_OUT_OF_RANGE, NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInt64 } from "./integer.ts";
import { hasDatabases } from "../../replay/level-rules.ts";

const INT32_MAX = 2_147_483_647n;
const INT32_MIN = -2_147_483_648n;

/** Returns the database number, or the error that Redis gives for a malformed one. */
export function readDatabase(argv: Argv, index: number): number | string {
  const number = parseInt64(argv.buffer, argv.starts[index], argv.ends[index]);
  if (number === null) return NOT_AN_INTEGER;
  if (number < INT32_MIN || number > INT32_MAX) {
    return `ERR value is out of range, value must between ${INT32_MIN} and ${INT32_MAX}`;
  }
  return Number(number);
}

/** Like `readDatabase`, but also checks the range. COPY passes its level, because the first release had it. */
export function usableDatabase(
  argv: Argv,
  index: number,
  featureLevel: number = FEATURE_LEVEL_MAX,
): number | string {
  const database = readDatabase(argv, index);
  if (typeof database === "string") return database;
  const count = hasDatabases(featureLevel) ? DATABASES : 1;
  return database >= 0 && database < count ? database : DATABASE_OUT_OF_RANGE;
}

/** For ACL checks: the bit of the database that argument `index` names, or 0 if the command will refuse that argument. */
export function databaseBit(argv: Argv, index: number): number {
  const database = usableDatabase(argv, index);
  return typeof database === "string" ? 0 : 1 << database;
}

/** Calls `run` with `database` selected, then restores the selection of the caller, such as a transaction. */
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

/**
 * Returns the database that a SELECT in a transaction selects for later commands, or null if the request is no valid
 * SELECT.
 */
export function selectedDatabase(argv: Argv): number | null {
  if (argv.count !== 2 || !argv.isWord(0, "SELECT")) return null;
  const database = usableDatabase(argv, 1);
  return typeof database === "string" ? null : database;
}

/** Keys outside database 0 get the prefix `FIRST_MARK + database`, a character that no byte string contains. */
const FIRST_MARK = 0x100;

/** Returns a name for the byte string `key` that is unique across databases. */
export function nameIn(database: number, key: string): string {
  return database === 0 ? key : String.fromCharCode(FIRST_MARK + database) + key;
}

/** Returns the database of a name made by `nameIn`. */
export function databaseOfName(name: string): number {
  const mark = name.length === 0 ? 0 : name.charCodeAt(0);
  return mark < FIRST_MARK ? 0 : mark - FIRST_MARK;
}
