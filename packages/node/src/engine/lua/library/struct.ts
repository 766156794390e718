import { toInteger } from "../machine/native-call.ts";
import { type LuaCall, type NativeFunction } from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import { checkLength, spendSteps, spendString, spendWork } from "../values/meter.ts";
import type { LuaValue } from "../values/value.ts";
import {
  doubleBytes,
  floatBytes,
  integerBytes,
  readDouble,
  readFloat,
  readInteger,
} from "./byte-order.ts";
import { parseNumber } from "../numbers/parse-number.ts";

const MAX_INT = 2 ** 31 - 1;
const INTEGER_SIZE_MAX = 32;
const ALIGNMENT = 8;
const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  B: 1,
  h: 2,
  H: 2,
  l: 8,
  L: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1,
};
const INTEGERS = "bBhHlLTiI";

/** The `struct` library, which packs values in C's memory layout. */
export const structFunctions: Readonly<Record<string, NativeFunction>> = {
  pack: (call) => pack(call),
  unpack: (call) => unpack(call),
  size: (call) => {
    const format = new StructFormat(call);
    let position = 0;
    while (format.next(position)) {
      position += format.padding;
      if (format.option === "s") call.failArgument(1, "option 's' has no fixed size");
      if (format.option === "c" && format.size === 0) {
        call.failArgument(1, "option 'c0' has no fixed size");
      }
      if (!/[\da-z]/i.test(format.option)) format.control();
      position += format.size;
    }
    return position;
  },
};

/** Iterates over the options of a format string. */
class StructFormat {
  option = "";
  size = 0;
  /** Alignment bytes before the value. */
  padding = 0;
  isBigEndian = false;
  readonly #call: LuaCall;
  readonly #text: string;
  #alignment = 1;
  #at = 0;

  constructor(call: LuaCall) {
    this.#call = call;
    this.#text = call.string(1).split("\0", 1)[0];
  }

