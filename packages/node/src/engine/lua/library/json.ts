/** The settings, the encoder and the decoder behind `cjson`. */
import { formatGeneral, formatNumber, parseNumber, parsePlain } from "../numbers/number-text.ts";
import {
  CharacterFinder,
  classesOf,
  codeAt,
  DIGIT,
  isDigit,
  LETTER,
} from "../values/character-classes.ts";
import type { LuaCall } from "../values/function.ts";
import {
  checkLength,
  meter,
  spendMatch,
  spendPieces,
  spendSteps,
  spendString,
} from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import { NULL_POINTER, typeNameOf, type LuaValue } from "../values/value.ts";
import { StringBuilder } from "./byte-strings.ts";

/** The settings behind `cjson.encode_...` and `cjson.decode_...`. */
export type JsonSettings = typeof DEFAULT_JSON_SETTINGS;

const ARRAY_FIELD = "__is_cjson_array";

/** A hard nesting limit regardless of the settings, because encoder and decoder are recursive. */
const JSON_DEPTH_MAX = 1000;

export const DEFAULT_JSON_SETTINGS = {
  convertsSparse: false,
  sparseRatio: 2,
  sparseSafe: 10,
  encodeDepthMax: 1000,
  decodeDepthMax: 1000,
  encodeInvalidNumbers: "off" as "off" | "on" | "null",
  decodesInvalidNumbers: true,
  numberPrecision: 14,
  keepsBuffer: true,
  /** Decoded arrays get a metatable with `ARRAY_FIELD`, so that an empty one is encoded as an array again. */
  marksArrays: false,
  /** False for scripts of earlier releases, which have neither that setting nor the meaning of the field. */
  knowsArrayMetatable: true,
};

