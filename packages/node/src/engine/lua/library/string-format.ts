import { toInteger, INTEGER_LIMIT } from "../machine/conversion.ts";
import { formatExponential, formatFixed, formatGeneral } from "../numbers/number-text.ts";
import { codeAt, isDigit, untilZero } from "../values/character-classes.ts";
import type { LuaCall } from "../values/function.ts";
import {
  checkLength,
  spendSteps,
  spendString,
  spendWork,
  spendPieces,
  spendMatches,
} from "../values/meter.ts";

/** The cost of `%%`. */
const ESCAPE_WORK = 24;
const FLAGS = "-+ #0";
const PERCENT = 37;
const POINT = 46;
const DIGIT_0 = 48;
/** The most digits of a width or precision. */
const DIGITS_MAX = 2;
/** Like Lua, `%s` without a precision copies strings of this length unformatted. */
const LONG_STRING = 100;

interface Directive {
  readonly flags: string;
  readonly width: number;
  /** -1 when none is given. */
  readonly precision: number;
  readonly conversion: string;
  readonly end: number;
}

/** `string.format`, which is C's `printf` with `%q`. */
export function format(call: LuaCall): string {
  const template = call.string(1);
  let result = "";
  let argument = 1;
  let at = 0;
  while (at < template.length) {
    const next = template.indexOf("%", at);
    if (next < 0) break;
    spendWork((next - at) >>> 8);
    spendPieces(1);
    result += template.slice(at, next);
    at = next + 1;
    if (codeAt(template, at) === PERCENT) {
      spendWork(ESCAPE_WORK);
      result += "%";
      at++;
      continue;
    }
    argument++;
    if (argument > call.count) call.failArgument(argument, "no value");
    const directive = readDirective(call, template, at);
    const piece = convert(call, argument, directive);
    spendSteps(1 + directive.precision);
    spendString(piece.length);
    result += piece;
    checkLength(result.length);
    at = directive.end + 1;
  }
  result += template.slice(at);
  spendString(result.length);
  return result;
}

function readDirective(call: LuaCall, template: string, start: number): Directive {
  let end = start;
  // No flag comes after the digit 0 in ASCII.
  while (codeAt(template, end) <= DIGIT_0 && FLAGS.includes(template[end] ?? "\0")) end++;
  if (end - start > FLAGS.length) call.fail("invalid format (repeated flags)");
  const flags = template.slice(start, end);
  const digits = (): number => {
    let value = 0;
    for (let count = 0; isDigit(codeAt(template, end)); count++) {
      if (count === DIGITS_MAX) call.fail("invalid format (width or precision too long)");
      value = value * 10 + template.charCodeAt(end++) - DIGIT_0;
    }
    return value;
  };
  const width = digits();
  let precision = -1;
  if (codeAt(template, end) === POINT) {
    end++;
    precision = digits();
  }
  return { flags, width, precision, conversion: template[end] ?? "\0", end };
}

function convert(call: LuaCall, argument: number, directive: Directive): string {
  const { precision, flags, conversion } = directive;
  switch (conversion) {
    case "c": {
      const code = call.int32(argument) & 255;
      // C's output ends at a zero byte.
      return untilZero(pad(String.fromCharCode(code), directive, false));
    }
    case "d":
    case "i":
      return signed(call.number(argument), directive);
    case "o":
      return unsigned(call.number(argument), 8, directive, "0");
    case "u":
      return unsigned(call.number(argument), 10, directive, "");
    case "x":
      return unsigned(call.number(argument), 16, directive, "0x");
    case "X":
      return unsigned(call.number(argument), 16, directive, "0x").toUpperCase();
    case "e":
    case "E":
    case "f":
    case "g":
    case "G": {
      const value = call.number(argument);
      const digits = precision < 0 ? 6 : precision;
      const hasPoint = flags.includes("#");
      const text =
        conversion === "f"
          ? formatFixed(value, digits, hasPoint)
          : conversion.toLowerCase() === "e"
            ? formatExponential(value, digits, hasPoint)
            : formatGeneral(value, digits, hasPoint);
      const padded = pad(withSign(text, flags), directive, Number.isFinite(value));
      return conversion === "E" || conversion === "G" ? padded.toUpperCase() : padded;
    }
    case "q": {
      const text = call.string(argument);
      spendSteps(text.length);
      return quote(text);
    }
    case "s": {
      const text = call.string(argument);
      if (precision < 0 && text.length >= LONG_STRING) return text;
      spendWork(text.length >>> 6);
      const shown = untilZero(text);
      return pad(precision < 0 ? shown : shown.slice(0, precision), directive, false);
    }
    default:
      return call.fail(`invalid option '%${untilZero(conversion)}' to 'format'`);
  }
}

function withSign(text: string, flags: string): string {
  if (flags === "" || text.startsWith("-")) return text;
  return (flags.includes("+") ? "+" : flags.includes(" ") ? " " : "") + text;
}

/** Zeros go between the sign and the digits. */
function pad(text: string, directive: Directive, isNumber: boolean): string {
  const { flags, width } = directive;
  if (text.length >= width) return text;
  if (flags.includes("-")) return text.padEnd(width);
  if (!isNumber || !flags.includes("0")) return text.padStart(width);
  const head = /^[+\- ]?(?:0[xX])?/.exec(text)![0];
  return head + text.slice(head.length).padStart(width - head.length, "0");
}

function signed(value: number, directive: Directive): string {
  const integer = toInteger(value);
  const magnitude = Math.abs(integer);
  const digits = String(Number.isSafeInteger(magnitude) ? magnitude : BigInt(magnitude));
  const sign = integer < 0 ? "-" : "";
  const text = withSign(sign + withPrecision(digits, directive.precision), directive.flags);
  return pad(text, directive, directive.precision < 0);
}

function unsigned(value: number, base: number, directive: Directive, prefix: string): string {
  const integer = toUnsigned(value);
  let digits = withPrecision(integer.toString(base), directive.precision);
  if (directive.flags.includes("#")) {
    if (prefix === "0" && !digits.startsWith("0")) digits = `0${digits}`;
    else if (prefix === "0x" && integer !== 0n) digits = prefix + digits;
  }
  return pad(digits, directive, directive.precision < 0);
}

/** Pads to the minimum digit count. Precision 0 prints 0 as nothing. */
function withPrecision(digits: string, precision: number): string {
  if (precision < 0) return digits;
  return precision === 0 && digits === "0" ? "" : digits.padStart(precision, "0");
}

/** Converts a double to uint64 as x86 does. */
function toUnsigned(value: number): bigint {
  if (value < INTEGER_LIMIT || Number.isNaN(value))
    return BigInt.asUintN(64, BigInt(toInteger(value)));
  return BigInt.asUintN(64, BigInt(toInteger(value - INTEGER_LIMIT)) + 2n ** 63n);
}

const QUOTED = /["\\\n\r\0]/g;

function quote(text: string): string {
  spendMatches(text, QUOTED);
  const escaped = text.replaceAll(QUOTED, (character) => {
    if (character === "\r") return "\\r";
    return character === "\0" ? "\\000" : `\\${character}`;
  });
  return `"${escaped}"`;
}
