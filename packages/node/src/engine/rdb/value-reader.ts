/** Parses a value by its RDB type. The layouts are those of `rdbLoadObject` in Redis 3.2 to 8.12 and Valkey 9. */
import { RdbValueError, visitInteger, type ValueInput } from "./value-input.ts";
import { MODULE_VALUE, moduleOf, readModuleValue, MODULE_READERS } from "./module-values.ts";
import * as rows from "./packed-rows.ts";
import { readStream, STREAM_VERSIONS } from "./stream-reader.ts";
import type { ValueVisitor } from "./value-visitor.ts";

/**
 * The template hashes of Redis 8.10, which store their field names apart from their values.
 *
 *   29:     names | listpack of the template's ID and the values
 *   31:     names | a string for each value
 *   names:  0, a listpack   or   1, a count, strings
 *
 * In a file, the types 30 and 32 take their names from a table at its start. The reader of files resolves those.
 */
export const TEMPLATE_HASH_PACKED = 29;
const TEMPLATE_HASH_PLAIN = 31;
const NAMES_PACKED = 0;
const NAMES_PLAIN = 1;

function readPlainTemplateHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  for (const name of readNames(input)) visitor.field(name, input.string(), 0);
}

function readPackedTemplateHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  const names = readNames(input);
  const values = rows.listpack(input.string());
  values.next();
  for (const name of names) {
    const value = values.next();
    if (value.done === true) throw new RdbValueError("a hash has fewer values than its template");
    visitor.field(name, value.value, 0);
  }
  if (values.next().done !== true)
    throw new RdbValueError("a hash has more values than its template");
}

/** Advances the input past the names at once, but decodes them lazily, so that they are never all in memory. */
function readNames(input: ValueInput): Iterable<Buffer> {
  const form = input.length();
  if (form === NAMES_PACKED) return rows.listpack(input.string());
  if (form !== NAMES_PLAIN) throw new RdbValueError("the names of a template have an unknown form");
  const count = input.count();
  const names = input.fork();
  for (let left = count; left > 0; left -= 1) input.string();
  return (function* () {
    for (let left = count; left > 0; left -= 1) yield names.string();
  })();
}

type ReadValue = (input: ValueInput, visitor: ValueVisitor) => void;

/** A textual score starts with its length; these lengths mark special values. */
const TEXT_NAN = 253;
const TEXT_INFINITY = 254;
const TEXT_MINUS_INFINITY = 255;

/** The container types of a quicklist node. */
const NODE_PLAIN = 1;
const NODE_PACKED = 2;

/** Only the release candidates of Redis 7.4 gave this type another meaning. */
export const VALKEY_EXPIRING_HASH = 22;

export const EXPIRING_PACKED_SET = 34;
export const EXPIRING_SET = 35;

const READERS: Readonly<Record<number, ReadValue>> = {
  0: (input, visitor) => visitor.string(input.string()),
  1: readList,
  2: readSet,
  3: (input, visitor) => readSortedSet(input, visitor, textScore),
  4: readHash,
  5: (input, visitor) => readSortedSet(input, visitor, (scores) => scores.take(8).readDoubleLE(0)),
  [MODULE_VALUE]: readModuleValue,
  9: packedHash(rows.zipmap),
  10: packedList(rows.ziplist),
  11: packedSet(rows.integerSet),
  12: packedSortedSet(rows.ziplist),
  13: packedHash(rows.ziplist),
  14: readOldNodes,
  16: packedHash(rows.listpack),
  17: packedSortedSet(rows.listpack),
  18: readNodes,
  20: packedSet(rows.listpack),
  [VALKEY_EXPIRING_HASH]: readValkeyHash,
  24: readExpiringHash,
  25: readExpiringPackedHash,
  [TEMPLATE_HASH_PACKED]: readPackedTemplateHash,
  [TEMPLATE_HASH_PLAIN]: readPlainTemplateHash,
  [EXPIRING_PACKED_SET]: readExpiringPackedSet,
  [EXPIRING_SET]: readExpiringSet,
  ...Object.fromEntries([...STREAM_VERSIONS].map(([type, version]) => [type, stream(version)])),
};

/** True for the module type too, although only some modules are supported. */
export function isKnownValueType(type: number): boolean {
  return READERS[type] !== undefined;
}

/** Whether the value's type, and its module if it has one, are supported. */
export function isKnownValue(encoded: Buffer): boolean {
  return (
    isKnownValueType(encoded[0]) &&
    (encoded[0] !== MODULE_VALUE || MODULE_READERS.has(moduleOf(encoded)))
  );
}

/** Throws RdbValueError if the value is truncated, corrupt or of an unknown type. */
export function readValue(type: number, input: ValueInput, visitor: ValueVisitor): void {
  const read = READERS[type];
  if (read === undefined) throw new RdbValueError(`values of type ${type} are not known`);
  read(input, visitor);
}

function readList(input: ValueInput, visitor: ValueVisitor): void {
  visitor.list();
  for (let left = input.count(); left > 0; left -= 1) input.element(visitor);
}

function readSet(input: ValueInput, visitor: ValueVisitor): void {
  visitor.set();
  for (let left = input.count(); left > 0; left -= 1) visitor.member(input.string(), 0);
}

function readSortedSet(
  input: ValueInput,
  visitor: ValueVisitor,
  score: (input: ValueInput) => number,
): void {
  visitor.sortedSet();
  for (let left = input.count(); left > 0; left -= 1) {
    visitor.scored(input.string(), checkedScore(score(input)));
  }
}

function readHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  for (let left = input.count(); left > 0; left -= 1) {
    visitor.field(input.string(), input.string(), 0);
  }
}

function textScore(input: ValueInput): number {
  const [length] = input.take(1);
  if (length === TEXT_NAN) return NaN;
  if (length === TEXT_INFINITY) return Infinity;
  if (length === TEXT_MINUS_INFINITY) return -Infinity;
  return numberOf(input.take(length));
}

function checkedScore(score: number): number {
  if (Number.isNaN(score)) throw new RdbValueError("a score is no number");
  return score;
}

/** Parses a number as Redis prints it. */
function numberOf(text: Buffer): number {
  const word = text.toString("latin1");
  if (word === "inf" || word === "-inf") return word === "inf" ? Infinity : -Infinity;
  return /^[-+0-9.e]+$/u.test(word) ? Number(word) : NaN;
}

function packedList(row: rows.PackedRow): ReadValue {
  return (input, visitor) => {
    visitor.list();
    for (const element of row(input.string())) visitor.element(element, 0, element.length);
  };
}

function packedSet(row: rows.PackedRow): ReadValue {
  return (input, visitor) => {
    visitor.set();
    for (const member of row(input.string())) visitor.member(member, 0);
  };
}

function packedSortedSet(row: rows.PackedRow): ReadValue {
  return (input, visitor) => {
    visitor.sortedSet();
    for (const [member, score] of groupsOf(row(input.string()), 2)) {
      visitor.scored(member, checkedScore(numberOf(score)));
    }
  };
}

function packedHash(row: rows.PackedRow): ReadValue {
  return (input, visitor) => {
    visitor.hash();
    for (const [name, value] of groupsOf(row(input.string()), 2)) visitor.field(name, value, 0);
  };
}

function stream(version: number): ReadValue {
  return (input, visitor) => readStream(input, visitor, version);
}

function readOldNodes(input: ValueInput, visitor: ValueVisitor): void {
  visitor.list();
  for (let left = input.count(); left > 0; left -= 1) {
    for (const element of rows.ziplist(input.string())) visitor.element(element, 0, element.length);
  }
}

function readNodes(input: ValueInput, visitor: ValueVisitor): void {
  visitor.list();
  for (let left = input.count(); left > 0; left -= 1) {
    const kind = input.length();
    const node = input.string();
    if (kind === NODE_PLAIN) visitor.element(node, 0, node.length);
    else if (kind !== NODE_PACKED)
      throw new RdbValueError("a part of a list is of an unknown kind");
    else {
      for (const cells = new rows.ListpackCursor(node); cells.next();) {
        if (cells.integer === null) visitor.element(node, cells.start, cells.end);
        else visitInteger(cells.integer, visitor);
      }
    }
  }
}

/** Valkey 9: each field is followed by its expiry, or by -1 for none. */
function readValkeyHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  for (let left = input.count(); left > 0; left -= 1) {
    const name = input.string();
    const value = input.string();
    const expiry = input.take(8).readBigInt64LE(0);
    visitor.field(name, value, expiry === -1n ? 0 : Math.max(timeOf(expiry), 1));
  }
}

/** Redis 7.4: the earliest expiry, then each field with its expiry's offset from that plus 1, or 0 for none. */
function readExpiringHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  const earliestMs = timeOf(input.take(8).readBigInt64LE(0));
  for (let left = input.count(); left > 0; left -= 1) {
    const later = input.length();
    visitor.field(input.string(), input.string(), later === 0 ? 0 : earliestMs + later - 1);
  }
}

/** The same in one listpack of name, value, and expiry or 0. */
function readExpiringPackedHash(input: ValueInput, visitor: ValueVisitor): void {
  visitor.hash();
  input.take(8);
  for (const [name, value, expiry] of groupsOf(rows.listpack(input.string()), 3))
    visitor.field(name, value, timeOfText(expiry));
}

/** Redis 8.12: sets have the same two layouts, without values. */
function readExpiringSet(input: ValueInput, visitor: ValueVisitor): void {
  visitor.set();
  const earliestMs = timeOf(input.take(8).readBigInt64LE(0));
  for (let left = input.count(); left > 0; left -= 1) {
    const later = input.length();
    visitor.member(input.string(), later === 0 ? 0 : earliestMs + later - 1);
  }
}

function readExpiringPackedSet(input: ValueInput, visitor: ValueVisitor): void {
  visitor.set();
  input.take(8);
  for (const [member, expiry] of groupsOf(rows.listpack(input.string()), 2))
    visitor.member(member, timeOfText(expiry));
}

function timeOfText(text: Buffer): number {
  const word = text.toString("latin1");
  if (!/^\d{1,16}$/u.test(word)) throw new RdbValueError("a time is no number");
  return timeOf(BigInt(word));
}

function timeOf(ms: bigint): number {
  if (ms < 0n || ms > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new RdbValueError("a time is beyond all limits");
  }
  return Number(ms);
}

function* groupsOf(strings: Iterable<Buffer>, size: number): Generator<Buffer[]> {
  let group: Buffer[] = [];
  for (const string of strings) {
    group.push(string);
    if (group.length === size) {
      yield group;
      group = [];
    }
  }
  if (group.length > 0) throw new RdbValueError("the last part of a collection is not whole");
}