/** Runs before each script. Assigning field by field takes a tenth of the time of `Object.assign`. */
export function resetJsonSettings(settings: JsonSettings): void {
  const defaults = DEFAULT_JSON_SETTINGS;
  settings.convertsSparse = defaults.convertsSparse;
  settings.sparseRatio = defaults.sparseRatio;
  settings.sparseSafe = defaults.sparseSafe;
  settings.encodeDepthMax = defaults.encodeDepthMax;
  settings.decodeDepthMax = defaults.decodeDepthMax;
  settings.encodeInvalidNumbers = defaults.encodeInvalidNumbers;
  settings.decodesInvalidNumbers = defaults.decodesInvalidNumbers;
  settings.numberPrecision = defaults.numberPrecision;
  settings.keepsBuffer = defaults.keepsBuffer;
  settings.marksArrays = defaults.marksArrays;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const SLASH = 0x2f;
const COLON = 0x3a;
const OPEN_ARRAY = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const TO_ESCAPE = new CharacterFinder(/["\\/]|[^ -~\u0080-\u00FF]/);
/** The cost of escaping one control character. */
const ESCAPE_STEPS = 10;
/** The letter after the backslash. */
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  "\b": "b",
  "\t": "t",
  "\n": "n",
  "\f": "f",
  "\r": "r",
};
const DEFAULT_PRECISION = 14;

/** Tables whose keys are all positive integers become arrays. Others become objects, in the order of `pairs`. */
export function encodeJson(call: LuaCall, settings: JsonSettings, value: LuaValue): string {
  const encoder = new JsonEncoder(call, settings);
  encoder.encode(value, 0);
  spendString(encoder.json.length);
  return encoder.json.finish();
}

class JsonEncoder {
  readonly #call: LuaCall;
  readonly #settings: JsonSettings;
  readonly json = new StringBuilder();

  constructor(call: LuaCall, settings: JsonSettings) {
    this.#call = call;
    this.#settings = settings;
  }

  encode(value: LuaValue, depth: number): void {
    const { json } = this;
    spendSteps(1);
    spendPieces(2);
    if (typeof value === "string") return quote(json, value);
    if (typeof value === "number") return json.text(this.#number(value));
    if (typeof value === "boolean") return json.text(value ? "true" : "false");
    if (value === undefined || value === NULL_POINTER) return json.text("null");
    if (!(value instanceof LuaTable)) return this.#refuse(value, "type not supported");
    const inner = depth + 1;
    if (inner > Math.min(this.#settings.encodeDepthMax, JSON_DEPTH_MAX)) {
      this.#call.fail(`Cannot serialise, excessive nesting (${inner})`);
    }
    const mark = this.#settings.knowsArrayMetatable && value.metatable?.get(ARRAY_FIELD);
    const isMarked = mark !== undefined && mark !== false;
    const length = isMarked ? value.length : this.#arrayLength(value);
    const start = json.length + 1;
    if (isMarked || length > 0) {
      json.byte(OPEN_ARRAY);
      for (let index = 1; index <= length; index++) {
        if (index > 1) json.byte(COMMA);
        this.encode(value.get(index), inner);
        checkLength(json.length - start);
      }
      return json.byte(CLOSE_ARRAY);
    }
    json.byte(OPEN_OBJECT);
    for (let at = value.entryFrom(0); at >= 0; at = value.entryAfter(at)) {
      if (json.length > start) json.byte(COMMA);
      this.#key(value.keyAt(at));
      json.byte(COLON);
      this.encode(value.valueAt(at), inner);
      checkLength(json.length - start);
    }
    json.byte(CLOSE_OBJECT);
  }

  #key(key: LuaValue): void {
    if (typeof key === "string") quote(this.json, key);
    else if (typeof key === "number") this.json.text(`"${this.#number(key)}"`);
    else this.#refuse(key, "table key must be a number or string");
  }

  #number(value: number): string {
    if (!Number.isFinite(value)) {
      const { encodeInvalidNumbers } = this.#settings;
      if (encodeInvalidNumbers === "off") return this.#refuse(value, "must not be NaN or Inf");
      if (encodeInvalidNumbers === "null") return "null";
      return Number.isNaN(value) ? "nan" : formatNumber(value);
    }
    const { numberPrecision } = this.#settings;
    return numberPrecision === DEFAULT_PRECISION
      ? formatNumber(value)
      : formatGeneral(value, numberPrecision, false);
  }

  /** The largest key, or -1 if the table must be encoded as an object. */
  #arrayLength(table: LuaTable): number {
    const { sparseRatio, sparseSafe, convertsSparse } = this.#settings;
    let largest = 0;
    let count = 0;
    for (let at = table.entryFrom(0); at >= 0; at = table.entryAfter(at)) {
      spendSteps(1);
      const key = table.keyAt(at);
      if (typeof key !== "number" || key < 1 || Math.floor(key) !== key) return -1;
      largest = Math.max(largest, key);
      count++;
    }
    const isSparse = sparseRatio > 0 && largest > count * sparseRatio && largest > sparseSafe;
    if (!isSparse) return largest;
    return convertsSparse ? -1 : this.#refuse(table, "excessively sparse array");
  }

  #refuse(value: LuaValue, reason: string): never {
    return this.#call.fail(`Cannot serialise ${typeNameOf(value)}: ${reason}`);
  }
}

function quote(json: StringBuilder, text: string): void {
  const { length } = text;
  spendString(length);
  json.byte(QUOTE);
  let from = 0;
  let controls = 0;
  for (let at = TO_ESCAPE.find(text, 0); at < length; at = TO_ESCAPE.find(text, from)) {
    // Fails early if the charge after the loop is certain to exceed the limit.
    if (length >>> 1 > meter.stepsLeft) spendSteps(Infinity);
    spendMatch();
    json.text(text, from, at);
    json.byte(BACKSLASH);
    const code = text.charCodeAt(at);
    if (code === QUOTE || code === BACKSLASH || code === SLASH) json.byte(code);
    else {
      controls++;
      json.text(SHORT_ESCAPES[text[at]] ?? `u${code.toString(16).padStart(4, "0")}`);
    }
    from = at + 1;
  }
  if (from > 0) spendSteps((length >>> 1) + controls * ESCAPE_STEPS);
  json.text(text, from);
  json.byte(QUOTE);
}

