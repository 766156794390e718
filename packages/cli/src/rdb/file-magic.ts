/** The first bytes of an RDB file; of another kind of file it is said what it is. */
import { RdbError } from "./errors.ts";

/** 7 is what Redis 3.2 wrote, 9: 5.0 and 6, 10: 7.0, 11: 7.2, 12: 7.4 and 8.0, 14: 8.8. */
export const RDB_VERSION_MIN = 7;
export const RDB_VERSION_MAX = 14;
export const MAGIC_BYTES = 9;
/** Valkey 9 counts for itself. */
const VALKEY_VERSION = 80;

export interface FileKind {
  readonly version: number;
  /** Some types have another meaning than with Redis. */
  readonly isValkey: boolean;
}

/** Of files that are taken for RDB files. */
const OTHERS: readonly (readonly [RegExp, string])[] = [
  [/^\*\d+\r\n\$/, "this is an append-only file; `redis-cli bgsave` writes an RDB file"],
  [/^FERRITEB/, "it is a Ferrite backup: `ferrite export dump.rdb --backup FILE` converts it"],
  [/^file /, "this is the manifest of an append-only file; `redis-cli bgsave` writes an RDB file"],
  // oxlint-disable-next-line no-control-regex -- that is how such files begin
  [/^\x1f\x8b/, "it is compressed by gzip: `gunzip -c FILE | ferrite import -` reads it"],
  [/^\x28\xb5\x2f\xfd/, "it is compressed by zstd: `zstd -dc FILE | ferrite import -` reads it"],
];

/** @throws RdbError for another kind of file, or a version that is not known */
export function checkMagic(bytes: Buffer): FileKind {
  const text = bytes.toString("latin1");
  const [, name, digits] = /^(REDIS|VALKEY)(\d{3,4})$/.exec(text) ?? [];
  if (name === undefined) {
    const other = OTHERS.find(([pattern]) => pattern.test(text))?.[1];
    throw new RdbError(0, `this is not an RDB file${other === undefined ? "" : `: ${other}`}`);
  }
  const version = Number(digits);
  const isValkey = name === "VALKEY";
  const [min, max] = isValkey
    ? [VALKEY_VERSION, VALKEY_VERSION]
    : [RDB_VERSION_MIN, RDB_VERSION_MAX];
  if (version >= min && version <= max) return { version, isValkey };
  const range =
    min === max ? `version ${min} is supported` : `versions ${min} to ${max} are supported`;
  throw new RdbError(name.length, `the file has RDB version ${version}; ${range}`);
}
