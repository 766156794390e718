/** The functions of APPLY and FILTER, except for `exists` and `case`, which do not evaluate all their arguments. */
import { Buffer } from "node:buffer";
import { exp, log, logFixed, divide, toDouble } from "../../../engine/lua/numbers/elementary.ts";
import { quoted, SearchError } from "../../../engine/search/argument-reader.ts";
import { isPosition } from "../../../engine/search/query-terms.ts";
import type { Position } from "../../../engine/commands/geo/cells.ts";
import { distanceMeters } from "../../../engine/commands/geo/distance.ts";
import { civilTime, DAY_SECONDS, formatTime, parseTime, type CivilTime } from "./calendar.ts";
import type { Meter } from "./meter.ts";
import { numberIn, numberText, VALUE_BYTES, type Value } from "./values.ts";

/** The cost of a logarithm, an exponential or a power that has the same bits on every machine. */
export const EXACT_MATH_NS = 40_000;
/** Limits the result of `format`, which could otherwise double with each step. */
export const FORMATTED_BYTES_MAX: number = 16 * 1024 * 1024;
export const TIME_FORMAT_BYTES_MAX = 1024;
/** As in Redis, `split` drops further parts. */
export const SPLIT_PARTS_MAX = 1024;
const DISTANCE_NS = 10_000;
const PART_NS = 500;
const NUMBER_TEXT_NS = 3000;

export interface ExpressionFunction {
  readonly countMin: number;
  readonly countMax: number;
  /** The caller charges for a pass over the arguments. @throws SearchError */
  readonly run: (values: readonly Value[], meter: Meter) => Value;
}

function taking(
  countMin: number,
  countMax: number,
  run: ExpressionFunction["run"],
): ExpressionFunction {
  return { countMin, countMax, run };
}

function numeric(compute: (number: number) => number, workNs = 0): ExpressionFunction {
  return taking(1, 1, ([value], meter) => {
    meter.work(workNs);
    return compute(numberIn(value) ?? NaN);
  });
}

function timely(compute: (time: CivilTime) => number): ExpressionFunction {
  return taking(1, 1, ([value], meter) => {
    meter.work(PART_NS);
    const timestamp = numberIn(value) ?? -1;
    const time = timestamp < 0 ? null : civilTime(timestamp);
    return time && compute(time);
  });
}

/** Like Redis, this changes only ASCII letters. */
function recased(first: number, shift: number): ExpressionFunction {
  return taking(1, 1, ([value], meter) => {
    if (typeof value !== "string") return null;
    meter.allocate(2 * value.length);
    const bytes = Buffer.from(value, "latin1");
    for (let at = 0; at < bytes.length; at++) {
      if (bytes[at] >= first && bytes[at] < first + 26) bytes[at] += shift;
    }
    return bytes.toString("latin1");
  });
}

export const FUNCTIONS: ReadonlyMap<string, ExpressionFunction> = new Map(
  Object.entries({
    abs: numeric(Math.abs),
    ceil: numeric(Math.ceil),
    floor: numeric(Math.floor),
    sqrt: numeric(Math.sqrt),
    exp: numeric(exp, EXACT_MATH_NS),
    log: numeric(log, EXACT_MATH_NS),
    log2: numeric(log2, 2 * EXACT_MATH_NS),
    lower: recased(0x41, 0x20),
    upper: recased(0x61, -0x20),
    strlen: taking(1, 1, ([value]) => textFor("strlen", value).length),
    startswith: taking(2, 2, ([value, start]) =>
      Number(textFor("startswith", value).startsWith(textFor("startswith", start))),
    ),
    contains: taking(2, 2, contains),
    substr: taking(3, 3, substring),
    format: taking(1, Infinity, format),
    split: taking(1, 3, split),
    to_number: taking(1, 1, ([value]) => requireNumber(value)),
    to_str: taking(1, 1, ([value], meter) => textOf(value, meter)),
    minute: timely(({ seconds }) => seconds - (seconds % 60)),
    hour: timely(({ seconds }) => seconds - (seconds % 3600)),
    day: timely(({ seconds }) => seconds - (seconds % DAY_SECONDS)),
    month: timely(
      ({ seconds, day }) => seconds - (seconds % DAY_SECONDS) - (day - 1) * DAY_SECONDS,
    ),
    year: timely(({ year }) => year),
    monthofyear: timely(({ month }) => month),
    dayofmonth: timely(({ day }) => day),
    dayofweek: timely(({ weekday }) => weekday),
    dayofyear: timely(({ dayOfYear }) => dayOfYear),
    timefmt: taking(1, 2, ([value, given = "%FT%TZ"], meter) => {
      const time = civilTime(numberIn(value) ?? NaN);
      const text = time && formatTime(time, timeFormat("timefmt", given, meter));
      meter.allocate(text?.length ?? 0);
      return text || null;
    }),
    parsetime: taking(2, 2, ([value, given], meter) =>
      parseTime(textFor("parsetime", value), timeFormat("parsetime", given, meter)),
    ),
    geodistance: taking(2, 4, geoDistance),
  }),
);

/** @throws SearchError */
export function requireNumber(value: Value): number {
  const number = numberIn(value);
  if (number !== undefined) return number;
  throw new SearchError(`ERR Could not convert ${described(value)} to a number`);
}

function described(value: Value): string {
  if (typeof value === "string") return quoted(value);
  if (typeof value === "number") return "a number";
  return value === null ? "null" : "a list";
}

