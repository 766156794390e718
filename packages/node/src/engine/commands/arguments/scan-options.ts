/** Parses the cursor and options of SCAN, HSCAN, SSCAN and ZSCAN. */
import { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import type { Argv } from "../../resp/argv.ts";
import type { OlderRedis } from "../../replay/older-redis.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "./integer.ts";
import { hasRedis88Texts } from "../../replay/level-rules.ts";

export const INVALID_CURSOR = "ERR invalid cursor";
const COUNT_DEFAULT = 10;

export interface ScanOptions {
  count: number;
  glob: Glob | null;
  /** In lower case. An unknown type name matches no key. */
  type: string | null;
  /** Return only the fields of a hash, or the members of a sorted set. */
  noValues: boolean;
}

/** An option that only one of the scan commands accepts. */
export type ScanExtra = "type" | "noValues" | "noScores";

/** Returns the options from argument `first` on, or an error text. */
export function parseScanOptions(
  { argv, featureLevel }: { readonly argv: Argv; readonly featureLevel?: number },
  first: number,
  also?: ScanExtra,
): ScanOptions | string {
  const options: ScanOptions = { count: COUNT_DEFAULT, glob: null, type: null, noValues: false };
  for (let index = first; index < argv.count; index += 2) {
    if (
      (also === "noValues" && argv.isWord(index, "NOVALUES")) ||
      (also === "noScores" && argv.isWord(index, "NOSCORES"))
    ) {
      options.noValues = true;
      index--;
      continue;
    }
    if (argv.isWord(index, "NOVALUES") && hasRedis88Texts(featureLevel))
      return "ERR NOVALUES option can only be used in HSCAN";
    const value = index + 1;
    if (value >= argv.count) return SYNTAX_ERROR;
    if (argv.isWord(index, "COUNT")) {
      const count = parseInteger(argv.buffer, argv.starts[value], argv.ends[value]);
      if (count === null) return NOT_AN_INTEGER;
      if (count < 1) return SYNTAX_ERROR;
      options.count = Math.min(Number(count), Number.MAX_SAFE_INTEGER);
    } else if (argv.isWord(index, "MATCH")) {
      if (argv.length(value) > GLOB_BYTES_MAX) return PATTERN_TOO_LONG;
      const glob = new Glob(argv.bytes(value));
      options.glob = glob.matchesAll ? null : glob;
    } else if (also === "type" && argv.isWord(index, "TYPE")) {
      options.type = argv.latin1(value).toLowerCase();
    } else return SYNTAX_ERROR;
  }
  return options;
}

const CURSOR = /^[+-]?\d+$/;
const CURSOR_LIMIT = 2n ** 64n;
/** The number of decimal digits of 2^64. */
const DIGITS_MAX = 20;

/**
 * Parses a cursor as Redis does: a plain negative integer is refused, and any other text goes to C's `strtoull`, which
 * skips leading whitespace, allows a sign and wraps a negative number around 2^64. Returns null for an invalid cursor.
 */
export function parseCursor(
  { argv, olderRedis }: { readonly argv: Argv; readonly olderRedis?: OlderRedis | undefined },
  index: number,
): bigint | null {
  let text = argv.latin1(index);
  if (olderRedis?.hasOlderParsers) text ||= "0";
  else if ((parseInteger(argv.buffer, argv.starts[index], argv.ends[index]) ?? 0) < 0) return null;
  else text = text.replace(/^[\t-\r ]+/, "");
  if (!CURSOR.test(text)) return null;
  const negative = text.startsWith("-");
  const digits = text.replace(/^[+-]?0*/, "");
  if (digits.length > DIGITS_MAX) return null;
  const value = BigInt(digits === "" ? "0" : digits);
  if (value >= CURSOR_LIMIT) return null;
  return negative ? (CURSOR_LIMIT - value) % CURSOR_LIMIT : value;
}
