/**
 * A `Reply` that builds Lua values directly, without encoding RESP. Scripts use RESP2 until they select RESP3; in RESP2, null becomes false
 * and doubles become strings.
 */
import { addEffort } from "../../commands/effort.ts";
import { formatScore } from "../../resp/double.ts";
import { byteString, writeByteString } from "../../resp/byte-strings.ts";
import type { Reply } from "../../resp/reply.ts";
import { CharacterFinder } from "../../lua/values/character-classes.ts";
import { ENTRY_BYTES, meter } from "../../lua/values/meter.ts";
import { LuaTable, type LuaValue } from "../../lua/index.ts";
import type { Budget } from "../budget/budget.ts";
import { asCString } from "../../commands/registry/refusal.ts";
import { hashString } from "../../lua/values/table-layout.ts";

const OK_HASH: number = hashString("ok");
const ERR_HASH: number = hashString("err");
/** Redis sets this field, visibly to scripts, on errors that its statistics have already counted. */
const COUNTED = "ignore_error_stats_update";
const COUNTED_HASH: number = hashString(COUNTED);

const NOT_ASCII = new CharacterFinder(/[\u0080-\uFFFF]/);

/** A list, map or set that is still being filled. */
interface Open {
  readonly table: LuaTable;
  readonly kind: "list" | "map" | "set";
  left: number;
  /** The key whose value comes next. */
  key: LuaValue;
}

/** The steps charged for each value in a command's reply. */
const VALUE_STEPS = 8;

export class LuaReply implements Reply {
  protocol: 2 | 3 = 2;
  formatDouble: (value: number) => string = formatScore;
  value: LuaValue = undefined;
  /** Null unless the entire reply is an error. */
  errorText: string | null = null;
  readonly #open: Open[] = [];
  #floorBytes = -Infinity;
  /** What the meter showed when the reply began. */
  #startBytes = 0;
  #budget: Budget | undefined;
  hasOverflowed = false;

