/**
 * The value types of RDB files up to Redis 8.10 and Valkey 9, and how to skip each. The layouts follow `rdbLoadObject`
 * in Redis.
 */
import { RdbError } from "./errors.ts";
import type { RdbInput } from "./rdb-input.ts";

/** The type as TYPE names it. */
export type ValueKind = "string" | "list" | "set" | "zset" | "hash" | "stream" | "array" | "module";

export interface ObjectType {
  readonly kind: ValueKind;
  /** Advances the input past the value. */
  skip(input: RdbInput): void;
}

export const STRING_TYPE = 0;
export const MODULE_TYPE = 7;
export const ARRAY_TYPE = 28;

/** A text score starts with its length. Lengths from this value up mean NaN or infinity, and no text follows. */
const SCORE_WITHOUT_TEXT = 253;
const SCORE_BYTES = 8;
const TIME_BYTES = 8;

/** The opcodes before the parts of a module value. */
export const MODULE_END = 0;
const MODULE_FLOAT = 3;
const MODULE_DOUBLE = 4;
const MODULE_STRING = 5;

/** The type tags of array elements. */
const ARRAY_INTEGER = 1;
const ARRAY_FLOAT = 2;

const packed = (kind: ValueKind): ObjectType => ({ kind, skip: (input) => input.skipString() });

/** A count, followed by `strings` strings per element. */
const counted = (kind: ValueKind, strings: number): ObjectType => ({
  kind,
  skip: (input) => input.skipStrings(input.length() * strings),
});

const stream = (version: number): ObjectType => ({
  kind: "stream",
  skip: (input) => skipStream(input, version),
});

/** Indexed by the type byte before the key. */
export const OBJECT_TYPES: Readonly<Record<number, ObjectType>> = {
  [STRING_TYPE]: packed("string"),
  1: counted("list", 1),
  2: counted("set", 1),
  3: { kind: "zset", skip: skipTextScores },
  4: counted("hash", 2),
  5: { kind: "zset", skip: skipScores },
  [MODULE_TYPE]: { kind: "module", skip: skipModuleValue },
  9: packed("hash"),
  10: packed("list"),
  11: packed("set"),
  12: packed("zset"),
  13: packed("hash"),
  14: counted("list", 1),
  15: stream(1),
  16: packed("hash"),
  17: packed("zset"),
  18: { kind: "list", skip: skipNodes },
  19: stream(2),
  20: packed("set"),
  21: stream(3),
  24: { kind: "hash", skip: skipExpiringFields },
  25: { kind: "hash", skip: skipExpiringPacked },
  26: stream(4),
  27: stream(5),
  29: { kind: "hash", skip: skipPackedTemplateHash },
  31: { kind: "hash", skip: (input) => input.skipStrings(skipTemplateNames(input)) },
};

/** Valkey shares the types up to Redis 7.2, from which it was forked. */
export const VALKEY_TYPES: Readonly<Record<number, ObjectType>> = {
  ...Object.fromEntries(Object.entries(OBJECT_TYPES).filter(([type]) => Number(type) <= 21)),
  22: { kind: "hash", skip: skipTimedFields },
};

function skipTextScores(input: RdbInput): void {
  const count = input.length();
  for (let each = 0; each < count; each++) {
    input.skipString();
    const length = input.source.takeByte();
    if (length < SCORE_WITHOUT_TEXT) input.source.skip(length);
  }
}

function skipScores(input: RdbInput): void {
  const count = input.length();
  for (let each = 0; each < count; each++) {
    input.skipString();
    input.source.skip(SCORE_BYTES);
  }
}

/** Each quicklist node is its container format and a string. */
function skipNodes(input: RdbInput): void {
  const count = input.length();
  for (let each = 0; each < count; each++) {
    input.skipLengths(1);
    input.skipString();
  }
}

function skipExpiringFields(input: RdbInput): void {
  input.source.skip(TIME_BYTES);
  const count = input.length();
  for (let each = 0; each < count; each++) {
    input.skipLengths(1);
    input.skipStrings(2);
  }
}

/** Each field has its value and its expiry time. */
function skipTimedFields(input: RdbInput): void {
  const count = input.length();
  for (let each = 0; each < count; each++) {
    input.skipStrings(2);
    input.source.skip(TIME_BYTES);
  }
}

function skipExpiringPacked(input: RdbInput): void {
  input.source.skip(TIME_BYTES);
  input.skipString();
}

