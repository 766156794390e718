/**
 * Reads an RDB file in batches of keys. It holds only one batch and the function libraries in memory.
 *
 *   "REDIS" version (4 digits) | parts | 255 | CRC-64 of everything before, or zeros
 *
 * Each part starts with an opcode, and is either a key or metadata of the file, a database or the next key. A new version
 * only adds types and opcodes, so a file of any version is read as long as it contains known ones.
 */
import { isKnownValue, Part, ValueOutput } from "@ferrite/node/rdb";
import { hasSlot, joinSlots, slotOf, type SlotRanges } from "@ferrite/node/slots";
import { keyText } from "../terminal/key-text.ts";
import { RdbError, type ByteSource } from "./byte-source.ts";
import * as types from "./object-types.ts";
import { RdbInput } from "./rdb-input.ts";

const TEMPLATE_OPCODE = 242;
const PACKED_TYPE = 30;
const TEMPLATE_TYPES: readonly number[] = [PACKED_TYPE, 32];
const PLAIN_HASH_TYPE = 4;

/** A batch ends with the key that reaches this size. */
const BATCH_BYTES = 32 * 1024;
const CHECKSUM_BYTES = 8;
/** Files of Redis 2.4 and older end without a checksum. */
const WITH_CHECKSUM = 5;
/** In Valkey, this opcode names slots that are being imported. In Redis, it has what modules have attached to the next key. */
const SLOT_IMPORT_OR_KEY_METADATA = 243;
const METADATA_CLASS_BYTES = 4;
/** Types count up from 0 and opcodes down from 255. An unknown byte below this one is taken for a type. */
const TYPE_END = 128;

/** The ID of the module type `ft_index0`, without the ten bits of its version. Its data begins with the number of indexes. */
const SEARCH_MODULE = 0x1fb7f8a775ec74n;

/** No auxiliary field that Redis writes is longer. */
const FACT_BYTES_MAX = 4096;

export interface RdbKey {
  readonly database: number;
  readonly name: Buffer;
  readonly kind: types.ValueKind;
  /** Unix ms. */
  readonly expireAtMs: number | null;
  /** The contents of a string of at most `valueBytesMax` bytes, and otherwise null. */
  readonly value: Buffer | null;
  /** For the other types that Ferrite supports, the type byte and value as RESTORE takes them. Otherwise null. */
  readonly encoded: Buffer | null;
  /** BLESS protects it from eviction. */
  readonly isBlessed?: boolean | undefined;
}

type RdbValue = Pick<RdbKey, "kind" | "value" | "encoded">;

export class RdbReader {
  /** The code of each function library read so far. */
  readonly libraries: Buffer[] = [];
  /** The auxiliary fields, such as redis-ver and ctime. */
  readonly facts: Map<string, string> = new Map();
  version = 0;
  /** The number of search index definitions skipped so far. */
  searchIndexes = 0;
  /** The slots that Valkey was importing. Their keys are unfinished copies that no client could see. */
  importingSlots: SlotRanges = [];
  readonly #input: RdbInput;
  /**
   * The table of field names at the start of a Redis 8.10 file, and the hashes that refer to it.
   *
   *   opcode 242:  template ID | count | names
   *   type 30:     listpack of the template ID and the values
   *   type 32:     template ID | a string for each value
   */
  readonly #namesById = new Map<number, readonly Buffer[]>();
  readonly #valueBytesMax: number;
  /** Some type bytes mean something else in Valkey than in Redis. */
  #isValkey = false;
  #isAtEnd = false;
  /** Reads past the rest of the last part, which is not imported and may be too large for memory. */
  #discardRest: (() => Promise<unknown>) | null = null;
  #database = 0;
  #expireAtMs: number | null = null;
  #isBlessed = false;

  constructor(source: ByteSource, valueBytesMax: number) {
    this.#input = new RdbInput(source);
    this.#valueBytesMax = valueBytesMax;
  }

  /** Whether the key is in one of `importingSlots`. */
  isImporting(name: Buffer): boolean {
    return this.importingSlots.length > 0 && hasSlot(this.importingSlots, slotOf(name));
  }

