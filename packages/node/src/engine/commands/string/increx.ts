import { LEVEL_0_4 } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import { INVALID_EXPIRY, type ExpiryForm } from "../arguments/expire-time.ts";
import { INT64_MAX, INT64_MIN, parseInt64 } from "../arguments/integer.ts";
import { expirationOption, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { EXTENDED_ZERO, readExtended } from "./extended-float-text.ts";
import {
  addExtended,
  EXTENDED_MAX,
  formatHuman,
  isBelow,
  isInfinite,
  negated,
  type ExtendedFloat,
} from "./extended-float.ts";
import { parseSyntax } from "../syntax.ts";
import { expiryOption, readExpiry } from "./set-options.ts";
import { findString, NOT_A_STRING, storeText } from "./value.ts";

const SUMMARIES: Readonly<Record<string, { summary: string }>> = {
  saturate: { summary: "Stops at the bound instead of refusing the increment" },
  lowerbound: { summary: "The lowest allowed result" },
  upperbound: { summary: "The highest allowed result" },
  enx: { summary: "Sets the expiry only if the key has none" },
};

export const increx: WriteCommand = write("increx", "string", {
  summary: "Increments a number within bounds and optionally sets its expiration time",
  since: "8.8.0",
  needsLevel: LEVEL_0_4,
  flags: ["denyoom", "fast"],
  arguments: parseSyntax(
    "key [increment: BYFLOAT float:double | BYINT integer:integer] [SATURATE] " +
      `[LBOUND lowerbound] [UBOUND upperbound] ${expirationOption("PERSIST")} [ENX]`,
  ).map((argument) => ({ ...argument, ...SUMMARIES[argument.name] })),
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    const options = readOptions(context.argv);
    if (typeof options === "string") context.reply.error(options);
    else if (options.isFloat) incrementWithin(context, options, FLOATS);
    else incrementWithin(context, options, INTEGERS);
  },
});

interface Arithmetic<T> {
  readonly zero: T;
  readonly one: T;
  readonly min: T;
  readonly max: T;
  /** The end of the error for a malformed number. */
  readonly invalid: string;
  readonly overflow: string;
  readonly event: string;
  parse(buffer: Uint8Array, start: number, end: number): T | null;
  /** The result may lie beyond `min` or `max`. */
  add(left: T, right: T): T;
  negate(value: T): T;
  isBelow(left: T, right: T): boolean;
  format(value: T): string;
  reply(reply: Reply, value: T): void;
}

const INTEGERS: Arithmetic<bigint> = {
  zero: 0n,
  one: 1n,
  min: INT64_MIN,
  max: INT64_MAX,
  invalid: "is not an integer or out of range",
  overflow: "ERR applied increment would overflow",
  event: "incrby",
  parse: parseInt64,
  add: (left, right) => left + right,
  negate: (value) => -value,
  isBelow: (left, right) => left < right,
  format: String,
  reply: (reply, value) => reply.integer(value),
};

const FLOATS: Arithmetic<ExtendedFloat> = {
  zero: EXTENDED_ZERO,
  one: { negative: false, mantissa: 1n, exponent: 0 },
  min: negated(EXTENDED_MAX),
  max: EXTENDED_MAX,
  invalid: "is not a valid float",
  overflow: "ERR applied increment would be Infinity",
  event: "incrbyfloat",
  parse: readExtended,
  // One operand is always finite.
  add: (left, right) => addExtended(left, right)!,
  negate: negated,
  isBelow,
  format: formatHuman,
  reply: (reply, value) => reply.decimal(formatHuman(value)),
};

/** Each number is the index of an argument, or 0 if it is absent. */
interface Options {
  by: number;
  lower: number;
  upper: number;
  expiry: { readonly index: number; readonly form: ExpiryForm } | "persist" | null;
  isFloat: boolean;
  saturates: boolean;
  keepsExpiry: boolean;
}

/** Returns an error text for invalid options. */
function readOptions(argv: Argv): Options | string {
  const options: Options = {
    by: 0,
    lower: 0,
    upper: 0,
    expiry: null,
    isFloat: false,
    saturates: false,
    keepsExpiry: false,
  };
  for (let index = 2; index < argv.count; index++) {
    const is = (name: string): boolean => argv.isWord(index, name);
    const form = options.expiry === null ? expiryOption(argv, index) : null;
    if (is("SATURATE") && !options.saturates) options.saturates = true;
    else if (is("ENX") && !options.keepsExpiry && options.expiry !== "persist")
      options.keepsExpiry = true;
    else if (is("PERSIST") && !options.keepsExpiry && options.expiry === null)
      options.expiry = "persist";
    else if (index + 1 === argv.count) return SYNTAX_ERROR;
    else if (form !== null) options.expiry = { index: ++index, form };
    else if (is("LBOUND") && options.lower === 0) options.lower = ++index;
    else if (is("UBOUND") && options.upper === 0) options.upper = ++index;
    else if ((is("BYINT") || is("BYFLOAT")) && options.by === 0) {
      options.isFloat = is("BYFLOAT");
      options.by = ++index;
      const problem = incrementProblem(argv, index, options.isFloat);
      if (problem !== null) return problem;
    } else return SYNTAX_ERROR;
  }
  return options;
}

