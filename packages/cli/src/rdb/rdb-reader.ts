/**
 * Reads an RDB file key by key. It holds only one value and the function libraries in memory.
 *
 *   "REDIS" version (4 digits) | parts | 255 | CRC-64 of everything before, or zeros
 *
 * Each part starts with an opcode, and is either a key or metadata of the file, a database or the next key.
 */
import { isKnownValue, isKnownValueType, Part } from "@ferrite/node/rdb";
import type { ByteSource } from "./byte-source.ts";
import { RdbError } from "./errors.ts";
import {
  OBJECT_TYPES,
  skipModuleParts,
  STRING_TYPE,
  VALKEY_TYPES,
  type ObjectType,
  type ValueKind,
} from "./object-types.ts";
import { RdbInput } from "./rdb-input.ts";

const CHECKSUM_BYTES = 8;

/** The ID of the module type `ft_index0`, without the ten bits of its version. Its data begins with the number of indexes. */
const SEARCH_MODULE = 0x1fb7f8a775ec74n;

/** No auxiliary field that Redis writes is longer. */
const FACT_BYTES_MAX = 4096;

export interface RdbKey {
  readonly database: number;
  readonly name: Buffer;
  readonly kind: ValueKind;
  /** Unix ms. */
  readonly expireAtMs: number | null;
  /** The contents of a string of at most `valueBytesMax` bytes, and otherwise null. */
  readonly value: Buffer | null;
  /** For the other types that Ferrite supports, the type byte and value as RESTORE takes them. Otherwise null. */
  readonly encoded: Buffer | null;
}

export class RdbReader {
  /** The code of each function library read so far. */
  readonly libraries: Buffer[] = [];
  /** The auxiliary fields, such as redis-ver and ctime. */
  readonly facts: Map<string, string> = new Map();
  version = 0;
  /** The number of search index definitions skipped so far. */
  searchIndexes = 0;
  readonly #input: RdbInput;
  readonly #valueBytesMax: number;
  #types = OBJECT_TYPES;
  #database = 0;
  #expireAtMs: number | null = null;

  constructor(source: ByteSource, valueBytesMax: number) {
    this.#input = new RdbInput(source);
    this.#valueBytesMax = valueBytesMax;
  }

  /** The next key, or null at the end. @throws RdbError for truncated, corrupt or unknown data */
  async next(): Promise<RdbKey | null> {
    const { source } = this.#input;
    if (this.version === 0) {
      const { version, isValkey } = checkMagic(await source.take(MAGIC_BYTES));
      this.version = version;
      if (isValkey) this.#types = VALKEY_TYPES;
    }
    for (;;) {
      const { offset } = source;
      const part = await source.takeByte();
      if (part === Part.End) {
        await this.#checkSum();
        return null;
      }
      const type = this.#types[part];
      if (type !== undefined) return this.#key(part, type);
      await this.#takePart(part, offset);
    }
  }

