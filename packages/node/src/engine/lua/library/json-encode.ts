import { formatGeneral, formatNumber } from "../numbers/format-number.ts";
import type { LuaCall } from "../values/function.ts";
import {
  checkLength,
  meter,
  spendSteps,
  spendString,
  spendPieces,
  spendMatches,
} from "../values/meter.ts";
import { LuaTable } from "../values/table.ts";
import { NULL_POINTER, typeNameOf, type LuaValue } from "../values/value.ts";
import { ARRAY_FIELD, JSON_DEPTH_MAX, type JsonSettings } from "./json-settings.ts";

/** ASCII control characters. */
const CONTROLS = /[^ -~\u0080-\u00FF]/g;
const TO_ESCAPE = /["\\/]|[^ -~\u0080-\u00FF]/;
/** The cost of escaping one control character. */
const ESCAPE_STEPS = 10;
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  "\b": String.raw`\b`,
  "\t": String.raw`\t`,
  "\n": String.raw`\n`,
  "\f": String.raw`\f`,
  "\r": String.raw`\r`,
};
const ALL_TO_ESCAPE = new RegExp(TO_ESCAPE, "g");
const DEFAULT_PRECISION = 14;

/** Tables whose keys are all positive integers become arrays. Others become objects, in the order of `pairs`. */
export function encodeJson(call: LuaCall, settings: JsonSettings, value: LuaValue): string {
  const text = new JsonEncoder(call, settings).encode(value, 0);
  spendString(text.length);
  return text;
}

class JsonEncoder {
  readonly #call: LuaCall;
  readonly #settings: JsonSettings;

  constructor(call: LuaCall, settings: JsonSettings) {
    this.#call = call;
    this.#settings = settings;
  }

  encode(value: LuaValue, depth: number): string {
    spendSteps(1);
    spendPieces(2);
    if (typeof value === "string") return quote(value);
    if (typeof value === "number") return this.#number(value);
    if (typeof value === "boolean") return String(value);
    if (value === undefined || value === NULL_POINTER) return "null";
    if (!(value instanceof LuaTable)) return this.#refuse(value, "type not supported");
    const inner = depth + 1;
    if (inner > Math.min(this.#settings.encodeDepthMax, JSON_DEPTH_MAX)) {
      this.#call.fail(`Cannot serialise, excessive nesting (${inner})`);
    }
    const mark = this.#settings.knowsArrayMetatable && value.metatable?.get(ARRAY_FIELD);
    const isMarked = mark !== undefined && mark !== false;
    const length = isMarked ? value.length : this.#arrayLength(value);
    let text = "";
    if (isMarked || length > 0) {
      for (let index = 1; index <= length; index++) {
        text += (index > 1 ? "," : "") + this.encode(value.get(index), inner);
        checkLength(text.length);
      }
      return `[${text}]`;
    }
    for (let at = value.entryFrom(0); at >= 0; at = value.entryAfter(at)) {
      const comma = text === "" ? "" : ",";
      text += `${comma + this.#key(value.keyAt(at))}:${this.encode(value.valueAt(at), inner)}`;
      checkLength(text.length);
    }
    return `{${text}}`;
  }

  #key(key: LuaValue): string {
    if (typeof key === "string") return quote(key);
    if (typeof key === "number") return `"${this.#number(key)}"`;
    return this.#refuse(key, "table key must be a number or string");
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

function quote(text: string): string {
  spendString(text.length);
  if (!TO_ESCAPE.test(text)) return `"${text}"`;
  // Fails early: the charge below would exceed the limit only after seconds of work.
  if (text.length >>> 1 > meter.stepsLeft) spendSteps(Infinity);
  spendMatches(text, ALL_TO_ESCAPE);
  let escaped = text.replaceAll("\\", String.raw`\\`);
  escaped = escaped.replaceAll('"', String.raw`\"`).replaceAll("/", String.raw`\/`);
  let count = 0;
  escaped = escaped.replace(CONTROLS, (character) => {
    count++;
    const code = character.charCodeAt(0).toString(16).padStart(4, "0");
    return SHORT_ESCAPES[character] ?? String.raw`\u${code}`;
  });
  spendSteps((text.length >>> 1) + count * ESCAPE_STEPS);
  return `"${escaped}"`;
}