  /**
   * Yields the keys, a few at a time. Afterwards the source is just behind the checksum.
   * @throws RdbError for truncated, corrupt or unknown data
   */
  async *keys(): AsyncGenerator<readonly RdbKey[]> {
    const { source } = this.#input;
    const { version, isValkey } = checkMagic(await source.parse(() => source.take(MAGIC_BYTES)));
    this.version = version;
    this.#isValkey = isValkey;
    while (!this.#isAtEnd) {
      const keys: RdbKey[] = [];
      await source.parse(() => this.#takeParts(keys));
      await this.#discardRest?.();
      this.#discardRest = null;
      yield keys;
    }
    if (version >= WITH_CHECKSUM) await this.#checkSum();
  }

  /** A part changes the reader's state only after its last byte is read, because an incomplete one is parsed again. */
  #takeParts(keys: RdbKey[]): void {
    const { source } = this.#input;
    const end = source.offset + BATCH_BYTES;
    while (source.offset < end && this.#discardRest === null && !this.#isAtEnd) {
      const { offset } = source;
      const part = source.takeByte();
      if (part < TYPE_END) keys.push(this.#key(part, offset));
      else if (part === Part.End) this.#isAtEnd = true;
      else this.#takePart(part, offset);
      source.commit();
    }
  }

  #key(part: number, offset: number): RdbKey {
    const name = this.#input.string(this.#valueBytesMax);
    if (typeof name === "number") throw new RdbError(offset, "a key exceeds the maximum length");
    try {
      const { kind, value, encoded } = this.#value(part, offset);
      if (this.#discardRest !== null) this.#discardRest = this.#naming(name, this.#discardRest);
      const key = {
        database: this.#database,
        name,
        kind,
        expireAtMs: this.#expireAtMs,
        value,
        encoded,
      };
      const isBlessed = this.#isBlessed;
      this.#expireAtMs = null;
      this.#isBlessed = false;
      return isBlessed ? { ...key, isBlessed } : key;
    } catch (error) {
      throw this.#ofKey(name, error);
    }
  }

  #naming(name: Buffer, read: () => Promise<unknown>): () => Promise<unknown> {
    return () =>
      read().catch((error: unknown) => {
        throw this.#ofKey(name, error);
      });
  }

  #ofKey(name: Buffer, error: unknown): unknown {
    if (!(error instanceof RdbError)) return error;
    const key = `key ${keyText(name)} in database ${this.#database}`;
    return new RdbError(error.offset, `${key}: ${error.message}`);
  }

  #value(part: number, offset: number): RdbValue {
    const input = this.#input;
    if (part === types.STRING_TYPE) {
      const value = input.string(this.#valueBytesMax);
      if (typeof value !== "number") return { kind: "string", value, encoded: null };
      return this.#unsupported("string", () => input.source.discard(value));
    }
    if (!this.#isValkey && part === types.ARRAY_TYPE)
      return this.#unsupported("array", () => types.discardArray(input));
    if (!this.#isValkey && TEMPLATE_TYPES.includes(part))
      return { kind: "hash", value: null, encoded: this.#templateHash(part) };
    const type = (this.#isValkey ? types.VALKEY_TYPES : types.OBJECT_TYPES)[part];
    if (type === undefined) throw this.#unknown(`value type ${part}`, offset);
    const start = input.source.offset;
    if (part === types.MODULE_TYPE) {
      input.skipLengths(1);
      const empty = Buffer.of(part, ...input.source.takenSince(start), types.MODULE_END);
      if (!isKnownValue(empty))
        return this.#unsupported("module", () => types.discardModuleParts(input));
    }
    type.skip(input);
    // The byte before the value is a placeholder for the type.
    const encoded = Buffer.from(input.source.takenSince(start - 1));
    encoded[0] = part;
    return { kind: type.kind, value: null, encoded: isKnownValue(encoded) ? encoded : null };
  }

  #unsupported(kind: types.ValueKind, discardRest: () => Promise<unknown>): RdbValue {
    this.#discardRest = discardRest;
    return { kind, value: null, encoded: null };
  }

  /** Reads a part that is not a key. */
  #takePart(part: number, offset: number): void {
    const input = this.#input;
    switch (part) {
      case Part.Database:
        this.#database = input.length();
        return;
      case Part.ExpiryMs:
        this.#expireAtMs = Number(input.source.take(8).readBigInt64LE(0));
        return;
      case Part.ExpirySeconds:
        this.#expireAtMs = input.source.take(4).readInt32LE(0) * 1000;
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
      case SLOT_IMPORT_OR_KEY_METADATA:
        return this.#isValkey ? this.#takeSlotImport() : this.#skipKeyMetadata();
      case Part.EarlyFunction:
        throw new RdbError(
          offset,
          "the file contains functions in the format of Redis 7.0 release candidates",
        );
      default:
        if (part === TEMPLATE_OPCODE && !this.#isValkey) return this.#takeTemplate();
        if (part !== Part.Blessed || this.#isValkey) throw this.#unknown(`opcode ${part}`, offset);
        this.#isBlessed = true;
    }
  }

  #unknown(what: string, offset: number): RdbError {
    const server = this.#isValkey ? "Valkey" : "Redis";
    return new RdbError(
      offset,
      `unknown ${what}; the file has ${server}'s RDB version ${this.version}, and Ferrite knows the formats up to Redis 8.12 and Valkey 9.1`,
    );
  }

  /** The name of a migration, and its ranges of slots. */
  #takeSlotImport(): void {
    const input = this.#input;
    input.skipString();
    const ranges: [number, number][] = [];
    for (let left = input.length(); left > 0; left--) ranges.push([input.length(), input.length()]);
    this.importingSlots = joinSlots(this.importingSlots, ranges);
  }

  #skipKeyMetadata(): void {
    const input = this.#input;
    const count = input.length();
    this.#discardRest = async () => {
      for (let each = 0; each < count; each++) {
        await input.source.discard(METADATA_CLASS_BYTES);
        await types.discardModuleParts(input);
      }
    };
  }

  #skipModuleFacts(): void {
    const input = this.#input;
    const { offset } = input.source;
    input.skipLengths(1);
    const id = input.source.takenSince(offset);
    const isSearch = id.length === 9 && id.readBigUInt64BE(1) >> 10n === SEARCH_MODULE;
    // An integer opcode, and a number that says whether this data precedes or follows the keys.
    input.skipLengths(2);
    this.#discardRest = async () => {
      const first = await types.discardModuleParts(input);
      if (isSearch) this.searchIndexes += first ?? 0;
    };
  }

  #takeLibrary(offset: number): void {
    const code = this.#input.string(this.#valueBytesMax);
    if (typeof code === "number")
      throw new RdbError(offset, "a function library exceeds the maximum length");
    // Copy the code, because the view would retain the whole chunk.
    this.libraries.push(Buffer.from(code));
  }

  #takeTemplate(): void {
    const id = this.#input.length();
    const names = this.#strings(this.#input.length());
    // Copy the names, because the views would retain whole chunks.
    const copies = names.map((name) => Buffer.from(name));
    this.#namesById.set(id, copies);
  }

  /** Returns the type and value of an ordinary hash with the same fields. */
  #templateHash(type: number): Buffer {
    const input = this.#input;
    const { offset } = input.source;
    const packed = type === PACKED_TYPE ? input.listpack() : null;
    const id = packed === null ? input.length() : Number(packed[0]?.toString());
    const names = this.#namesById.get(id);
    if (names === undefined) throw new RdbError(offset, `the file has no hash template ${id}`);
    const values = packed?.slice(1) ?? this.#strings(names.length);
    if (values.length !== names.length) {
      throw new RdbError(
        offset,
        `a hash has ${values.length} values for the ${names.length} fields of its template`,
      );
    }
    const output = new ValueOutput();
    output.byte(PLAIN_HASH_TYPE);
    output.length(names.length);
    for (const [at, name] of names.entries()) {
      output.string(name);
      output.string(values[at]);
    }
    return output.bytes;
  }

  #strings(count: number): Buffer[] {
    const strings: Buffer[] = [];
    while (strings.length < count) strings.push(this.#input.requiredString());
    return strings;
  }

  #takeFact(): void {
    const [name, value] = [this.#factText(), this.#factText()];
    if (name !== null && value !== null) this.facts.set(name, value);
  }

  #factText(): string | null {
    const text = this.#input.string(FACT_BYTES_MAX);
    if (typeof text !== "number") return text.toString();
    this.#input.source.skip(text);
    return null;
  }

  async #checkSum(): Promise<void> {
    const { source } = this.#input;
    const computed = source.checksum();
    const { offset } = source;
    const written = await source.parse(() => source.take(CHECKSUM_BYTES));
    // The checksum is zero with `rdbchecksum no`.
    if (written.equals(computed) || written.equals(Buffer.alloc(CHECKSUM_BYTES))) return;
    throw new RdbError(offset, "checksum mismatch: the file is corrupt");
  }
}

