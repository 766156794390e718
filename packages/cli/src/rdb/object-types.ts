/**
 * The value types of RDB files up to Redis 8.12 and Valkey 9, and how to skip each. The layouts follow `rdbLoadObject`
 * in Redis.
 */
import { RdbError } from "./byte-source.ts";
import type { RdbInput } from "./rdb-input.ts";

/** The type as TYPE names it. */
export type ValueKind =
  | "string"
  | "list"
  | "set"
  | "zset"
  | "hash"
  | "stream"
  | "array"
  | "bitmap"
  | "module";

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

const ID_BYTES = 16;
/** The first version of the stream layout that has each part. */
const WITH_FIRST_ID = 2;
const WITH_ACTIVE_TIME = 3;
const WITH_PRODUCERS = 4;
const WITH_RELEASED_ENTRIES = 5;

/** Advances the input past one part of a value. */
type Layout = (input: RdbInput) => void;

const string: Layout = (input) => input.skipString();
const lengths =
  (count: number): Layout =>
  (input) =>
    input.skipLengths(count);
const bytes =
  (count: number): Layout =>
  (input) =>
    input.source.skip(count);

function sequence(...parts: readonly Layout[]): Layout {
  return (input) => {
    for (const part of parts) part(input);
  };
}

/** A count, followed by these parts for each element. */
function counted(...parts: readonly Layout[]): Layout {
  const element = sequence(...parts);
  return (input) => {
    for (let left = input.length(); left > 0; left--) element(input);
  };
}

const strings =
  (each: number): Layout =>
  (input) =>
    input.skipStrings(input.length() * each);
const streamIds: Layout = (input) => input.source.skip(input.length() * ID_BYTES);

const textScore: Layout = (input) => {
  const length = input.source.takeByte();
  if (length < SCORE_WITHOUT_TEXT) input.source.skip(length);
};

/** A stream has its entries, and then its groups with their pending entries and consumers. */
function stream(version: number): ObjectType {
  // The length and the last ID; in later versions also the first ID, the highest deleted ID and the entries-added counter.
  const facts = lengths(version >= WITH_FIRST_ID ? 8 : 3);
  // The last delivered ID, and in later versions the entries-read counter.
  const position = lengths(version >= WITH_FIRST_ID ? 3 : 2);
  const pending = counted(bytes(ID_BYTES + TIME_BYTES), lengths(1));
  const times = bytes(version >= WITH_ACTIVE_TIME ? 2 * TIME_BYTES : TIME_BYTES);
  const released = version >= WITH_RELEASED_ENTRIES ? [streamIds] : [];
  const groups = counted(string, position, pending, counted(string, times, streamIds), ...released);
  // Redis detects duplicate entries by the records of idempotent producers.
  const producers = [lengths(2), counted(string, counted(string, lengths(2))), lengths(2)];
  return type("stream", strings(2), facts, groups, ...(version >= WITH_PRODUCERS ? producers : []));
}

function type(kind: ValueKind, ...parts: readonly Layout[]): ObjectType {
  return { kind, skip: sequence(...parts) };
}

/** Indexed by the type byte before the key. A packed value is a single string. */
export const OBJECT_TYPES: Readonly<Record<number, ObjectType>> = {
  [STRING_TYPE]: type("string", string),
  1: type("list", strings(1)),
  2: type("set", strings(1)),
  3: type("zset", counted(string, textScore)),
  4: type("hash", strings(2)),
  5: type("zset", counted(string, bytes(SCORE_BYTES))),
  [MODULE_TYPE]: type("module", skipModuleValue),
  9: type("hash", string),
  10: type("list", string),
  11: type("set", string),
  12: type("zset", string),
  13: type("hash", string),
  14: type("list", strings(1)),
  15: stream(1),
  16: type("hash", string),
  17: type("zset", string),
  // Each quicklist node is its container format and a string.
  18: type("list", counted(lengths(1), string)),
  19: stream(2),
  20: type("set", string),
  21: stream(3),
  24: type("hash", bytes(TIME_BYTES), counted(lengths(1), string, string)),
  25: type("hash", bytes(TIME_BYTES), string),
  26: stream(4),
  27: stream(5),
  29: type("hash", skipTemplateNames, string),
  31: type("hash", (input) => input.skipStrings(skipTemplateNames(input))),
  // A compressed bitmap has its length and a Roaring bitmap.
  33: type("bitmap", lengths(1), string),
  34: type("set", bytes(TIME_BYTES), string),
  35: type("set", bytes(TIME_BYTES), counted(lengths(1), string)),
};

/** Valkey shares the types up to Redis 7.2, from which it was forked. */
export const VALKEY_TYPES: Readonly<Record<number, ObjectType>> = {
  ...Object.fromEntries(Object.entries(OBJECT_TYPES).filter(([byte]) => Number(byte) <= 21)),
  // Each field has its value and its expiry time.
  22: type("hash", counted(string, string, bytes(TIME_BYTES))),
};

/** Returns the number of field names, which are in a listpack (form 0) or counted strings. */
function skipTemplateNames(input: RdbInput): number {
  if (input.length() === 0) return input.listpack().length;
  const count = input.length();
  input.skipStrings(count);
  return count;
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