  /** Starts a reply that may use `bytesLeft` of the script's memory. The excess is dropped, because a command must not stop halfway. */
  begin(bytesLeft: number, budget?: Budget): void {
    this.value = undefined;
    this.errorText = null;
    this.hasOverflowed = false;
    if (this.#open.length > 0) this.#open.length = 0;
    this.#startBytes = meter.bytesLeft;
    this.#floorBytes = meter.bytesLeft - bytesLeft;
    this.#budget = budget;
  }

  ok(): void {
    if (this.#hasRoom(2)) this.#put(LuaTable.ofField("ok", OK_HASH, "OK"));
  }

  simple(text: string): void {
    if (!this.#hasRoom(text.length)) return;
    this.#put(LuaTable.ofField("ok", OK_HASH, text.replace(/[\r\n]/g, " ")));
  }

  error(text: string): void {
    if (!this.#hasRoom(text.length)) return;
    // The text may quote arguments that consist entirely of line breaks, each of which is replaced below.
    addEffort(text.length * 4);
    // The error replaces a set that the command began before it checked its keys.
    if (this.#open.at(-1)?.left === Infinity) this.#open.length = 0;
    this.#put(errorTable(text.replace(/(?<![\r\n])[\r\n]+$/, "").replace(/[\r\n]/g, " "), true));
    this.errorText = this.#open.length === 0 ? text : null;
  }

  integer(value: number | bigint): void {
    this.#put(Number(value));
  }

  bulk(bytes: Uint8Array): void {
    this.bulkRange(bytes, 0, bytes.length);
  }

  bulkRange(buffer: Uint8Array, start: number, end: number): void {
    if (!this.#hasRoom(end - start)) return;
    this.#put(byteString(buffer, start, end));
  }

  bulkText(text: string): void {
    if (NOT_ASCII.isIn(text)) this.bulk(Buffer.from(text));
    else if (this.#hasRoom(text.length)) this.#put(text);
  }

  nullBulk(): void {
    this.#put(this.protocol === 3 ? undefined : false);
  }

  nullArray(): void {
    this.nullBulk();
  }

  array(length: number): void {
    if (this.hasOverflowed) return;
    const table = new LuaTable();
    this.#put(table);
    this.#enter({ table, kind: "list", left: length, key: 1 });
  }

  map(pairs: number): void {
    if (this.protocol === 2) this.array(2 * pairs);
    else this.#wrapped("map", 2 * pairs);
  }

  set(length: number): void {
    if (this.protocol === 2) this.array(length);
    else this.#wrapped("set", length);
  }

  beginSet(): number {
    this.set(Infinity);
    return this.#open.length;
  }

  endSet(): void {
    this.#open.pop();
  }

  push(length: number): void {
    this.array(length);
  }

  double(value: number): void {
    if (this.protocol === 3) this.#single("double", value);
    else this.decimal(this.formatDouble(value));
  }

  decimal(text: string): void {
    if (this.protocol === 2) this.bulkText(text);
    else this.#single("double", parseDecimal(text));
  }

  boolean(value: boolean): void {
    if (this.protocol === 3) this.#put(value);
    else this.#put(value ? 1 : 0);
  }

  bigNumber(digits: string): void {
    if (this.protocol === 2) this.bulkText(digits);
    else this.#single("big_number", digits);
  }

  verbatim(format: string, text: string | Uint8Array): void {
    const bytes = typeof text === "string" ? Buffer.from(text) : text;
    if (this.protocol === 2) return this.bulk(bytes);
    if (!this.#hasRoom(bytes.length)) return;
    const verbatim = new LuaTable();
    verbatim.set("string", Buffer.from(bytes).toString("latin1"));
    verbatim.set("format", format);
    this.#single("verbatim_string", verbatim);
  }

  #single(field: string, value: LuaValue): void {
    const table = new LuaTable();
    table.set(field, value);
    this.#put(table);
  }

  #wrapped(kind: "map" | "set", length: number): void {
    if (this.hasOverflowed) return;
    const table = new LuaTable();
    this.#single(kind, table);
    this.#enter({ table, kind, left: length, key: undefined });
  }

  #enter(open: Open): void {
    if (open.left > 0) this.#open.push(open);
  }

  /**
   * Deducts a string from the script's meter, and returns false if the reply is now too large. The script is stopped
   * only after the command has ended.
   */
  #hasRoom(bytes: number): boolean {
    if (this.hasOverflowed) return false;
    meter.bytesLeft -= bytes + ENTRY_BYTES;
    meter.stepsLeft -= 1 + (bytes >>> 6);
    if (meter.bytesLeft < this.#floorBytes) this.#overflow();
    return !this.hasOverflowed;
  }

  /** The reply has used up its room. It goes on if the script's garbage makes more. */
  #overflow(): void {
    const budget = this.#budget;
    if (!this.hasOverflowed && budget?.collector) {
      budget.collector.collect();
      this.#floorBytes = this.#startBytes - budget.memoryLeftBytes;
    }
    this.hasOverflowed ||= meter.bytesLeft < this.#floorBytes;
  }

  #put(value: LuaValue): void {
    meter.stepsLeft -= VALUE_STEPS;
    if (meter.budget !== null && meter.bytesLeft < this.#floorBytes) this.#overflow();
    const { length } = this.#open;
    if (length === 0) this.value = value;
    else if (!this.hasOverflowed) this.#fill(this.#open[length - 1], value);
  }

  /** Adds a value to the innermost open list, map or set. */
  #fill(open: Open, value: LuaValue): void {
    const { table, kind, key } = open;
    if (kind === "list") {
      // Only RESP3 has nil elements.
      if (this.protocol === 2) table.append((key as number) - 1, value);
      else table.set(key, value);
      open.key = (key as number) + 1;
    } else if (kind === "set") table.set(value, true);
    else if (key === undefined) open.key = value;
    else {
      table.set(key, value);
      open.key = undefined;
    }
    open.left--;
    if (open.left === 0) this.#open.pop();
  }
}

/** The table that `redis.pcall` returns and `redis.call` raises. `text` begins with its code ("ERR ..."). */
export function errorTable(text: string, isCounted: boolean): LuaTable {
  const table = new LuaTable();
  table.setString("err", ERR_HASH, text);
  if (isCounted) table.setString(COUNTED, COUNTED_HASH, true);
  return table;
}

/** Whether this is a command's error, which the statistics have already counted. */
export function isCountedError(value: LuaValue): boolean {
  return value instanceof LuaTable && value.getString(COUNTED, COUNTED_HASH) === true;
}

function parseDecimal(text: string): number {
  if (text === "nan") return NaN;
  return text.endsWith("inf") ? (text.startsWith("-") ? -Infinity : Infinity) : Number(text);
}

// Converts a Lua value to a reply as Redis does. Numbers are truncated, lists end at their first nil, and tables with special fields
// represent the RESP types that Lua lacks ({ok = ...}, {err = ...}, {double = ...}, {map = ...}).

/** The nesting limit of tables. Redis returns the same error at a depth of some thousands, or crashes. */
export const DEPTH_MAX = 500;
const TOO_DEEP = "ERR reached lua stack limit";
const SHORT_BYTES_MAX = 1024;
const short = Buffer.allocUnsafeSlow(SHORT_BYTES_MAX);
const INT64_MIN = -(2n ** 63n);

/** `protocol` is the version selected by `redis.setresp`, which determines how booleans are converted. */
export function replyWithValue(reply: Reply, value: LuaValue, protocol: 2 | 3, depth = 0): void {
  if (typeof value === "string") answerText(reply, value);
  else if (typeof value === "number") answerNumber(reply, value);
  else if (typeof value === "boolean") answerBoolean(reply, value, protocol);
  else if (!(value instanceof LuaTable)) reply.nullBulk();
  else if (depth === DEPTH_MAX) reply.error(TOO_DEEP);
  else if (!answerSpecial(reply, value, protocol, depth)) {
    const length = listLength(value);
    reply.array(length);
    for (let at = 1; at <= length; at++) replyWithValue(reply, value.get(at), protocol, depth + 1);
  }
}

/** Short strings, the common case, reuse one buffer. */
function answerText(reply: Reply, text: string): void {
  if (text.length > SHORT_BYTES_MAX) return reply.bulk(Buffer.from(text, "latin1"));
  writeByteString(text, short, 0);
  reply.bulkRange(short, 0, text.length);
}

function answerNumber(reply: Reply, value: number): void {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) reply.integer(whole);
  // A value outside the int64 range becomes INT64_MIN, as the conversion does on x86-64.
  else reply.integer(Math.abs(whole) < 2 ** 63 ? BigInt(whole) : INT64_MIN);
}

function answerBoolean(reply: Reply, value: boolean, protocol: 2 | 3): void {
  if (protocol === 3) reply.boolean(value);
  else if (value) reply.integer(1);
  else reply.nullBulk();
}

/** False when the table is a list. */
function answerSpecial(reply: Reply, table: LuaTable, protocol: 2 | 3, depth: number): boolean {
  if (table.hashSize === 0) return false;
  let field: LuaValue;
  if (typeof (field = table.get("err")) === "string") reply.error(asCString(field));
  else if (typeof (field = table.get("ok")) === "string") reply.simple(asCString(field));
  else if (typeof (field = table.get("double")) === "number") reply.double(field);
  else if (typeof (field = table.get("big_number")) === "string")
    reply.bigNumber(field.replace(/[\r\n]/g, " "));
  else if (!answerVerbatim(reply, table.get("verbatim_string")))
    return answerEntries(reply, table, protocol, depth);
  return true;
}

function answerVerbatim(reply: Reply, verbatim: LuaValue): boolean {
  if (!(verbatim instanceof LuaTable)) return false;
  const format = verbatim.get("format");
  const text = verbatim.get("string");
  if (typeof format !== "string" || typeof text !== "string") return false;
  reply.verbatim(format.slice(0, 3).padEnd(3), Buffer.from(text, "latin1"));
  return true;
}

function answerEntries(reply: Reply, table: LuaTable, protocol: 2 | 3, depth: number): boolean {
  const map = table.get("map");
  const set = map instanceof LuaTable ? undefined : table.get("set");
  const entries = map instanceof LuaTable ? map : set;
  if (!(entries instanceof LuaTable)) return false;
  const all = entriesOf(entries);
  if (entries === map) reply.map(all.length);
  else reply.set(all.length);
  for (const [key, value] of all) {
    replyWithValue(reply, key, protocol, depth + 1);
    if (entries === map) replyWithValue(reply, value, protocol, depth + 1);
  }
  return true;
}

function listLength(table: LuaTable): number {
  let length = 0;
  while (table.get(length + 1) !== undefined) length++;
  return length;
}

/** Keys and values in the order of `pairs`. */
export function entriesOf(table: LuaTable): readonly (readonly [key: LuaValue, value: LuaValue])[] {
  const entries: [LuaValue, LuaValue][] = [];
  for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
    entries.push([table.keyAt(at), table.valueAt(at)]);
  }
  return entries;
}

// Measures the reply that `replyWithValue` would produce from a Lua value. A script can cheaply build a table that contains itself twice,
// or one long string a thousand times, and a reply cannot be withdrawn once it has begun.

/** A script can exceed this only by referencing a value more than once. */
export const REPLY_BYTES_MAX: number = 512 * 1024 * 1024;
/** Overheads besides the bytes of strings, weighted by the time that they take to encode. */
const VALUE_BYTES = 16;
const LIST_BYTES = 128;
const FIELDS_BYTES = 256;
const PLACE_BYTES = 8;

type Field = readonly [name: string, hash: number];
const field = (name: string): Field => [name, hashString(name)];
const [ERR, OK, DOUBLE, BIG_NUMBER] = ["err", "ok", "double", "big_number"].map(field);
const [MAP, SET, VERBATIM] = ["map", "set", "verbatim_string"].map(field);

/** Counting stops above `REPLY_BYTES_MAX`. */
export function replyBytes(value: LuaValue): number {
  return REPLY_BYTES_MAX - roomBehind(value, REPLY_BYTES_MAX, 0);
}

/** Returns `roomBytes` minus the size of the value, and stops counting once that is negative. */
function roomBehind(value: LuaValue, roomBytes: number, depth: number): number {
  if (!(value instanceof LuaTable)) return roomBytes - VALUE_BYTES - lengthOf(value);
  let left = roomBytes - LIST_BYTES;
  if (depth === DEPTH_MAX) return left;
  if (value.hashSize > 0) {
    left -= FIELDS_BYTES + value.hashSize * PLACE_BYTES;
    const verbatim = valueOf(value, VERBATIM);
    if (verbatim instanceof LuaTable) left -= verbatim.hashSize * PLACE_BYTES;
    const single = singleOf(value, verbatim);
    if (single !== undefined) return left - lengthOf(single);
    const map = valueOf(value, MAP);
    const entries = map instanceof LuaTable ? map : valueOf(value, SET);
    if (entries instanceof LuaTable)
      return roomBehindEntries(entries, entries === map, left, depth);
  }
  for (let at = 1; left >= 0; at++) {
    const element = value.get(at);
    if (element === undefined) break;
    left = roomBehind(element, left, depth + 1);
  }
  return left;
}

function roomBehindEntries(
  table: LuaTable,
  isMap: boolean,
  roomBytes: number,
  depth: number,
): number {
  let left = roomBytes - (table.arraySize + table.hashSize) * PLACE_BYTES;
  for (let at = table.entryFrom(0); at >= 0 && left >= 0; at = table.entryAfter(at)) {
    left = roomBehind(table.keyAt(at), left, depth + 1);
    if (isMap) left = roomBehind(table.valueAt(at), left, depth + 1);
  }
  return left;
}

/** The scalar that a special table such as {err = ...} represents, regardless of its other fields. */
function singleOf(table: LuaTable, verbatim: LuaValue): string | number | undefined {
  const text = textOf(valueOf(table, ERR)) ?? textOf(valueOf(table, OK));
  if (text !== undefined) return text;
  const double = valueOf(table, DOUBLE);
  if (typeof double === "number") return double;
  const isVerbatim = verbatim instanceof LuaTable && typeof verbatim.get("format") === "string";
  return (
    textOf(valueOf(table, BIG_NUMBER)) ?? (isVerbatim ? textOf(verbatim.get("string")) : undefined)
  );
}

function textOf(value: LuaValue): string | undefined {
  return typeof value === "string" ? value : undefined;
}

function valueOf(table: LuaTable, named: Field): LuaValue {
  return table.getString(named[0], named[1]);
}

function lengthOf(value: LuaValue): number {
  return typeof value === "string" ? value.length : 0;
}
