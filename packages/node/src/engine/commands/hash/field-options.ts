/** Parses the fields, expiry and condition of HGETEX and HSETEX. As in Redis 8, they may come in any order. */
import type { Argv } from "../../resp/argv.ts";
import { invalidExpireTime, NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { DEADLINE_MS_MAX } from "./expire-fields.ts";

/** For each option: whether the time is relative, and its unit in ms. */
const TIMES = { EX: [true, 1000], PX: [true, 1], EXAT: [false, 1000], PXAT: [false, 1] } as const;
type TimeWord = keyof typeof TIMES;
const TIME_WORDS = Object.keys(TIMES) as readonly TimeWord[];
const CONDITIONS = ["FNX", "FXX"] as const;
/** From Valkey. */
const KEY_CONDITIONS = ["NX", "XX"] as const;

export interface FieldSyntax {
  readonly commandName: string;
  /** The number of arguments per field: 2 if it has a value. */
  readonly step: 1 | 2;
  /** The keyword that may replace a time. */
  readonly word: "PERSIST" | "KEEPTTL";
  readonly hasConditions: boolean;
  readonly hasKeyConditions?: boolean;
}

export interface FieldOptions {
  /** The index of the first field's argument. */
  first: number;
  count: number;
  /** Null if no time was given. */
  deadlineMs: number | null;
  /** Whether PERSIST or KEEPTTL was given. */
  hasWord: boolean;
  condition: (typeof CONDITIONS)[number] | null;
  keyCondition: (typeof KEY_CONDITIONS)[number] | null;
}

/** Returns the options, or an error text. */
export function readFieldOptions(
  argv: Argv,
  nowMs: number,
  syntax: FieldSyntax,
): FieldOptions | string {
  const { commandName, step, word, hasConditions, hasKeyConditions = false } = syntax;
  const options: FieldOptions = {
    first: 0,
    count: 0,
    deadlineMs: null,
    hasWord: false,
    condition: null,
    keyCondition: null,
  };
  for (let index = 2; index < argv.count; index++) {
    const time = TIME_WORDS.find((name) => argv.isWord(index, name));
    const condition = hasConditions && CONDITIONS.find((name) => argv.isWord(index, name));
    const keyCondition =
      hasKeyConditions && KEY_CONDITIONS.find((name) => argv.isWord(index, name));
    if (argv.isWord(index, "FIELDS")) {
      if (options.first > 0) return "ERR FIELDS keyword specified multiple times";
      const problem = readFields(argv, index, step, options);
      if (problem !== null) return problem;
      index = options.first + options.count * step - 1;
    } else if (time !== undefined || argv.isWord(index, word)) {
      if (options.deadlineMs !== null || options.hasWord) {
        return `ERR Only one of EX, PX, EXAT, PXAT or ${word} arguments can be specified`;
      }
      if (time === undefined) {
        options.hasWord = true;
        continue;
      }
      index++;
      if (index === argv.count) return "ERR missing expire time";
      const deadlineMs = readTime(argv, index, TIMES[time], nowMs);
      if (typeof deadlineMs === "string") return deadlineMs;
      if (deadlineMs > DEADLINE_MS_MAX) return invalidExpireTime(commandName);
      options.deadlineMs = deadlineMs;
    } else if (condition) {
      if (options.condition !== null) {
        return "ERR Only one of FXX or FNX arguments can be specified";
      }
      options.condition = condition;
    } else if (keyCondition) {
      if ((options.keyCondition ?? keyCondition) !== keyCondition) return SYNTAX_ERROR;
      options.keyCondition = keyCondition;
    } else return `ERR unknown argument: ${argv.latin1(index)}`;
  }
  return options.first > 0 ? options : "ERR missing FIELDS argument";
}

/** Returns an error text, or null. */
function readFields(argv: Argv, index: number, step: number, options: FieldOptions): string | null {
  if (index + 2 >= argv.count) return "ERR wrong number of arguments";
  const count = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
  if (count === null || count < 1 || count > FIELDS_MAX) return "ERR invalid number of fields";
  options.first = index + 2;
  options.count = Number(count);
  const isThere = options.first + options.count * step <= argv.count;
  return isThere ? null : "ERR wrong number of arguments";
}

const FIELDS_MAX = 2 ** 31 - 1;

function readTime(
  argv: Argv,
  index: number,
  [isFromNow, unitMs]: (typeof TIMES)[TimeWord],
  nowMs: number,
): number | string {
  const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  if (value === null) return NOT_AN_INTEGER;
  if (value < 0) return "ERR invalid expire time, must be >= 0";
  return Number(value) * unitMs + (isFromNow ? nowMs : 0);
}