const MINUS = 0x2d;
const POINT = 0x2e;
const STRING_STOPS = new CharacterFinder(/["\\\0]/);
const SYMBOL_NAMES = ["T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COMMA", "T_COLON"];
/** The tokens of one character, by its code, with their names in error messages. */
const SYMBOLS: readonly (string | undefined)[] = Array.from(
  { length: 128 },
  (_, code) => SYMBOL_NAMES["{}[],:".indexOf(String.fromCharCode(code))],
);
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '"',
  "\\": "\\",
  "/": "/",
  b: "\b",
  t: "\t",
  n: "\n",
  f: "\f",
  r: "\r",
};
/** The prefix that C's `strtod` would consume. */
const NUMBER =
  /[+-]?(?:0[xX](?:[\da-fA-F]+\.?[\da-fA-F]*|\.[\da-fA-F]+)(?:[pP][+-]?\d+)?|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|inf(?:inity)?|nan(?:\(\w*\))?)/iy;
const INVALID_NUMBER = /\+|-?(?:0[xX\d]|inf|nan)/iy;
const HEXADECIMAL = /^[\da-fA-F]{4}$/;

/** Decodes JSON as leniently as cjson does. A zero byte ends the text, and `null` becomes `cjson.null`. */
export class JsonDecoder {
  readonly #call: LuaCall;
  readonly #settings: JsonSettings;
  readonly #text: string;
  #at = 0;
  #depth = 0;
  /** The current token: a name from `SYMBOLS`, T_STRING, T_NUMBER, T_BOOLEAN, T_NULL, T_END, or an error description. */
  #token = "T_END";
  #value: LuaValue;
  #tokenStart = 0;

  constructor(call: LuaCall, settings: JsonSettings, text: string) {
    this.#call = call;
    this.#settings = settings;
    this.#text = text;
  }

  decode(): LuaValue {
    spendSteps(this.#text.length >>> 1);
    this.#next();
    const value = this.#read();
    this.#next();
    if (this.#token !== "T_END") this.#refuse("the end");
    return value;
  }

  #refuse(expected: string): never {
    const place = this.#tokenStart + 1;
    return this.#call.fail(`Expected ${expected} but found ${this.#token} at character ${place}`);
  }

  #read(): LuaValue {
    spendSteps(1);
    switch (this.#token) {
      case "T_STRING":
      case "T_NUMBER":
      case "T_BOOLEAN":
      case "T_NULL":
        return this.#value;
      case "T_OBJ_BEGIN":
        return this.#readObject();
      case "T_ARR_BEGIN":
        return this.#readArray();
      default:
        return this.#refuse("value");
    }
  }

  #isAt(token: string): boolean {
    return this.#token === token;
  }

  #descend(): void {
    this.#depth++;
    if (this.#depth <= Math.min(this.#settings.decodeDepthMax, JSON_DEPTH_MAX)) return;
    const where = `(${this.#depth}) at character ${this.#at}`;
    this.#call.fail(`Found too many nested data structures ${where}`);
  }

  #readObject(): LuaTable {
    this.#descend();
    const table = new LuaTable();
    this.#next();
    while (this.#token !== "T_OBJ_END") {
      if (this.#token !== "T_STRING") this.#refuse("object key string");
      const key = this.#value;
      this.#next();
      if (!this.#isAt("T_COLON")) this.#refuse("colon");
      this.#next();
      table.set(key, this.#read());
      this.#next();
      if (this.#isAt("T_OBJ_END")) break;
      if (!this.#isAt("T_COMMA")) this.#refuse("comma or object end");
      this.#next();
      // A trailing comma is an error.
      if (this.#isAt("T_OBJ_END")) this.#refuse("object key string");
    }
    this.#depth--;
    return table;
  }

  #readArray(): LuaTable {
    this.#descend();
    const table = new LuaTable();
    if (this.#settings.marksArrays) {
      table.metatable = new LuaTable();
      table.metatable.set(ARRAY_FIELD, true);
      table.metatable.isReadonly = true;
    }
    this.#next();
    if (this.#token !== "T_ARR_END") {
      for (let count = 0; ; count++) {
        table.append(count, this.#read());
        this.#next();
        if (this.#token === "T_ARR_END") break;
        if (this.#token !== "T_COMMA") this.#refuse("comma or array end");
        this.#next();
      }
    }
    this.#depth--;
    return table;
  }

  #next(): void {
    let code = codeAt(this.#text, this.#at);
    while (isBlank(code)) code = codeAt(this.#text, ++this.#at);
    this.#tokenStart = this.#at;
    const symbol = code < SYMBOLS.length ? SYMBOLS[code] : undefined;
    if (symbol !== undefined) {
      this.#token = symbol;
      this.#at++;
    } else if (code === QUOTE) this.#readString();
    else if (code === 0) this.#token = "T_END";
    else if (code === MINUS || isDigit(code)) {
      const isInvalid = !this.#settings.decodesInvalidNumbers && this.#find(INVALID_NUMBER) !== "";
      if (isInvalid) this.#token = "invalid number";
      else this.#readNumber();
    } else if (!this.#readWord("true", "T_BOOLEAN", true)) {
      if (this.#readWord("false", "T_BOOLEAN", false)) return;
      if (this.#readWord("null", "T_NULL", NULL_POINTER)) return;
      const isNumber = this.#settings.decodesInvalidNumbers && this.#find(INVALID_NUMBER) !== "";
      if (isNumber) this.#readNumber();
      else this.#token = "invalid token";
    }
  }

  #readWord(word: string, token: string, value: LuaValue): boolean {
    if (!this.#text.startsWith(word, this.#at)) return false;
    this.#at += word.length;
    this.#token = token;
    this.#value = value;
    return true;
  }

  #find(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    return pattern.exec(this.#text)?.[0] ?? "";
  }

  #readNumber(): void {
    const start = this.#at;
    let end = start + 1;
    while (continuesNumber(codeAt(this.#text, end))) end++;
    let value = parsePlain(this.#text, start, end);
    if (value === undefined) {
      const found = this.#find(NUMBER);
      end = start + found.length;
      value = parseNumber(found);
    }
    this.#at = end;
    this.#token = end === start ? "invalid number" : "T_NUMBER";
    this.#value = value;
  }

  #fail(reason: string): void {
    this.#token = reason;
    this.#tokenStart = this.#at;
  }

  #readString(): void {
    const text = this.#text;
    this.#at++;
    let value = "";
    let start = this.#at;
    for (;;) {
      this.#at = STRING_STOPS.find(text, start);
      const code = codeAt(this.#text, this.#at);
      if (code === 0) return this.#fail("unexpected end of string");
      if (code === QUOTE) break;
      value += text.slice(start, this.#at);
      const escaped = text[this.#at + 1] ?? "\0";
      const piece = escaped === "u" ? this.#unicodeEscape() : ESCAPES[escaped];
      if (piece === undefined) {
        return this.#fail(escaped === "u" ? "invalid unicode escape code" : "invalid escape code");
      }
      spendPieces(2);
      value += piece;
      if (escaped !== "u") this.#at += 2;
      start = this.#at;
    }
    value += text.slice(start, this.#at);
    this.#at++;
    spendString(value.length);
    this.#token = "T_STRING";
    this.#value = value;
  }

  /** Consumes `\uXXXX`, or a surrogate pair of them, and returns its UTF-8. */
  #unicodeEscape(): string | undefined {
    const first = this.#codeUnit(this.#at);
    if (first === undefined) return undefined;
    let code = first;
    let length = 6;
    if ((first & 0xf8_00) === 0xd8_00) {
      const second = this.#codeUnit(this.#at + length);
      if ((first & 0x4_00) !== 0 || second === undefined) return undefined;
      if ((second & 0xfc_00) !== 0xdc_00) return undefined;
      code = (((first & 0x3_ff) << 10) | (second & 0x3_ff)) + 0x1_00_00;
      length += length;
    }
    this.#at += length;
    return utf8(code);
  }

  #codeUnit(at: number): number | undefined {
    if (!this.#text.startsWith(String.raw`\u`, at)) return undefined;
    const digits = this.#text.slice(at + 2, at + 6);
    return HEXADECIMAL.test(digits) ? Number.parseInt(digits, 16) : undefined;
  }
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09 || code === 0x0a || code === 0x0d;
}

function continuesNumber(code: number): boolean {
  return code === POINT || (classesOf[code] & (DIGIT | LETTER)) !== 0;
}

/** Returns a byte string. */
function utf8(code: number): string {
  if (code < 0x80) return String.fromCharCode(code);
  const last = 0x80 | (code & 0x3f);
  if (code < 0x8_00) return String.fromCharCode(0xc0 | (code >> 6), last);
  const middle = 0x80 | ((code >> 6) & 0x3f);
  if (code < 0x1_00_00) return String.fromCharCode(0xe0 | (code >> 12), middle, last);
  return String.fromCharCode(0xf0 | (code >> 18), 0x80 | ((code >> 12) & 0x3f), middle, last);
}
