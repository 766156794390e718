/** Formats and parses times in UTC, as `strftime` and `strptime` do in the C locale. */
import { quoted, unsupported } from "../../../engine/search/argument-reader.ts";

export const DAY_SECONDS = 86_400;
/** About 30 million years. */
const SECONDS_MAX = 1e15;
const MONTHS =
  "January February March April May June July August September October November December".split(
    " ",
  );
const WEEKDAYS = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");
const DIRECTIVE = /%[EO]?([^]?)/g;
/** The directives that stand for several others. */
const COMPOSITES = new Map(
  Object.entries({
    c: "%a %b %e %H:%M:%S %Y",
    D: "%m/%d/%y",
    F: "%Y-%m-%d",
    h: "%b",
    n: "\n",
    r: "%I:%M:%S %p",
    R: "%H:%M",
    t: "\t",
    T: "%H:%M:%S",
    x: "%m/%d/%y",
    X: "%H:%M:%S",
  }),
);

/** Months, weekdays and days of the year count from 0. The week starts on Sunday. */
export interface CivilTime {
  readonly seconds: number;
  readonly year: number;
  readonly month: number;
  readonly day: number;
  readonly weekday: number;
  readonly dayOfYear: number;
  readonly hour: number;
}

/** The days from 1970 to the first of a month. The year is counted from March, so that the leap day comes last. */
function daysBefore(year: number, month: number): number {
  const years = month < 2 ? year - 1 : year;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return 365 * years + leapDays + Math.floor((153 * ((month + 10) % 12) + 2) / 5) - 719_468;
}

function modulo(number: number, divisor: number): number {
  return ((number % divisor) + divisor) % divisor;
}

/** Returns null for a time out of range. */
export function civilTime(timestamp: number): CivilTime | null {
  if (!(Math.abs(timestamp) <= SECONDS_MAX)) return null;
  const seconds = Math.trunc(timestamp);
  const days = Math.floor(seconds / DAY_SECONDS);
  let year = 1971 + Math.floor(days / 365.2425);
  while (daysBefore(year, 0) > days) year--;
  let month = 11;
  while (daysBefore(year, month) > days) month--;
  return {
    seconds,
    year,
    month,
    day: days - daysBefore(year, month) + 1,
    weekday: modulo(days + 4, 7),
    dayOfYear: days - daysBefore(year, 0),
    hour: Math.floor(modulo(seconds, DAY_SECONDS) / 3600),
  };
}

function padded(number: number, width = 2, filler = "0"): string {
  return String(number).padStart(width, filler);
}

/** An ISO week belongs to the year of its Thursday. */
function thursdayOf(time: CivilTime): CivilTime {
  return civilTime(time.seconds + (3 - ((time.weekday + 6) % 7)) * DAY_SECONDS) ?? time;
}

const FORMATS = new Map(
  Object.entries<(time: CivilTime) => string | number>({
    "%": () => "%",
    a: ({ weekday }) => WEEKDAYS[weekday].slice(0, 3),
    A: ({ weekday }) => WEEKDAYS[weekday],
    b: ({ month }) => MONTHS[month].slice(0, 3),
    B: ({ month }) => MONTHS[month],
    C: ({ year }) => padded(Math.floor(year / 100)),
    d: ({ day }) => padded(day),
    e: ({ day }) => padded(day, 2, " "),
    g: (time) => padded(modulo(thursdayOf(time).year, 100)),
    G: (time) => thursdayOf(time).year,
    H: ({ hour }) => padded(hour),
    I: ({ hour }) => padded(hour % 12 || 12),
    j: ({ dayOfYear }) => padded(dayOfYear + 1, 3),
    k: ({ hour }) => padded(hour, 2, " "),
    l: ({ hour }) => padded(hour % 12 || 12, 2, " "),
    m: ({ month }) => padded(month + 1),
    M: ({ seconds }) => padded(Math.floor(modulo(seconds, 3600) / 60)),
    p: ({ hour }) => (hour < 12 ? "AM" : "PM"),
    P: ({ hour }) => (hour < 12 ? "am" : "pm"),
    s: ({ seconds }) => seconds,
    S: ({ seconds }) => padded(modulo(seconds, 60)),
    u: ({ weekday }) => weekday || 7,
    U: ({ dayOfYear, weekday }) => padded(Math.floor((dayOfYear + 7 - weekday) / 7)),
    V: (time) => padded(Math.floor(thursdayOf(time).dayOfYear / 7) + 1),
    w: ({ weekday }) => weekday,
    W: ({ dayOfYear, weekday }) => padded(Math.floor((dayOfYear + 7 - ((weekday + 6) % 7)) / 7)),
    y: ({ year }) => padded(modulo(year, 100)),
    Y: ({ year }) => year,
    z: () => "+0000",
    Z: () => "GMT",
  }),
);

