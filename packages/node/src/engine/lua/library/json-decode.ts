import { parseNumber, parsePlain } from "../numbers/parse-number.ts";
import {
  CharacterFinder,
  classesOf,
  codeAt,
  DIGIT,
  isDigit,
  LETTER,
} from "../values/character-classes.ts";
import type { LuaCall } from "../values/function.ts";
import { spendSteps, spendString, spendPieces } from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import { NULL_POINTER, type LuaValue } from "../values/value.ts";
import { ARRAY_FIELD, JSON_DEPTH_MAX, type JsonSettings } from "./json-settings.ts";

const QUOTE = 0x22;
const MINUS = 0x2d;
const POINT = 0x2e;
const STRING_STOPS = new CharacterFinder(/["\\\0]/);
/** The tokens of one character, by its code, with their names in error messages. */
const SYMBOLS: readonly (string | undefined)[] = Array.from(
  { length: 128 },
  (_, code) =>
    ({
      "{": "T_OBJ_BEGIN",
      "}": "T_OBJ_END",
      "[": "T_ARR_BEGIN",
      "]": "T_ARR_END",
      ",": "T_COMMA",
      ":": "T_COLON",
    })[String.fromCharCode(code)],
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
      if (code === 0) {
        this.#fail("unexpected end of string");
        return;
      }
      if (code === QUOTE) break;
      value += text.slice(start, this.#at);
      const escaped = text[this.#at + 1] ?? "\0";
      const piece = escaped === "u" ? this.#unicodeEscape() : ESCAPES[escaped];
      if (piece === undefined) {
        this.#fail(escaped === "u" ? "invalid unicode escape code" : "invalid escape code");
        return;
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