function incrementProblem(
  { buffer, starts, ends }: Argv,
  index: number,
  isFloat: boolean,
): string | null {
  const numbers = isFloat ? FLOATS : INTEGERS;
  const by = numbers.parse(buffer, starts[index], ends[index]);
  if (by === null) return `ERR Increment ${numbers.invalid}`;
  return typeof by === "object" && isInfinite(by)
    ? "ERR BYFLOAT increment cannot be Infinity"
    : null;
}

function incrementWithin<T>(context: WriteContext, options: Options, numbers: Arithmetic<T>): void {
  const { argv, keyspace, reply } = context;
  const at = (index: number, absent: T): T | null =>
    index === 0 ? absent : numbers.parse(argv.buffer, argv.starts[index], argv.ends[index]);
  const isOutside = (value: T, min: T, max: T): boolean =>
    numbers.isBelow(value, min) || numbers.isBelow(max, value);
  const [lower, upper] = [at(options.lower, numbers.min), at(options.upper, numbers.max)];
  if (lower === null) return reply.error(`ERR LBOUND ${numbers.invalid}`);
  if (upper === null) return reply.error(`ERR UBOUND ${numbers.invalid}`);
  if (numbers.isBelow(upper, lower)) return reply.error("ERR LBOUND can't be greater than UBOUND");
  const expireAtMs = expiryOf(context, options);
  if (expireAtMs === INVALID_EXPIRY) return;

  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  const start = ref === 0 ? 0 : keyspace.valueStart(ref);
  const old =
    ref === 0
      ? numbers.zero
      : numbers.parse(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
  if (old === null) return reply.error(`ERR value ${numbers.invalid}`);
  if (isOutside(old, numbers.min, numbers.max)) return reply.error("ERR value cannot be Infinity");

  const sum = numbers.add(old, at(options.by, numbers.one)!);
  // A bound may be infinite, but a stored number may not.
  const min = numbers.isBelow(lower, numbers.min) ? numbers.min : lower;
  const max = numbers.isBelow(numbers.max, upper) ? numbers.max : upper;
  const isInside = !isOutside(sum, min, max);
  const isApplied = isInside || options.saturates;
  const bound = numbers.isBelow(sum, min) ? min : max;
  let value: T = old;
  if (isApplied) value = isInside ? sum : bound;
  const applied = numbers.add(value, numbers.negate(old));
  if (isOutside(applied, numbers.min, numbers.max)) return reply.error(numbers.overflow);
  if (isApplied) {
    const isKept = options.keepsExpiry && ref !== 0 && keyspace.expireAtMs(ref) !== 0;
    store(context, ref, [numbers.format(value), numbers.event], isKept ? null : expireAtMs);
  }
  reply.array(2);
  numbers.reply(reply, value);
  numbers.reply(reply, applied);
}

/** Returns Unix ms, 0 to remove the expiry, null to keep it, or INVALID_EXPIRY after an error reply. */
function expiryOf(context: WriteContext, { expiry, keepsExpiry }: Options): number | null {
  if (expiry === "persist") return 0;
  if (expiry !== null) return readExpiry(context, { ...expiry, commandName: "increx" });
  if (!keepsExpiry) return null;
  context.reply.error("ERR ENX flag requires an expiration");
  return INVALID_EXPIRY;
}

function store(
  context: WriteContext,
  ref: number,
  [text, event]: readonly [text: string, event: string],
  expireAtMs: number | null,
): void {
  const { argv, keyspace, nowMs } = context;
  if (expireAtMs !== null && expireAtMs > 0 && expireAtMs <= nowMs) {
    if (ref === 0) return;
    keyspace.remove(argv.buffer, argv.starts[1], argv.ends[1], nowMs);
    context.changed(1, KeyEvent.Generic, "del");
    return;
  }
  storeText(context, 1, ref, text);
  context.changed(1, KeyEvent.String, event);
  if (expireAtMs === null) return;
  const stored = findString(context, 1);
  if (expireAtMs === 0 && keyspace.expireAtMs(stored) === 0) return;
  keyspace.setExpireAt(stored, expireAtMs);
  context.changed(1, KeyEvent.Generic, expireAtMs === 0 ? "persist" : "expire");
}