const MAGIC_BYTES = 9;

/** Formats that users mistake for RDB files, each with advice. */
const OTHERS: readonly (readonly [RegExp, string])[] = [
  [/^FERRITEB/, "it is a Ferrite backup: `ferrite export dump.rdb --backup FILE` converts it"],
  [/^file /, "this is the manifest of an append-only file; name the folder that holds it"],
  // oxlint-disable-next-line no-control-regex -- that is how such files begin
  [/^\x1f\x8b/, "it is compressed by gzip: `gunzip -c FILE | ferrite import -` reads it"],
  [/^\x28\xb5\x2f\xfd/, "it is compressed by zstd: `zstd -dc FILE | ferrite import -` reads it"],
];

/** Parses the first bytes of an RDB file. @throws RdbError for another kind of file */
function checkMagic(bytes: Buffer): { version: number; isValkey: boolean } {
  const text = bytes.toString("latin1");
  const [, name, digits] = /^(REDIS|VALKEY)(?!0+$)(\d{3,4})$/.exec(text) ?? [];
  if (text.startsWith("VCS")) {
    const fix = "set `rdbcompression yes` there and save it again, or import with --from";
    throw new RdbError(
      0,
      `Valkey has compressed this file as a whole, which Ferrite cannot read: ${fix}`,
    );
  }
  if (name === undefined) {
    const other = OTHERS.find(([pattern]) => pattern.test(text))?.[1];
    throw new RdbError(0, `this is not an RDB file${other === undefined ? "" : `: ${other}`}`);
  }
  return { version: Number(digits), isValkey: name === "VALKEY" };
}
