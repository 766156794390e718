/**
 * The general value kinds, which parse and print the values of settings. Errors use the wording of Redis where it
 * has the kind, because CONFIG SET returns them to clients.
 */
import {
  EVENT_LETTERS,
  HIDDEN_BY_ALL,
  printEventClasses,
  readEventClasses,
} from "../../engine/commands/key-event.ts";

/** Visible ASCII, with inner spaces allowed. */
const TOKEN = /^[!-~](?:[ -~]*[!-~])?$/;
const IN_QUOTES = /^(["']).*\1$/s;
const CONTROL = /\p{Cc}/u;
/** `$HOME/data` and `${DATA}` are not expanded, and would become literal directory names. */
const VARIABLE = /(?:^|\/)\$(?:[A-Za-z_]\w*|\{[^}/]*\}|\([^)/]*\))(?=\/|$)/;
const PERCENTILES_MAX = 16;

export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: string };

export interface ValueKind<T> {
  /** The type as the documentation shows it: "bytes (64mb)". */
  readonly label: string;
  /** The valid values in words, if the label does not describe them. */
  readonly range?: string;
  /** In a file, the directive takes several words, which are joined with spaces. */
  readonly manyWords?: true;
  /** Words that contain spaces stay quoted in the joined text. */
  readonly quotesWords?: true;
  /** Further lines and sources are appended to the earlier value instead of replacing it. */
  readonly addsUp?: true;
  /** The value is a file or directory, which resolve-paths.ts resolves. */
  readonly isPath?: true;
  parse(text: string): Parsed<T>;
  print(value: T): string;
  /** The lines that CONFIG REWRITE writes. Defaults to the result of `print`. */
  fileLines?(value: T): readonly string[];
}

export function accept<T>(value: T): Parsed<T> {
  return { ok: true, value };
}

export function refuse<T>(problem: string): Parsed<T> {
  return { ok: false, problem };
}

interface Range {
  readonly min: number;
  readonly max: number;
}

function inRange(value: number, range: Range): Parsed<number> {
  return value >= range.min && value <= range.max
    ? accept(value)
    : refuse(`argument must be between ${range.min} and ${range.max} inclusive`);
}

export function integer(range: Range): ValueKind<number> {
  return {
    label: "number",
    range: `${range.min} to ${range.max}`,
    parse(text) {
      if (!/^-?\d{1,19}$/.test(text)) {
        return refuse("argument couldn't be parsed into an integer");
      }
      return inRange(Number(text), range);
    },
    print: String,
  };
}

const LONG_MAX = 9223372036854775807n;

/** A count of up to 2^63-1, as in Redis. Values are clamped to MAX_SAFE_INTEGER, which is unlimited in practice. */
export const count: ValueKind<number> = countFrom(0n);

/** A count, or -1 for off. */
export const countOrOff: ValueKind<number> = countFrom(-1n);

function countFrom(min: bigint): ValueKind<number> {
  return {
    label: "number",
    range: `${min} to ${LONG_MAX}`,
    parse(text) {
      if (!/^-?\d{1,19}$/.test(text)) return refuse("argument couldn't be parsed into an integer");
      const value = BigInt(text);
      if (value < min || value > LONG_MAX) {
        return refuse(`argument must be between ${min} and ${LONG_MAX} inclusive`);
      }
      return accept(Math.min(Number(value), Number.MAX_SAFE_INTEGER));
    },
    print: String,
  };
}

const BYTES_PER_UNIT: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["b", 1],
  ["k", 1000],
  ["kb", 1024],
  ["m", 1000 ** 2],
  ["mb", 1024 ** 2],
  ["g", 1000 ** 3],
  ["gb", 1024 ** 3],
]);

/** Parses a size as Redis does (`64mb` is binary, `64m` decimal). Returns null if it is invalid. */
export function parseBytes(text: string): number | null {
  const match = /^(\d{1,20})([a-z]*)$/i.exec(text);
  const factor = BYTES_PER_UNIT.get(match?.[2]?.toLowerCase() ?? "?");
  return match === null || factor === undefined ? null : Number(match[1]) * factor;
}

/** An amount of memory or disk. */
export function bytes(range: Range): ValueKind<number> {
  return {
    label: "bytes (`64mb`)",
    range: `${formatBytes(range.min)} to ${formatBytes(range.max)}`,
    parse(text) {
      const value = parseBytes(text);
      return value === null ? refuse("argument must be a memory value") : inRange(value, range);
    },
    print: String,
    fileLines: (value) => [formatBytes(value)],
  };
}

/** The shortest exact form with a binary unit: 67108864 becomes `64mb`. */
export function formatBytes(value: number): string {
  for (const [unit, factor] of [
    ["gb", 1024 ** 3],
    ["mb", 1024 ** 2],
    ["kb", 1024],
  ] as const) {
    if (value >= factor && value % factor === 0) return `${value / factor}${unit}`;
  }
  return String(value);
}

export const yesNo: ValueKind<boolean> = {
  label: "`yes` or `no`",
  parse(text) {
    const word = text.toLowerCase();
    if (word === "yes") return accept(true);
    return word === "no" ? accept(false) : refuse("argument must be 'yes' or 'no'");
  },
  print: (value) => (value ? "yes" : "no"),
};

