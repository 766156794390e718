/** The options of SET, MSETEX and GETEX. */
import type { Argv } from "../../resp/argv.ts";
import { invalidExpireTime, NOT_AN_INTEGER } from "../error-texts.ts";
import { INVALID_EXPIRY, positiveExpiry, type ExpiryForm } from "../arguments/expire-time.ts";
import { parseInteger } from "../arguments/integer.ts";
import type { KeyContext } from "../command.ts";
import { comparisonAt, type Comparison } from "./comparison.ts";

const EXPIRY_OPTIONS: readonly (readonly [string, ExpiryForm])[] = [
  ["EX", { unit: "seconds", origin: "now" }],
  ["PX", { unit: "milliseconds", origin: "now" }],
  ["EXAT", { unit: "seconds", origin: "epoch" }],
  ["PXAT", { unit: "milliseconds", origin: "epoch" }],
];

export interface SetOptions {
  readonly condition: "NX" | "XX" | Comparison | null;
  /** The argument that a comparison compares with, 0 when there is none. */
  readonly comparedIndex: number;
  readonly get: boolean;
  readonly keepTtl: boolean;
  readonly persist: boolean;
  /** The index of the expiry argument, or 0. */
  readonly expiryIndex: number;
  readonly expiryForm: ExpiryForm | null;
}

/**
 * Parses the options from argument `first` on. As in Redis, an option may be repeated, but only one kind of expiry and
 * one condition are allowed. Returns null for a syntax error.
 */
export function parseSetOptions(
  argv: Argv,
  first: number,
  command: "set" | "msetex" | "getex",
  mayCompare = false,
): SetOptions | null {
  let condition: SetOptions["condition"] = null;
  let comparedIndex = 0;
  let get = false;
  let keepTtl = false;
  let persist = false;
  let expiryIndex = 0;
  let expiryForm: ExpiryForm | null = null;
  for (let index = first; index < argv.count; index++) {
    const isSet = command !== "getex";
    if (isSet && argv.isWord(index, "NX") && (condition ?? "NX") === "NX") {
      condition = "NX";
    } else if (isSet && argv.isWord(index, "XX") && (condition ?? "XX") === "XX") {
      condition = "XX";
    } else if (command === "set" && argv.isWord(index, "GET")) {
      get = true;
    } else if (isSet && argv.isWord(index, "KEEPTTL") && expiryForm === null) {
      keepTtl = true;
    } else if (!isSet && argv.isWord(index, "PERSIST") && expiryForm === null) {
      persist = true;
    } else {
      const form = expiryOption(argv, index);
      if (form === null && mayCompare && index + 1 < argv.count) {
        const comparison = comparisonAt(argv, index);
        if (comparison === undefined || (condition ?? comparison) !== comparison) return null;
        condition = comparison;
        comparedIndex = ++index;
        continue;
      }
      const isFree = !keepTtl && !persist && (expiryForm === null || expiryForm === form);
      if (form === null || !isFree || index + 1 >= argv.count) return null;
      expiryForm = form;
      expiryIndex = ++index;
    }
  }
  return { condition, comparedIndex, get, keepTtl, persist, expiryIndex, expiryForm };
}

export function expiryOption(argv: Argv, index: number): ExpiryForm | null {
  for (const [word, form] of EXPIRY_OPTIONS) if (argv.isWord(index, word)) return form;
  return null;
}

/** Converts argument `index` to an expiry in Unix ms. Returns INVALID_EXPIRY after an error reply. */
export function readExpiry(
  context: KeyContext,
  option: { readonly index: number; readonly form: ExpiryForm; readonly commandName: string },
): number {
  const { argv, reply } = context;
  const value = parseInteger(argv.buffer, argv.starts[option.index], argv.ends[option.index]);
  if (value === null) {
    reply.error(NOT_AN_INTEGER);
    return INVALID_EXPIRY;
  }
  const expireAtMs = positiveExpiry(value, option.form, context.nowMs, context.featureLevel);
  if (expireAtMs === INVALID_EXPIRY) reply.error(invalidExpireTime(option.commandName));
  return expireAtMs;
}