  async #key(part: number, type: ObjectType): Promise<RdbKey> {
    const input = this.#input;
    const { offset } = input.source;
    const name = await input.string(this.#valueBytesMax);
    if (name === null) throw new RdbError(offset, "a key exceeds the maximum length");
    let value: Buffer | null = null;
    let encoded: Buffer | null = null;
    if (part === STRING_TYPE) value = await input.string(this.#valueBytesMax);
    else if (isKnownValueType(part)) {
      input.source.keep();
      await type.skip(input);
      encoded = Buffer.concat([Buffer.of(part), input.source.keptBytes()]);
      if (!isKnownValue(encoded)) encoded = null;
    } else await type.skip(input);
    const expireAtMs = this.#expireAtMs;
    this.#expireAtMs = null;
    return { database: this.#database, name, kind: type.kind, expireAtMs, value, encoded };
  }

  /** Reads a part that is not a key. */
  async #takePart(part: number, offset: number): Promise<void> {
    const input = this.#input;
    switch (part) {
      case Part.Database:
        this.#database = await input.length();
        return;
      case Part.ExpiryMs:
        this.#expireAtMs = Number((await input.source.take(8)).readBigInt64LE(0));
        return;
      case Part.ExpirySeconds:
        this.#expireAtMs = (await input.source.take(4)).readInt32LE(0) * 1000;
        return;
      case Part.Fact:
        return this.#takeFact();
      case Part.Sizes:
        return input.skipLengths(2);
      case Part.SlotSizes:
        return input.skipLengths(3);
      case Part.IdleSeconds:
        return input.skipLengths(1);
      case Part.Frequency:
        return input.source.skip(1);
      case Part.Function:
        return this.#takeLibrary(offset);
      case Part.ModuleFacts:
        return this.#skipModuleFacts();
      case Part.EarlyFunction:
        throw new RdbError(
          offset,
          "the file contains functions in the format of Redis 7.0 release candidates",
        );
      default:
        throw new RdbError(offset, `unknown opcode ${part}`);
    }
  }

  async #skipModuleFacts(): Promise<void> {
    const input = this.#input;
    input.source.keep();
    await input.skipLengths(1);
    const id = input.source.keptBytes();
    const isSearch = id.length === 9 && id.readBigUInt64BE(1) >> 10n === SEARCH_MODULE;
    // An integer opcode, and a number that says whether this data precedes or follows the keys.
    await input.skipLengths(2);
    const first = await skipModuleParts(input);
    if (isSearch) this.searchIndexes += first ?? 0;
  }

  async #takeLibrary(offset: number): Promise<void> {
    const code = await this.#input.string(this.#valueBytesMax);
    if (code === null) throw new RdbError(offset, "a function library exceeds the maximum length");
    // Copy the code, because the view would retain the whole chunk.
    this.libraries.push(Buffer.from(code));
  }

  async #takeFact(): Promise<void> {
    const name = await this.#input.string(FACT_BYTES_MAX);
    const value = await this.#input.string(FACT_BYTES_MAX);
    if (name !== null && value !== null) this.facts.set(name.toString(), value.toString());
  }

  async #checkSum(): Promise<void> {
    const { source } = this.#input;
    const computed = source.checksum();
    const { offset } = source;
    const written = await source.take(CHECKSUM_BYTES);
    // The checksum is zero with `rdbchecksum no`.
    if (written.equals(computed) || written.equals(Buffer.alloc(CHECKSUM_BYTES))) return;
    throw new RdbError(offset, "checksum mismatch: the file is corrupt");
  }
}

/** RDB versions by Redis release: 7 is 3.2, 9 is 5.0 and 6, 10 is 7.0, 11 is 7.2, 12 is 7.4 and 8.0, and 14 is 8.8. */
const RDB_VERSION_MIN = 7;
const RDB_VERSION_MAX = 14;
const MAGIC_BYTES = 9;
/** Valkey 9 has its own version numbers. */
const VALKEY_VERSION = 80;

interface FileKind {
  readonly version: number;
  /** Some type bytes mean something else in Valkey than in Redis. */
  readonly isValkey: boolean;
}

/** Formats that users mistake for RDB files, each with advice. */
const OTHERS: readonly (readonly [RegExp, string])[] = [
  [/^\*\d+\r\n\$/, "this is an append-only file; `redis-cli bgsave` writes an RDB file"],
  [/^FERRITEB/, "it is a Ferrite backup: `ferrite export dump.rdb --backup FILE` converts it"],
  [/^file /, "this is the manifest of an append-only file; `redis-cli bgsave` writes an RDB file"],
  // oxlint-disable-next-line no-control-regex -- that is how such files begin
  [/^\x1f\x8b/, "it is compressed by gzip: `gunzip -c FILE | ferrite import -` reads it"],
  [/^\x28\xb5\x2f\xfd/, "it is compressed by zstd: `zstd -dc FILE | ferrite import -` reads it"],
];

/** Parses the first bytes of an RDB file. @throws RdbError for another kind of file or an unknown version */
function checkMagic(bytes: Buffer): FileKind {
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