function expanded(format: string): string {
  return format.replaceAll(
    DIRECTIVE,
    (_, letter: string) => COMPOSITES.get(letter) ?? `%${letter}`,
  );
}

/** @throws SearchError */
export function formatTime(time: CivilTime, format: string): string {
  return expanded(format).replaceAll(DIRECTIVE, (directive, letter: string) => {
    const write = FORMATS.get(letter);
    if (write === undefined) throw unsupported(`the directive ${quoted(directive)} of timefmt`);
    return String(write(time));
  });
}

/** The lowest and highest value of each numeric directive. */
const RANGES = new Map(
  Object.entries({
    d: [1, 31],
    H: [0, 23],
    I: [1, 12],
    j: [1, 366],
    m: [1, 12],
    M: [0, 59],
    s: [0, SECONDS_MAX],
    S: [0, 61],
    u: [1, 7],
    w: [0, 6],
    y: [0, 99],
    Y: [0, 9999],
  }),
);
const SYNONYMS = new Map(Object.entries({ A: "a", B: "b", e: "d", k: "H", l: "I" }));
const NAMES = new Map(Object.entries({ a: WEEKDAYS, b: MONTHS, p: ["AM", "PM"] }));
/** Redis reads a time zone and ignores it. */
const SKIPPED = new Map(
  Object.entries({ z: /\s*(?:Z|[+-]\d\d(?::?\d\d)?)/y, Z: /\s*\S*/y, "%": /%/y }),
);
const SPACE = /\s*/y;

/** Returns null if the text does not start as the format says. @throws SearchError */
export function parseTime(text: string, given: string): number | null {
  const format = expanded(given);
  const found = new Map<string, number>();
  let at = 0;
  const skip = (pattern: RegExp): boolean => {
    pattern.lastIndex = at;
    if (!pattern.test(text)) return false;
    at = pattern.lastIndex;
    return true;
  };
  const readNumber = ([lowest, highest]: readonly number[]): number => {
    skip(SPACE);
    const digits = /^\d*/.exec(text.slice(at, at + String(highest).length))![0];
    at += digits.length;
    return digits !== "" && +digits >= lowest && +digits <= highest ? +digits : -1;
  };
  const readName = (names: readonly string[]): number => {
    const next = text.slice(at, at + 9).toLowerCase();
    const position = names.findIndex((name) => next.startsWith(name.slice(0, 3).toLowerCase()));
    if (position < 0) return -1;
    at += next.startsWith(names[position].toLowerCase()) ? names[position].length : 3;
    return position;
  };
  for (let place = 0; place < format.length; place++) {
    if (format[place] !== "%") {
      if (format[place].trim() === "") skip(SPACE);
      else if (text[at++] !== format[place]) return null;
      continue;
    }
    const written = format.charAt(++place);
    const letter = SYNONYMS.get(written) ?? written;
    let value: number;
    if (RANGES.has(letter)) value = readNumber(RANGES.get(letter)!);
    else if (NAMES.has(letter)) value = readName(NAMES.get(letter)!);
    else if (SKIPPED.has(letter)) value = skip(SKIPPED.get(letter)!) ? 0 : -1;
    else throw unsupported(`the directive ${quoted(`%${written}`)} of parsetime`);
    if (value < 0) return null;
    found.set(letter, value);
  }
  return found.get("s") ?? timestampOf(found);
}

/** As in Redis, the parts that are not given are those of the day before 1 January 1900. */
function timestampOf(found: ReadonlyMap<string, number>): number {
  const part = (letter: string): number => found.get(letter) ?? 0;
  const shortYear = part("y") + (part("y") < 69 ? 2000 : 1900);
  const year = found.get("Y") ?? (found.has("y") ? shortYear : 1900);
  const month = found.has("m") ? part("m") - 1 : part("b");
  const days =
    found.has("j") && !found.has("d")
      ? daysBefore(year, 0) + part("j")
      : daysBefore(year, month) + part("d");
  const hour = found.has("I") ? (part("I") % 12) + 12 * part("p") : part("H");
  return (days - 1) * DAY_SECONDS + hour * 3600 + part("M") * 60 + part("S");
}
