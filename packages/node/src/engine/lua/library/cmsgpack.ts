import { nativeFunction, type LuaCall, type NativeFunction } from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import { checkLength, spendSteps, spendString, spendPieces } from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";
import { doubleBytes, floatBytes, integerBytes } from "./byte-order.ts";
import { MessageReader } from "./message-reader.ts";

/** Tables nested deeper are encoded as nil. */
const DEPTH_MAX = 16;
const INTEGER_LIMIT = 2 ** 63;

const functions: Readonly<Record<string, NativeFunction>> = {
  pack: (call) => {
    if (call.count === 0) call.failArgument(0, "MessagePack pack needs input.");
    let packed = "";
    for (let index = 1; index <= call.count; index++) packed += encode(call, call.get(index), 0);
    spendString(packed.length);
    return packed;
  },
  unpack: (call) => decode(call, 0, 0),
  unpack_one: (call) => decode(call, 1, call.optionalInteger(2, 0)),
  unpack_limit: (call) => {
    const limit = call.integer(2);
    return decode(call, limit, call.optionalInteger(3, 0));
  },
};

/** `cmsgpack`, version 0.4.0. */
export function cmsgpackTable(): LuaTable {
  const table = new LuaTable();
  for (const [name, native] of Object.entries(functions)) table.set(name, nativeFunction(native));
  table.set("_NAME", "cmsgpack");
  table.set("_VERSION", "lua-cmsgpack 0.4.0");
  table.set("_COPYRIGHT", "Copyright (C) 2012, Salvatore Sanfilippo");
  table.set("_DESCRIPTION", "MessagePack C implementation for Lua");
  return table;
}

function encode(call: LuaCall, value: LuaValue, depth: number): string {
  spendSteps(1);
  spendPieces(2);
  if (typeof value === "string") return encodeString(value);
  if (typeof value === "number") return encodeNumber(value);
  if (typeof value === "boolean") return value ? "\xc3" : "\xc2";
  if (!(value instanceof LuaTable) || depth === DEPTH_MAX) return "\xc0";
  let packed: string;
  if (isArray(value)) {
    const { length } = value;
    packed = header(length, 0x90, 0xdc);
    for (let index = 1; index <= length; index++) {
      packed += encode(call, call.index(value, index), depth + 1);
      checkLength(packed.length);
    }
    return packed;
  }
  let count = 0;
  packed = "";
  for (let at = value.entryFrom(0); at >= 0; at = value.entryAfter(at)) {
    count++;
    packed += encode(call, value.keyAt(at), depth + 1) + encode(call, value.valueAt(at), depth + 1);
    checkLength(packed.length);
  }
  return header(count, 0x80, 0xde) + packed;
}

/** Whether the keys are exactly 1 to n. */
function isArray(table: LuaTable): boolean {
  let largest = 0;
  let count = 0;
  for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
    spendSteps(1);
    const key = table.keyAt(at);
    if (typeof key !== "number" || key <= 0 || (key | 0) !== key) return false;
    largest = Math.max(largest, key);
    count++;
  }
  return largest === count;
}

function header(count: number, short: number, long: number): string {
  if (count <= 15) return String.fromCharCode(short | count);
  return count <= 0xff_ff
    ? String.fromCharCode(long) + integerBytes(BigInt(count), 2)
    : String.fromCharCode(long + 1) + integerBytes(BigInt(count), 4);
}

function encodeString(text: string): string {
  spendString(text.length);
  const { length } = text;
  if (length < 32) return String.fromCharCode(0xa0 | length) + text;
  if (length <= 0xff) return `\xd9${String.fromCharCode(length)}${text}`;
  return length <= 0xff_ff
    ? `\xda${integerBytes(BigInt(length), 2)}${text}`
    : `\xdb${integerBytes(BigInt(length), 4)}${text}`;
}

function encodeNumber(value: number): string {
  const fits = value >= -INTEGER_LIMIT && value < INTEGER_LIMIT;
  if (fits && Number.isInteger(value)) return encodeInteger(BigInt(value));
  return Math.fround(value) === value ? `\xca${floatBytes(value)}` : `\xcb${doubleBytes(value)}`;
}

function encodeInteger(value: bigint): string {
  if (value >= -32n && value <= 127n) return integerBytes(value, 1);
  const first = value >= 0n ? 0xcc : 0xd0;
  // A negative number needs one more bit for its sign.
  const magnitude = value >= 0n ? value : 2n * -(value + 1n);
  let size = 0;
  while (size < 3 && magnitude >> BigInt(8 << size) !== 0n) size++;
  return String.fromCharCode(first + size) + integerBytes(value, 1 << size);
}

/** As `%d` prints it. */
function toInt(value: number): number {
  return Math.abs(value) < INTEGER_LIMIT ? value | 0 : 0;
}

/**
 * Decodes all values, or up to `limit` from `offset`. In that case the first result is the next offset, or -1 at the
 * end.
 */
function decode(call: LuaCall, limit: number, offset: number): readonly LuaValue[] {
  const text = call.string(1);
  if (offset < 0 || limit < 0) {
    const asked = `offset of ${toInt(offset)} and limit of ${text.length}`;
    call.fail(`Invalid request to unpack with ${asked}.`);
  }
  if (offset > text.length) {
    call.fail(`Start offset ${toInt(offset)} greater than input length ${text.length}.`);
  }
  const isAll = limit === 0 && offset === 0;
  const reader = new MessageReader(call, text, offset);
  const values: LuaValue[] = [];
  const most = isAll ? Infinity : limit;
  while (reader.at < text.length && values.length < most) {
    if (values.length + 2 > STACK_VALUES_MAX) reader.refuseMore();
    values.push(reader.read());
  }
  if (isAll) return values;
  return [reader.at === text.length ? -1 : reader.at, ...values];
}