function textFor(name: string, value: Value): string {
  if (typeof value === "string") return value;
  throw new SearchError(`ERR ${name} expects a string, not ${described(value)}`);
}

function textOf(value: Value, meter: Meter): string {
  if (typeof value !== "number") return typeof value === "string" ? value : "";
  meter.work(NUMBER_TEXT_NS);
  return numberText(value);
}

/** A slice would keep the whole text in memory. */
function copied(text: string, start: number, end: number, meter: Meter): string {
  meter.work(PART_NS);
  meter.allocate(VALUE_BYTES + 2 * (end - start));
  return Buffer.from(text.slice(start, end), "latin1").toString("latin1");
}

function log2(number: number): number {
  if (!(number > 0 && number < Infinity)) return log(number);
  return toDouble(divide(logFixed(number), logFixed(2)));
}

/** Counts occurrences, including those that overlap. The algorithm of Knuth, Morris and Pratt takes linear time for any input. */
function contains([value, sought]: readonly Value[], meter: Meter): number {
  const [text, part] = [textFor("contains", value), textFor("contains", sought)];
  if (part === "") return text.length + 1;
  meter.allocate(4 * part.length);
  const borders = new Uint32Array(part.length);
  const extended = (length: number, code: number): number => {
    while (length > 0 && part.charCodeAt(length) !== code) length = borders[length - 1];
    return part.charCodeAt(length) === code ? length + 1 : 0;
  };
  for (let at = 1; at < part.length; at++)
    borders[at] = extended(borders[at - 1], part.charCodeAt(at));
  let count = 0;
  for (let at = 0, length = 0; at < text.length; at++) {
    length = extended(length, text.charCodeAt(at));
    if (length < part.length) continue;
    count++;
    length = borders[length - 1];
  }
  return count;
}

/** A negative offset counts from the end, and a negative length leaves out that many bytes at the end. */
function substring([value, ...numbers]: readonly Value[], meter: Meter): string {
  const text = textFor("substr", value);
  const [offset, length] = numbers.map((number) => Math.trunc(requireNumber(number)) || 0);
  const start = Math.min(Math.max(offset < 0 ? text.length + offset : offset, 0), text.length);
  const end = length < 0 ? text.length + length : Math.min(start + length, text.length);
  return copied(text, start, Math.max(start, end), meter);
}

function format(values: readonly Value[], meter: Meter): string {
  const template = textFor("format", values[0]);
  let next = 1;
  let bytes = template.length;
  meter.allocate(bytes);
  return template.replaceAll(/%[^]?/g, (directive) => {
    meter.work(PART_NS);
    meter.allocate(VALUE_BYTES);
    if (directive === "%%") return "%";
    if (directive !== "%s") {
      throw new SearchError(`ERR format knows only %s and %%, not ${quoted(directive)}`);
    }
    if (next === values.length) throw new SearchError("ERR Not enough arguments for format");
    const value = values[next++];
    const text = value === null ? "(null)" : textOf(value, meter);
    bytes += text.length;
    if (bytes > FORMATTED_BYTES_MAX) {
      throw new SearchError(`ERR format can yield at most ${FORMATTED_BYTES_MAX} bytes`);
    }
    meter.allocate(text.length);
    return text;
  });
}

/** Splits at each of the separators, strips the parts, and drops the empty ones. */
function split([value, separators = ",", stripped = " "]: readonly Value[], meter: Meter): Value {
  const text = textFor("split", value);
  const [ends, strips] = [separators, stripped].map((characters) => {
    const given = textFor("split", characters);
    const codes = new Set<number>();
    for (let at = 0; at < given.length; at++) codes.add(given.charCodeAt(at));
    return codes;
  });
  meter.work(PART_NS + 20 * text.length);
  const parts: string[] = [];
  for (let at = 0; at < text.length && parts.length < SPLIT_PARTS_MAX; at++) {
    let start = at;
    while (at < text.length && !ends.has(text.charCodeAt(at))) at++;
    let end = at;
    while (start < end && strips.has(text.charCodeAt(start))) start++;
    while (start < end && strips.has(text.charCodeAt(end - 1))) end--;
    if (start < end) parts.push(copied(text, start, end, meter));
  }
  return parts;
}

function timeFormat(name: string, value: Value, meter: Meter): string {
  const text = textFor(name, value);
  if (text.length > TIME_FORMAT_BYTES_MAX) {
    throw new SearchError(`ERR a time format can have at most ${TIME_FORMAT_BYTES_MAX} bytes`);
  }
  meter.work((text.length + 2) * 2 * PART_NS);
  return text;
}

/** Takes two positions, each as one text or as two numbers, and yields metres with two decimal places. */
function geoDistance(values: readonly Value[], meter: Meter): number {
  meter.work(DISTANCE_NS);
  const startsWithText = values.length === 2 || (values.length === 3 && positionOf([values[0]]));
  const count = startsWithText ? 1 : 2;
  const [from, to] = [positionOf(values.slice(0, count)), positionOf(values.slice(count))];
  return from && to ? Math.round(distanceMeters(from, to) * 100) / 100 : NaN;
}

function positionOf(values: readonly Value[]): Position | null {
  const [first] = values;
  const parts =
    values.length === 1 && typeof first === "string"
      ? first.trim().split(first.includes(",") ? "," : " ", 3)
      : values;
  const [longitude, latitude] = parts.map((part) => numberIn(part) ?? NaN);
  return parts.length === 2 && isPosition(longitude, latitude) ? { longitude, latitude } : null;
}