/** Returns the number of field names, which are in a listpack (form 0) or counted strings. */
function skipTemplateNames(input: RdbInput): number {
  if (input.length() === 0) return input.listpack().length;
  const count = input.length();
  input.skipStrings(count);
  return count;
}

function skipPackedTemplateHash(input: RdbInput): void {
  skipTemplateNames(input);
  input.skipString();
}

/** Reads past an array without holding it in memory. */
export async function discardArray(input: RdbInput): Promise<void> {
  const { source } = input;
  const count = await source.parse(() => {
    const elements = input.length();
    const hasInsertPosition = input.length() === 1;
    if (hasInsertPosition) input.skipLengths(1);
    return elements;
  });
  const elementBytes = (): number => {
    input.skipLengths(1);
    const mark = input.length();
    return mark === ARRAY_INTEGER || mark === ARRAY_FLOAT ? 8 : input.storedBytes();
  };
  for (let each = 0; each < count; each++) await source.discard(await source.parse(elementBytes));
}

/** Module values are self-describing, so they can be skipped without the module. The module's ID has been read. */
function skipModuleValue(input: RdbInput): void {
  for (let part = modulePart(input); part !== null; part = modulePart(input))
    input.source.skip(part.restBytes);
}

/** Reads past module data without holding it in memory. Returns the first integer among its parts, or null. */
export async function discardModuleParts(input: RdbInput): Promise<number | null> {
  let first: number | null = null;
  for (;;) {
    const part = await input.source.parse(() => modulePart(input));
    if (part === null) return first;
    first ??= part.integer ?? null;
    await input.source.discard(part.restBytes);
  }
}

/** Reads the header of the next part. Returns null after the last part. */
function modulePart(input: RdbInput): { integer?: number; restBytes: number } | null {
  const { offset } = input.source;
  const mark = input.length();
  if (mark === MODULE_END) return null;
  if (mark < MODULE_FLOAT) return { integer: input.length(), restBytes: 0 };
  if (mark === MODULE_FLOAT) return { restBytes: 4 };
  if (mark === MODULE_DOUBLE) return { restBytes: 8 };
  if (mark === MODULE_STRING) return { restBytes: input.storedBytes() };
  throw new RdbError(offset, `module data contains the unknown opcode ${mark}`);
}

const ID_BYTES = 16;

/** The first version of the stream layout that has each part. */
const WITH_FIRST_ID = 2;
const WITH_ACTIVE_TIME = 3;
const WITH_PRODUCERS = 4;
const WITH_RELEASED_ENTRIES = 5;

/** Skips a stream: its entries, then its groups with their consumers and pending entries. */
function skipStream(input: RdbInput, version: number): void {
  const packs = input.length();
  input.skipStrings(packs * 2);
  // The length and the last ID; in later versions also the first ID, the highest deleted ID and the entries-added
  // counter.
  input.skipLengths(version >= WITH_FIRST_ID ? 8 : 3);
  const groups = input.length();
  for (let each = 0; each < groups; each++) skipGroup(input, version);
  if (version >= WITH_PRODUCERS) skipProducers(input);
}

function skipGroup(input: RdbInput, version: number): void {
  input.skipString();
  // The last delivered ID, and in later versions the entries-read counter.
  input.skipLengths(version >= WITH_FIRST_ID ? 3 : 2);
  const pending = input.length();
  for (let each = 0; each < pending; each++) {
    input.source.skip(ID_BYTES + TIME_BYTES);
    input.skipLengths(1);
  }
  const consumers = input.length();
  for (let each = 0; each < consumers; each++) {
    input.skipString();
    input.source.skip(version >= WITH_ACTIVE_TIME ? 2 * TIME_BYTES : TIME_BYTES);
    input.source.skip(input.length() * ID_BYTES);
  }
  if (version >= WITH_RELEASED_ENTRIES) input.source.skip(input.length() * ID_BYTES);
}

/** Skips the records of idempotent producers, by which Redis detects duplicate entries. */
function skipProducers(input: RdbInput): void {
  input.skipLengths(2);
  const producers = input.length();
  for (let each = 0; each < producers; each++) {
    input.skipString();
    const entries = input.length();
    for (let entry = 0; entry < entries; entry++) {
      input.skipString();
      input.skipLengths(2);
    }
  }
  input.skipLengths(2);
}
