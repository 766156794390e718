import type { LuaCall, NativeFunction } from "../values/function.ts";

/** Adding this leaves the integer, rounded half to even, in the low bits of the double. */
const TO_BITS = 2 ** 52 + 2 ** 51;
const double = new Float64Array(1);
const doubleWords = new Int32Array(double.buffer);

function argument(call: LuaCall, index: number): number {
  double[0] = call.number(index) + TO_BITS;
  return doubleWords[0];
}

/** In the order of the C library's registration list. */
export const bitFunctions: Readonly<Record<string, NativeFunction>> = {
  tobit: (call) => argument(call, 1),
  bnot: (call) => ~argument(call, 1),
  band: (call) => fold(call, (a, b) => a & b),
  bor: (call) => fold(call, (a, b) => a | b),
  bxor: (call) => fold(call, (a, b) => a ^ b),
  lshift: (call) => shift(call, (value, count) => value << count),
  rshift: (call) => shift(call, (value, count) => (value >>> count) | 0),
  arshift: (call) => shift(call, (value, count) => value >> count),
  rol: (call) => shift(call, (value, count) => (value << count) | (value >>> (32 - count))),
  ror: (call) => shift(call, (value, count) => (value << (32 - count)) | (value >>> count)),
  bswap: (call) => {
    const value = argument(call, 1);
    const inner = ((value >>> 8) & 0xff_00) | ((value & 0xff_00) << 8);
    return (value >>> 24) | inner | (value << 24);
  },
  tohex: (call) => {
    const value = argument(call, 1);
    const wanted = call.count < 2 ? 8 : argument(call, 2);
    const digits = (value >>> 0).toString(16).padStart(8, "0");
    const count = Math.min(Math.abs(wanted), 8);
    const shown = digits.slice(8 - count);
    return wanted < 0 ? shown.toUpperCase() : shown;
  },
};

function fold(call: LuaCall, combine: (a: number, b: number) => number): number {
  let result = argument(call, 1);
  for (let index = call.count; index > 1; index--) result = combine(result, argument(call, index));
  return result;
}

function shift(call: LuaCall, move: (value: number, count: number) => number): number {
  return move(argument(call, 1), argument(call, 2) & 31);
}
