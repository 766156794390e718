import { formatGeneral, formatNumber } from "../numbers/format-number.ts";
import { CharacterFinder } from "../values/character-classes.ts";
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
import { ARRAY_FIELD, JSON_DEPTH_MAX, type JsonSettings } from "./json-settings.ts";
import { StringBuilder } from "./string-builder.ts";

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
  const json = new StringBuilder();
  new JsonEncoder(call, settings, json).encode(value, 0);
  spendString(json.length);
  return json.finish();
}

class JsonEncoder {
  readonly #call: LuaCall;
  readonly #settings: JsonSettings;
  readonly #json: StringBuilder;

  constructor(call: LuaCall, settings: JsonSettings, json: StringBuilder) {
    this.#call = call;
    this.#settings = settings;
    this.#json = json;
  }

  encode(value: LuaValue, depth: number): void {
    const json = this.#json;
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
    if (typeof key === "string") quote(this.#json, key);
    else if (typeof key === "number") this.#json.text(`"${this.#number(key)}"`);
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