export const yesNoAuto: ValueKind<boolean | "auto"> = {
  ...yesNo,
  label: "`yes`, `no` or `auto`",
  parse(text) {
    const parsed = text.toLowerCase() === "auto" ? accept("auto" as const) : yesNo.parse(text);
    return parsed.ok ? parsed : refuse("argument must be 'yes', 'no' or 'auto'");
  },
  print: (value) => (value === "auto" ? value : yesNo.print(value)),
};

/** One of `words`. `aliases` maps further spellings to them. */
export function choice<const T extends string>(
  words: readonly T[],
  aliases: Readonly<Record<string, T>> = {},
): ValueKind<T> {
  return {
    label: words.map((word) => `\`${word}\``).join(", "),
    parse(text) {
      const asked = text.toLowerCase();
      const alias = Object.hasOwn(aliases, asked) ? aliases[asked] : undefined;
      const word = words.find((candidate) => candidate === asked) ?? alias;
      return word === undefined
        ? refuse(`argument(s) must be one of the following: ${words.join(", ")}`)
        : accept(word);
    },
    print: (value) => value,
  };
}

/** Clients expect three numbers, so missing ones are 0. */
export const versionNumber: ValueKind<string> = {
  label: "version (7.4.2)",
  parse(text) {
    const [, major, minor = "0", patch = "0"] =
      /^(\d{1,3})(?:\.(\d{1,3}))?(?:\.(\d{1,3}))?$/.exec(text) ?? [];
    return major === undefined
      ? refuse("argument must be a version number, such as 7.4 or 7.4.2")
      : accept(`${major}.${minor}.${patch}`);
  },
  print: (value) => value,
};

const PERMISSIONS_MAX = 0o777;
const PERMISSIONS_DEFAULT = 0o700;

/** Permissions of a file, in octal digits. */
export const permissions: ValueKind<number> = {
  label: "octal number",
  range: "0 to 777",
  parse(text) {
    if (!/^[0-7]{1,6}$/.test(text)) return refuse("argument couldn't be parsed into an integer");
    const value = Number.parseInt(text, 8);
    // In Redis, 0 leaves the mode to the umask. It does not mean an inaccessible socket.
    if (value === 0) return accept(PERMISSIONS_DEFAULT);
    return value <= PERMISSIONS_MAX
      ? accept(value)
      : refuse("argument must be between 0 and 777 inclusive");
  },
  print: (value) => value.toString(8),
};

/** Any text, unchanged. */
export const password: ValueKind<string> = {
  label: "text",
  parse: accept,
  print: (value) => value,
};

/** Redis' `notify-keyspace-events`: a letter for each class of events. */
export const eventClasses: ValueKind<number> = {
  label: "letters",
  range: `\`${EVENT_LETTERS}\``,
  parse(text) {
    const classes = readEventClasses(text);
    return classes === null
      ? refuse(`Invalid event class character. Use '${EVENT_LETTERS}'.`)
      : accept(classes);
  },
  print: printEventClasses,
  // `printEventClasses` may omit some letters, which the file must keep.
  fileLines: (value) => [
    printEventClasses(value & ~HIDDEN_BY_ALL) + printEventClasses(value & HIDDEN_BY_ALL),
  ],
};

/** Redis' `latency-tracking-info-percentiles`: numbers from 0 to 100 on one line. */
export const percentiles: ValueKind<readonly number[]> = {
  label: "numbers",
  range: `0 to 100, up to ${PERCENTILES_MAX} of them`,
  manyWords: true,
  parse(text) {
    const words = text.split(/\s+/).filter((word) => word !== "");
    const numbers = words.map((word) => (/^\d{1,3}(\.\d{1,12})?$/.test(word) ? Number(word) : NaN));
    if (numbers.some((number) => !(number <= 100))) {
      return refuse("latency-tracking-info-percentiles must be between 0.0 and 100.0 inclusive");
    }
    return numbers.length > PERCENTILES_MAX
      ? refuse(`not more than ${PERCENTILES_MAX} percentiles`)
      : accept(numbers);
  },
  print: (value) => value.join(" "),
};

/** A file or directory; null when empty. resolve-paths.ts resolves relative paths and `~`. */
export const path: ValueKind<string | null> = {
  label: "path",
  isPath: true,
  parse(value) {
    if (value === "") return accept(null);
    if (value.includes("\u0000")) return refuse("argument must not contain a zero byte");
    if (CONTROL.test(value)) return refuse("argument must not contain a control character");
    if (IN_QUOTES.test(value))
      return refuse("argument must not contain its own surrounding quotes");
    const [variable] = VARIABLE.exec(value) ?? [];
    return variable === undefined
      ? accept(value)
      : refuse(`"${variable.replace("/", "")}" is not expanded: write the full path`);
  },
  print: (value) => value ?? "",
};

/** A token must fit in the request headers, which are limited to 8 KiB in total. */
const TOKEN_CHARACTERS_MAX = 1024;

/** A value for `Authorization: Bearer`, or empty for none. Errors never quote it. */
export const bearerToken: ValueKind<string> = {
  label: "text",
  range: `visible ASCII, at most ${TOKEN_CHARACTERS_MAX} characters`,
  parse(text) {
    if (text === "") return accept(text);
    const isLegal = text.length <= TOKEN_CHARACTERS_MAX && TOKEN.test(text);
    return isLegal
      ? accept(text)
      : refuse(
          `argument must be visible ASCII, at most ${TOKEN_CHARACTERS_MAX} characters; generate ` +
            "one: openssl rand -hex 32",
        );
  },
  print: (value) => value,
};
