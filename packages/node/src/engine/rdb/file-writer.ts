/**
 * Writes function libraries and keys as an RDB file. Its header has version 9, because Redis refuses a file with a newer
 * version than its own, but reads every type that it knows from an older one. Strings are written raw; Redis detects
 * integers itself.
 */
import { Crc64 } from "./crc64.ts";
import { ValueOutput } from "./value-output.ts";

/** The server that must be able to load what is written. */
export interface RdbTarget {
  readonly server: "redis" | "valkey";
  /** Major * 100 + minor, so 704 is 7.4. With Infinity, each value has the oldest form that holds its data. */
  readonly version: number;
  /** JSON is a module, which not every build of a server has. */
  readonly lacksJson?: boolean;
  /** The reader is `ferrite import`, which takes every value as DUMP writes it. */
  readonly isFerrite?: boolean;
}

export const ANY_REDIS: RdbTarget = { server: "redis", version: Infinity };

export const FERRITE_IMPORT: RdbTarget = { server: "redis", version: 812, isFerrite: true };

/** The oldest version of each server that reads a form. A server that is absent never does. */
export type FormReaders = Readonly<Partial<Record<RdbTarget["server"], number>>>;

/** Valkey was forked from Redis 7.2, and reads all forms up to that version. */
export const OLDEST_SERVERS: Required<FormReaders> = { redis: 500, valkey: 702 };

export function canRead({ server, version }: RdbTarget, readers: FormReaders): boolean {
  const since = readers[server];
  return since !== undefined && since <= version;
}

/** Redis lacks Valkey's global `server`, and refuses a whole file if one of its libraries fails to load. */
export function libraryReaders(code: string): FormReaders {
  const needsValkey =
    /\bserver\.register_function\b/u.test(code) && !/\blocal server\b/u.test(code);
  return needsValkey ? { valkey: OLDEST_SERVERS.valkey } : { ...OLDEST_SERVERS, redis: 700 };
}

/** Valkey 9 reads its own forms only from a file with its own header. */
export const VALKEY_9: FormReaders = { valkey: 900 };

/** Expiring set members and blessed keys. */
export const REDIS_8_12: FormReaders = { redis: 812 };

/** The opcodes of an RDB file (`RDB_OPCODE_...` in Redis). */
export const Part = {
  /** The next key is protected from eviction. */
  Blessed: 241,
  SlotSizes: 244,
  Function: 245,
  EarlyFunction: 246,
  ModuleFacts: 247,
  IdleSeconds: 248,
  Frequency: 249,
  Fact: 250,
  Sizes: 251,
  ExpiryMs: 252,
  ExpirySeconds: 253,
  Database: 254,
  End: 255,
} as const;

const STRING_TYPE = 0;
const PIECE_BYTES = 128 * 1024;
/** A piece gets room for as many bytes as the previous one had, up to this limit, and a margin. */
const PIECE_ROOM_BYTES_MAX = 1024 * 1024;

export interface WrittenKey {
  /** Default: 0. */
  readonly database?: number;
  readonly name: Uint8Array;
  /** The value of a string key. */
  readonly value: Uint8Array | null;
  /** The RDB type and value of any other key. */
  readonly encoded?: Uint8Array | null;
  /** Unix ms. */
  readonly expireAtMs: number | null;
  readonly isBlessed?: boolean;
}

/** A string key whose value follows its name in `buffer`. */
interface StringRecord {
  readonly database: number;
  /** 0 means no expiry. */
  readonly expireAtMs: number;
  readonly buffer: Uint8Array;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly valueEnd: number;
}

export class RdbFileWriter {
  readonly #checksum = new Crc64();
  #output = new ValueOutput();
  #database = 0;

  /** `facts` are the file's auxiliary fields, such as ctime. */
  constructor(facts: ReadonlyMap<string, string>, target: RdbTarget = ANY_REDIS) {
    const output = this.#output;
    output.raw(Buffer.from(canRead(target, VALKEY_9) ? "VALKEY080" : "REDIS0009"));
    for (const [name, value] of facts) this.fact(name, value);
    output.raw(Buffer.of(Part.Database, this.#database));
  }

  /** Whether enough bytes are waiting for `take`. */
  get isFull(): boolean {
    return this.#output.sizeBytes >= PIECE_BYTES;
  }

  /** Readers skip a field that they do not know, also between two keys. */
  fact(name: string, value: string): void {
    this.#output.byte(Part.Fact);
    this.#output.rawString(Buffer.from(name));
    this.#output.rawString(Buffer.from(value));
  }

  library(code: Uint8Array): void {
    this.#output.byte(Part.Function);
    this.#output.rawString(code);
  }

  key({ database = 0, name, value, encoded = null, expireAtMs, isBlessed }: WrittenKey): void {
    const output = this.#beginKey(database, expireAtMs, encoded?.[0] ?? STRING_TYPE, isBlessed);
    output.rawString(name);
    if (encoded !== null) output.raw(encoded, 1);
    else if (value !== null) output.rawString(value);
  }

  /** Continues the value of the last key. */
  append(bytes: Uint8Array): void {
    this.#output.raw(bytes);
  }

  string(
    { database, expireAtMs, buffer, keyStart, keyEnd, valueEnd }: StringRecord,
    isBlessed = false,
  ): void {
    const output = this.#beginKey(database, expireAtMs || null, STRING_TYPE, isBlessed);
    output.rawString(buffer, keyStart, keyEnd);
    output.rawString(buffer, keyEnd, valueEnd);
  }

  /** Returns the bytes written since the last call. */
  take(): Buffer {
    const piece = this.#output.bytes;
    this.#output = new ValueOutput(Math.min(piece.length, PIECE_ROOM_BYTES_MAX) + PIECE_BYTES);
    this.#checksum.update(piece, 0, piece.length);
    return piece;
  }

  /** Returns the rest of the file. */
  end(): Buffer {
    this.#output.byte(Part.End);
    return Buffer.concat([this.take(), this.#checksum.digest()]);
  }

  #beginKey(
    database: number,
    expireAtMs: number | null,
    type: number,
    isBlessed = false,
  ): ValueOutput {
    const output = this.#output;
    if (database !== this.#database) {
      this.#database = database;
      output.byte(Part.Database);
      output.length(database);
    }
    if (expireAtMs !== null) {
      output.byte(Part.ExpiryMs);
      output.int64(expireAtMs);
    }
    if (isBlessed) output.byte(Part.Blessed);
    output.byte(type);
    return output;
  }
}
