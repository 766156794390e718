/**
 * The kinds of values a setting can have: how each is read from text and written back. The words of a refusal are
 * those of Redis 7.0 where Redis has the kind, because CONFIG SET passes them on to clients.
 */
import { KeyEvent, printEventClasses, readEventClasses } from "../../engine/commands/key-event.ts";

/** Visible ASCII; a blank may stand inside. */
const TOKEN = /^[!-~](?:[ -~]*[!-~])?$/;
const IN_QUOTES = /^(["']).*\1$/s;
const CONTROL = /\p{Cc}/u;
/** `$HOME/data` and `${DATA}`: nobody replaces them here, and they would become names of directories. */
const VARIABLE = /(?:^|\/)\$(?:[A-Za-z_]\w*|\{[^}/]*\}|\([^)/]*\))(?=\/|$)/;
const PERCENTILES_MAX = 16;

export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly problem: string };

export interface ValueKind<T> {
  /** What the value is, for the documentation: "bytes (64mb)". */
  readonly label: string;
  /** Legal values in words; empty when every text is legal. */
  readonly range: string;
  /** A directive of this kind takes several words in a file, joined by a blank. */
  readonly manyWords: boolean;
  /** Words may hold blanks: those that do are in quotes in the text, as in a file. */
  readonly quotesWords?: true;
  /** Each line of a file, and each stronger source, adds to what was said before. */
  readonly addsUp?: true;
  /** Names a file or a directory: see place-paths.ts. */
  readonly isPath?: true;
  parse(text: string): Parsed<T>;
  print(value: T): string;
  /** How a file says it, a line each; as it is printed when left out. */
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

/** A whole number in decimal digits. */
export function integer(range: Range): ValueKind<number> {
  return {
    label: "number",
    range: `${range.min} to ${range.max}`,
    manyWords: false,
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

/** How many of something: up to 2^63-1 as in Redis. What is beyond the exact numbers here is as good as no limit. */
export const count: ValueKind<number> = countFrom(0n);

/** The same, or -1 for never. */
export const countOrOff: ValueKind<number> = countFrom(-1n);

function countFrom(min: bigint): ValueKind<number> {
  return {
    label: "number",
    range: `${min} to ${LONG_MAX}`,
    manyWords: false,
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

/** Reads an amount of memory as Redis does (`64mb` is binary, `64m` decimal); null when it is none. */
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
    manyWords: false,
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
  range: "",
  manyWords: false,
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

/** One of some words; `aliases` are further spellings that mean one of them. */
export function choice<T extends string>(
  words: readonly T[],
  aliases: Readonly<Record<string, T>> = {},
): ValueKind<T> {
  return {
    label: words.map((word) => `\`${word}\``).join(", "),
    range: "",
    manyWords: false,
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

const PERMISSIONS_MAX = 0o777;
const PERMISSIONS_DEFAULT = 0o700;

/** Permissions of a file, in octal digits. */
export const permissions: ValueKind<number> = {
  label: "octal number",
  range: "0 to 777",
  manyWords: false,
  parse(text) {
    if (!/^[0-7]{1,6}$/.test(text)) return refuse("argument couldn't be parsed into an integer");
    const value = Number.parseInt(text, 8);
    // Redis then leaves it to the umask, and means anything but a socket for nobody.
    if (value === 0) return accept(PERMISSIONS_DEFAULT);
    return value <= PERMISSIONS_MAX
      ? accept(value)
      : refuse("argument must be between 0 and 777 inclusive");
  },
  print: (value) => value.toString(8),
};

/** A password: any text at all, byte for byte as it was given. */
export const password: ValueKind<string> = {
  label: "text",
  range: "",
  manyWords: false,
  parse: accept,
  print: (value) => value,
};

/** Redis' `notify-keyspace-events`: a letter for each class of events. */
export const eventClasses: ValueKind<number> = {
  label: "letters",
  range: "`Ag$lshzxeKEtmdn`",
  manyWords: false,
  parse(text) {
    const classes = readEventClasses(text);
    return classes === null
      ? refuse("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.")
      : accept(classes);
  },
  print: printEventClasses,
  // What is printed may leave an `n` out.
  fileLines: (value) => [
    printEventClasses(value & ~KeyEvent.New) + ((value & KeyEvent.New) === 0 ? "" : "n"),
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

/**
 * The kind of values that name a file or a directory.
 * Null when empty. What it is relative to, and what `~` stands for, is said by place-paths.ts.
 */
export const path: ValueKind<string | null> = {
  label: "path",
  range: "",
  manyWords: false,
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

/**
 * A bearer token: what the header `Authorization: Bearer ...` of HTTP can carry.
 * Of a token; the headers of a request together have 8 KiB.
 */
const TOKEN_CHARACTERS_MAX = 1024;

/** What was given is in no refusal. Empty for none. */
export const bearerToken: ValueKind<string> = {
  label: "text",
  range: `visible ASCII, at most ${TOKEN_CHARACTERS_MAX} characters`,
  manyWords: false,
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
