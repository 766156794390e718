import { toInteger } from "../machine/conversion.ts";
import { codeAt, isDigit, untilZero } from "../values/character-classes.ts";
import { type LuaCall, type NativeFunction } from "../values/function.ts";
import { STACK_VALUES_MAX } from "../values/limits.ts";
import { checkLength, spendSteps, spendString, spendWork } from "../values/meter.ts";
import { valueList, type LuaValue } from "../values/value.ts";
import {
  doubleBytes,
  floatBytes,
  integerBytes,
  readDouble,
  readFloat,
  readInteger,
} from "./byte-strings.ts";
import { parseNumber } from "../numbers/number-text.ts";

const MAX_INT = 2 ** 31 - 1;
const INTEGER_SIZE_MAX = 32;
const ALIGNMENT = 8;
/** A number in a format ends after this many digits. */
const DIGITS_MAX = 20;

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
  isInteger = false;
  /** Alignment bytes before the value. */
  padding = 0;
  isBigEndian = false;
  readonly #call: LuaCall;
  readonly #text: string;
  #alignment = 1;
  #at = 0;

  constructor(call: LuaCall) {
    this.#call = call;
    this.#text = untilZero(call.string(1));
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
    const { option } = this;
    if (option === ">" || option === "<") this.isBigEndian = option === ">";
    else if (option === "!") {
      const alignment = this.#number(ALIGNMENT);
      if (alignment <= 0 || (alignment & (alignment - 1)) !== 0) {
        this.#call.fail(`alignment ${alignment} is not a power of 2`);
      }
      this.#alignment = alignment;
    } else if (option !== " ") this.#call.failArgument(1, `invalid format option '${option}'`);
  }

  /** Converts between big-endian and the selected byte order. */
  ordered(bytes: string): string {
    if (this.isBigEndian) return bytes;
    let reversed = "";
    for (let at = bytes.length - 1; at >= 0; at--) reversed += bytes[at];
    return reversed;
  }

  /** Also sets `isInteger`. */
  #sizeOf(option: string): number {
    this.isInteger = false;
    if (option === "c") return this.#number(1);
    if (option === "x") return 1;
    if (option === "f") return 4;
    if (option === "d") return 8;
    this.isInteger = true;
    if (option === "b" || option === "B") return 1;
    if (option === "h" || option === "H") return 2;
    if (option === "l" || option === "L" || option === "T") return 8;
    this.isInteger = option === "i" || option === "I";
    if (!this.isInteger) return 0;
    const size = this.#number(4);
    if (size > INTEGER_SIZE_MAX) {
      this.#call.fail(`integral size ${size} is larger than limit of ${INTEGER_SIZE_MAX}`);
    }
    return size;
  }

  #number(otherwise: number): number {
    const start = this.#at;
    let value = 0;
    while (this.#at < start + DIGITS_MAX && isDigit(codeAt(this.#text, this.#at))) {
      value = value * 10 + this.#text.charCodeAt(this.#at++) - 48;
    }
    if (value > MAX_INT) this.#call.fail("integral size overflow");
    return this.#at === start ? otherwise : value;
  }
}

function pack(call: LuaCall): string {
  const format = new StructFormat(call);
  let argument = 1;
  let packed = "";
  while (format.next(packed.length)) {
    if (format.padding > 0) packed += "\0".repeat(format.padding);
    const { option, size } = format;
    if (format.isInteger) {
      expect(call, ++argument, "number");
      packed += format.ordered(integerBytes(toBits(call.number(argument)), size));
    } else if (option === "x") packed += "\0";
    else if (option === "f" || option === "d") {
      expect(call, ++argument, "number");
      const value = call.number(argument);
      packed += format.ordered(option === "f" ? floatBytes(value) : doubleBytes(value));
    } else if (option === "c" || option === "s") {
      expect(call, ++argument, "string");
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

/** An integer whose 64 bits are those of C's conversion to uint64. */
function toBits(value: number): number {
  if (value >= 2 ** 64) return 0;
  return value >= 2 ** 63 ? value : toInteger(value);
}

function unpack(call: LuaCall): readonly LuaValue[] {
  const format = new StructFormat(call);
  const data = call.string(2);
  const start = call.optionalInteger(3, 1);
  if (start === 0) call.failArgument(3, "offset must be 1 or greater");
  // The C library treats a negative offset as a huge unsigned one.
  let position = start < 0 ? Infinity : start - 1;
  const values = valueList();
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
    if (format.isInteger) {
      const bytes = format.ordered(data.slice(position, position + size));
      // A lower-case option is signed.
      values.push(readInteger(bytes, 0, size, option >= "a"));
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
  values.push(position + 1);
  return values;
}
