import { nativeFunction, type LuaCall, type NativeFunction } from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import { checkLength, spendSteps, spendString, spendPieces } from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import type { LuaValue } from "../values/value.ts";
import {
  doubleBytes,
  floatBytes,
  integerByte,
  readDouble,
  readFloat,
  readInteger,
  StringBuilder,
} from "./byte-strings.ts";
import { INTEGER_LIMIT } from "../machine/conversion.ts";

/** Maximum nesting. Redis fails at a few thousand levels, when its stack runs out. */
const DECODE_DEPTH_MAX = 1000;

/** Decodes MessagePack like `cmsgpack`, which reads unsigned 64-bit integers as signed. */
class MessageReader {
  at: number;
  readonly #call: LuaCall;
  readonly #text: string;
  #depth = 0;

  constructor(call: LuaCall, text: string, start: number) {
    this.#call = call;
    this.#text = text;
    this.at = start;
  }

  refuseMore(): never {
    const advice = "use unpack_one or unpack_limit instead.";
    return this.#call.fail(`stack overflow (too many return values at once; ${advice})`);
  }

  read(): LuaValue {
    this.#need(1);
    spendSteps(1);
    const kind = this.#text.charCodeAt(this.at);
    if (kind < 0x80) return this.#skip(1, kind);
    if (kind >= 0xe0) return this.#skip(1, kind - 0x1_00);
    if (kind >= 0xa0 && kind < 0xc0) return this.#string(1, kind & 0x1f);
    if (kind < 0x90) return this.#map(this.#skip(1, kind & 0xf));
    if (kind < 0xa0) return this.#array(this.#skip(1, kind & 0xf));
    // Containers bypass `#readLong`, which would add a stack frame per level.
    if (kind < 0xdc) return this.#readLong(kind);
    const length = this.#integer(kind % 2 === 0 ? 2 : 4, false);
    return kind < 0xde ? this.#array(length) : this.#map(length);
  }

  #readLong(kind: number): LuaValue {
    if (kind === 0xc0) return this.#skip(1, undefined);
    if (kind === 0xc2 || kind === 0xc3) return this.#skip(1, kind === 0xc3);
    if (kind === 0xca || kind === 0xcb) {
      const size = kind === 0xca ? 5 : 9;
      this.#need(size);
      return this.#skip(size, (kind === 0xca ? readFloat : readDouble)(this.#text, this.at + 1));
    }
    if (kind >= 0xcc && kind <= 0xd3) return this.#integer(1 << (kind & 3), kind >= 0xcf);
    if (kind >= 0xd9) return this.#string(0, this.#integer(1 << (kind - 0xd9), false));
    return this.#call.fail("Bad data format in input.");
  }

  #need(count: number): void {
    if (this.#text.length - this.at < count) this.#call.fail("Missing bytes in input.");
  }

  #skip<Value>(count: number, value: Value): Value {
    this.at += count;
    return value;
  }

  /** Reads the integer after the type byte. */
  #integer(size: number, isSigned: boolean): number {
    this.#need(1 + size);
    return this.#skip(1 + size, readInteger(this.#text, this.at + 1, size, isSigned));
  }

  #string(header: number, length: number): string {
    this.#need(header + length);
    spendString(length);
    const start = this.at + header;
    this.at = start + length;
    return this.#text.slice(start, this.at);
  }

  #descend(): void {
    this.#depth++;
    if (this.#depth > DECODE_DEPTH_MAX) this.refuseMore();
  }

  #array(length: number): LuaTable {
    this.#descend();
    const table = new LuaTable();
    for (let index = 1; index <= length; index++) table.set(index, this.read());
    this.#depth--;
    return table;
  }

  #map(length: number): LuaTable {
    this.#descend();
    const table = new LuaTable();
    for (let index = 0; index < length; index++) {
      const key = this.read();
      this.#call.machine.rawSet(table, key, this.read());
    }
    this.#depth--;
    return table;
  }
}

/** Tables nested deeper are encoded as nil. */
const DEPTH_MAX = 16;

const functions: Readonly<Record<string, NativeFunction>> = {
  pack: (call) => {
    if (call.count === 0) call.failArgument(0, "MessagePack pack needs input.");
    const packed = new StringBuilder();
    for (let index = 1; index <= call.count; index++) encode(packed, call.get(index), 0);
    spendString(packed.length);
    return packed.finish();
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

function encode(packed: StringBuilder, value: LuaValue, depth: number): void {
  spendSteps(1);
  spendPieces(2);
  if (typeof value === "string") encodeString(packed, value);
  else if (typeof value === "number") encodeNumber(packed, value);
  else if (typeof value === "boolean") packed.byte(value ? 0xc3 : 0xc2);
  else if (!(value instanceof LuaTable) || depth === DEPTH_MAX) packed.byte(0xc0);
  else if (isArray(value)) encodeArray(packed, value, depth + 1);
  else encodeMap(packed, value, depth + 1);
}

/** No element is nil, so `__index` never applies. */
function encodeArray(packed: StringBuilder, table: LuaTable, depth: number): void {
  const { length } = table;
  const start = packed.length;
  encodeHeader(packed, length, 0x90, 0xdc);
  for (let index = 1; index <= length; index++) {
    encode(packed, table.get(index), depth);
    checkLength(packed.length - start);
  }
}

function encodeMap(packed: StringBuilder, table: LuaTable, depth: number): void {
  encodeHeader(packed, table.countEntries(), 0x80, 0xde);
  const start = packed.length;
  for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
    encode(packed, table.keyAt(at), depth);
    encode(packed, table.valueAt(at), depth);
    checkLength(packed.length - start);
  }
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

function encodeHeader(packed: StringBuilder, count: number, short: number, long: number): void {
  if (count <= 15) packed.byte(short | count);
  else if (count <= 0xff_ff) encodeSized(packed, long, count, 2);
  else encodeSized(packed, long + 1, count, 4);
}

function encodeString(packed: StringBuilder, text: string): void {
  const { length } = text;
  spendString(length);
  if (length < 32) packed.byte(0xa0 | length);
  else encodeShortest(packed, 0xd9, length, length);
  packed.text(text);
}

function encodeNumber(packed: StringBuilder, value: number): void {
  if (!Number.isInteger(value) || value < -INTEGER_LIMIT || value >= INTEGER_LIMIT) {
    const isFloat = Math.fround(value) === value;
    packed.byte(isFloat ? 0xca : 0xcb);
    packed.text(isFloat ? floatBytes(value) : doubleBytes(value));
  } else if (value > 127) encodeShortest(packed, 0xcc, value, value);
  // A negative number needs one more bit for its sign.
  else if (value < -32) encodeShortest(packed, 0xd0, value, -2 * (value + 1));
  else packed.byte(value);
}

/** Uses the first of the types from `kind`, of 1, 2, 4 and 8 bytes, that can hold `magnitude`. */
function encodeShortest(
  packed: StringBuilder,
  kind: number,
  value: number,
  magnitude: number,
): void {
  const rank = magnitude <= 0xff ? 0 : magnitude <= 0xff_ff ? 1 : magnitude < 2 ** 32 ? 2 : 3;
  encodeSized(packed, kind + rank, value, 1 << rank);
}

/** Writes a type byte and a big-endian integer of `size` bytes. */
function encodeSized(packed: StringBuilder, kind: number, value: number, size: number): void {
  packed.byte(kind);
  for (let rank = size - 1; rank >= 0; rank--) packed.byte(integerByte(value, rank));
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
