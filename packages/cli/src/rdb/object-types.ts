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
  skip(input: RdbInput): Promise<void>;
}

export const STRING_TYPE = 0;

/** A text score starts with its length. Lengths from this value up mean NaN or infinity, and no text follows. */
const SCORE_WITHOUT_TEXT = 253;
const SCORE_BYTES = 8;
const TIME_BYTES = 8;

/** The opcodes before the parts of a module value. */
const MODULE_END = 0;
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
  skip: async (input) => input.skipStrings((await input.length()) * strings),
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
  7: { kind: "module", skip: skipModuleValue },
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
  28: { kind: "array", skip: skipArray },
  29: { kind: "hash", skip: (input) => skipTemplateNames(input).then(() => input.skipString()) },
  31: { kind: "hash", skip: async (input) => input.skipStrings(await skipTemplateNames(input)) },
};

/** Valkey shares the types up to Redis 7.2, from which it was forked. */
export const VALKEY_TYPES: Readonly<Record<number, ObjectType>> = {
  ...Object.fromEntries(Object.entries(OBJECT_TYPES).filter(([type]) => Number(type) <= 21)),
  22: { kind: "hash", skip: skipTimedFields },
};

async function skipTextScores(input: RdbInput): Promise<void> {
  const count = await input.length();
  for (let each = 0; each < count; each++) {
    await input.skipString();
    const length = await input.source.takeByte();
    if (length < SCORE_WITHOUT_TEXT) await input.source.skip(length);
  }
}

async function skipScores(input: RdbInput): Promise<void> {
  const count = await input.length();
  for (let each = 0; each < count; each++) {
    await input.skipString();
    await input.source.skip(SCORE_BYTES);
  }
}

/** Each quicklist node is its container format and a string. */
async function skipNodes(input: RdbInput): Promise<void> {
  const count = await input.length();
  for (let each = 0; each < count; each++) {
    await input.skipLengths(1);
    await input.skipString();
  }
}

async function skipExpiringFields(input: RdbInput): Promise<void> {
  await input.source.skip(TIME_BYTES);
  const count = await input.length();
  for (let each = 0; each < count; each++) {
    await input.skipLengths(1);
    await input.skipStrings(2);
  }
}

/** Each field has its value and its expiry time. */
async function skipTimedFields(input: RdbInput): Promise<void> {
  const count = await input.length();
  for (let each = 0; each < count; each++) {
    await input.skipStrings(2);
    await input.source.skip(TIME_BYTES);
  }
}

async function skipExpiringPacked(input: RdbInput): Promise<void> {
  await input.source.skip(TIME_BYTES);
  await input.skipString();
}

/** Returns the number of field names, which are in a listpack (form 0) or counted strings. */
async function skipTemplateNames(input: RdbInput): Promise<number> {
  if ((await input.length()) === 0) return (await input.listpack()).length;
  const count = await input.length();
  await input.skipStrings(count);
  return count;
}

async function skipArray(input: RdbInput): Promise<void> {
  const count = await input.length();
  const hasInsertPosition = (await input.length()) === 1;
  if (hasInsertPosition) await input.skipLengths(1);
  for (let each = 0; each < count; each++) {
    await input.skipLengths(1);
    const mark = await input.length();
    if (mark === ARRAY_INTEGER || mark === ARRAY_FLOAT) await input.source.skip(8);
    else await input.skipString();
  }
}

/** Module values are self-describing, so they can be skipped without the module. */
export async function skipModuleValue(input: RdbInput): Promise<void> {
  await input.skipLengths(1);
  await skipModuleParts(input);
}

/** Returns the first integer among the parts, or null. */
export async function skipModuleParts(input: RdbInput): Promise<number | null> {
  let first: number | null = null;
  for (;;) {
    const { offset } = input.source;
    const mark = await input.length();
    if (mark === MODULE_END) return first;
    if (mark < MODULE_FLOAT) {
      const integer = await input.length();
      first ??= integer;
    } else if (mark === MODULE_FLOAT) await input.source.skip(4);
    else if (mark === MODULE_DOUBLE) await input.source.skip(8);
    else if (mark === MODULE_STRING) await input.skipString();
    else throw new RdbError(offset, `module data contains the unknown opcode ${mark}`);
  }
}

const ID_BYTES = 16;

/** The first version of the stream layout that has each part. */
const WITH_FIRST_ID = 2;
const WITH_ACTIVE_TIME = 3;
const WITH_PRODUCERS = 4;
const WITH_RELEASED_ENTRIES = 5;

/** Skips a stream: its entries, then its groups with their consumers and pending entries. */
async function skipStream(input: RdbInput, version: number): Promise<void> {
  const packs = await input.length();
  await input.skipStrings(packs * 2);
  // The length and the last ID; in later versions also the first ID, the highest deleted ID and the entries-added
  // counter.
  await input.skipLengths(version >= WITH_FIRST_ID ? 8 : 3);
  const groups = await input.length();
  for (let each = 0; each < groups; each++) await skipGroup(input, version);
  if (version >= WITH_PRODUCERS) await skipProducers(input);
}

async function skipGroup(input: RdbInput, version: number): Promise<void> {
  await input.skipString();
  // The last delivered ID, and in later versions the entries-read counter.
  await input.skipLengths(version >= WITH_FIRST_ID ? 3 : 2);
  const pending = await input.length();
  for (let each = 0; each < pending; each++) {
    await input.source.skip(ID_BYTES + TIME_BYTES);
    await input.skipLengths(1);
  }
  const consumers = await input.length();
  for (let each = 0; each < consumers; each++) {
    await input.skipString();
    await input.source.skip(version >= WITH_ACTIVE_TIME ? 2 * TIME_BYTES : TIME_BYTES);
    await input.source.skip((await input.length()) * ID_BYTES);
  }
  if (version >= WITH_RELEASED_ENTRIES) await input.source.skip((await input.length()) * ID_BYTES);
}

/** Skips the records of idempotent producers, by which Redis detects duplicate entries. */
async function skipProducers(input: RdbInput): Promise<void> {
  await input.skipLengths(2);
  const producers = await input.length();
  for (let each = 0; each < producers; each++) {
    await input.skipString();
    const entries = await input.length();
    for (let entry = 0; entry < entries; entry++) {
      await input.skipString();
      await input.skipLengths(2);
    }
  }
  await input.skipLengths(2);
}
