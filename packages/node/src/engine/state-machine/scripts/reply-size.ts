/**
 * Measures the reply that `value-reply.ts` would produce from a Lua value. A script can cheaply build a table that contains itself twice,
 * or one long string a thousand times, and a reply cannot be withdrawn once it has begun.
 */
import { LuaTable, type LuaValue } from "../../lua/index.ts";
import { hashString } from "../../lua/values/string-hash.ts";
import { DEPTH_MAX } from "./value-reply.ts";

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