  /** Returns false at the end. */
  next(position: number): boolean {
    if (this.#at >= this.#text.length) return false;
    spendSteps(5);
    this.option = this.#text[this.#at];
    this.#at++;
    this.size = this.#sizeOf(this.option);
    const unit = Math.min(this.size, this.#alignment);
    const hasPadding = this.size > 0 && this.option !== "c";
    this.padding = hasPadding ? (unit - (position & (unit - 1))) & (unit - 1) : 0;
    return true;
  }

  /** Handles options without a value: byte order, alignment and spaces. */
  control(): void {
    switch (this.option) {
      case " ":
        return;
      case ">":
        this.isBigEndian = true;
        return;
      case "<":
        this.isBigEndian = false;
        return;
      case "!": {
        const alignment = this.#number(ALIGNMENT);
        if (alignment <= 0 || (alignment & (alignment - 1)) !== 0) {
          this.#call.fail(`alignment ${alignment} is not a power of 2`);
        }
        this.#alignment = alignment;
        return;
      }
      default:
        this.#call.failArgument(1, `invalid format option '${this.option}'`);
    }
  }

  /** Converts between big-endian and the selected byte order. */
  ordered(bytes: string): string {
    if (this.isBigEndian) return bytes;
    let reversed = "";
    for (let at = bytes.length - 1; at >= 0; at--) reversed += bytes[at];
    return reversed;
  }

  #sizeOf(option: string): number {
    if (option === "c") return this.#number(1);
    if (option !== "i" && option !== "I") return SIZES[option] ?? 0;
    const size = this.#number(4);
    if (size > INTEGER_SIZE_MAX) {
      this.#call.fail(`integral size ${size} is larger than limit of ${INTEGER_SIZE_MAX}`);
    }
    return size;
  }

  #number(otherwise: number): number {
    const digits = /^\d*/.exec(this.#text.slice(this.#at, this.#at + 20))![0];
    if (digits === "") return otherwise;
    if (Number(digits) > MAX_INT) this.#call.fail("integral size overflow");
    this.#at += digits.length;
    return Number(digits);
  }
}

function pack(call: LuaCall): string {
  const format = new StructFormat(call);
  let argument = 1;
  let packed = "";
  while (format.next(packed.length)) {
    packed += "\0".repeat(format.padding);
    const { option, size } = format;
    if (INTEGERS.includes(option)) {
      argument++;
      expect(call, argument, "number");
      packed += format.ordered(integerBytes(toBits(call.number(argument)), size));
    } else if (option === "x") packed += "\0";
    else if (option === "f" || option === "d") {
      argument++;
      expect(call, argument, "number");
      const value = call.number(argument);
      packed += format.ordered(option === "f" ? floatBytes(value) : doubleBytes(value));
    } else if (option === "c" || option === "s") {
      argument++;
      expect(call, argument, "string");
      const text = call.string(argument);
      const length = size === 0 ? text.length : size;
      // The C library increments the argument index before this check.
      if (text.length < length) call.failArgument(argument + 1, "string too short");
      packed += text.slice(0, length) + (option === "s" ? "\0" : "");
    } else format.control();
    spendString(size);
    checkLength(packed.length);
  }
  spendString(packed.length);
  return packed;
}

/** The C library reports a missing argument as nil. */
function expect(call: LuaCall, argument: number, type: string): void {
  if (argument > call.count) call.failArgument(argument, `${type} expected, got nil`);
}

/** Converts a double to uint64 as C does. */
function toBits(value: number): bigint {
  if (Number.isNaN(value)) return 2n ** 63n;
  if (value < 2 ** 63) return BigInt.asUintN(64, BigInt(toInteger(value)));
  return value < 2 ** 64 ? BigInt(value) : 0n;
}

function unpack(call: LuaCall): readonly LuaValue[] {
  const format = new StructFormat(call);
  const data = call.string(2);
  const start = call.optionalInteger(3, 1);
  if (start === 0) call.failArgument(3, "offset must be 1 or greater");
  // The C library treats a negative offset as a huge unsigned one.
  let position = start < 0 ? Infinity : start - 1;
  const values: LuaValue[] = [];
  while (format.next(position)) {
    position += format.padding;
    const { option } = format;
    let { size } = format;
    const check = (): void => {
      if (size > data.length || position > data.length - size) {
        call.failArgument(2, "data string too short");
      }
    };
    check();
    if (values.length + call.count + 2 > STACK_VALUES_MAX) {
      call.fail("stack overflow (too many results)");
    }
    if (INTEGERS.includes(option)) {
      const bytes = format.ordered(data.slice(position, position + size));
      values.push(fromBits(readInteger(bytes, 0, size), size, option !== option.toUpperCase()));
    } else if (option === "f" || option === "d") {
      const bytes = format.ordered(data.slice(position, position + size));
      values.push(option === "f" ? readFloat(bytes, 0) : readDouble(bytes, 0));
    } else if (option === "c") {
      if (size === 0) {
        const previous = values.pop();
        if (typeof previous === "string") spendWork(previous.length >>> 3);
        const length = typeof previous === "string" ? parseNumber(previous) : previous;
        if (typeof length !== "number") call.fail("format 'c0' needs a previous size");
        size = length < 0 ? Infinity : Math.trunc(length);
        check();
      }
      values.push(data.slice(position, position + size));
    } else if (option === "s") {
      const end = data.indexOf("\0", position);
      if (end < 0) spendWork((data.length - position) >>> 7);
      if (end < 0) call.fail("unfinished string in data");
      values.push(data.slice(position, end));
      size = end - position + 1;
    } else if (option !== "x") format.control();
    spendString(size);
    position += size;
  }
  return [...values, position + 1];
}

/** Integers wider than 64 bits keep their low bits. */
function fromBits(value: bigint, size: number, isSigned: boolean): number {
  const bits = BigInt.asUintN(64, value);
  return Number(isSigned && size > 0 ? BigInt.asIntN(Math.min(size, 8) * 8, bits) : bits);
}
