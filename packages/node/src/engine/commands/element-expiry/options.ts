/** The options of HGETEX, HSETEX and SADDEX. As in Redis 8, they may come in any order. */
import type { Argv } from "../../resp/argv.ts";
import { parseInteger } from "../arguments/integer.ts";
import { invalidExpireTime, NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import type { EditedElements, ElementKind } from "./element-kind.ts";
import { DEADLINE_MS_MAX } from "./named-elements.ts";

/** For each option: whether the time is relative, and its unit in ms. */
const TIMES = { EX: [true, 1000], PX: [true, 1], EXAT: [false, 1000], PXAT: [false, 1] } as const;
type TimeWord = keyof typeof TIMES;
const TIME_WORDS = Object.keys(TIMES) as readonly TimeWord[];
/** From Valkey. */
const KEY_CONDITIONS = ["NX", "XX"] as const;

export interface ElementSyntax {
  readonly kind: ElementKind;
  readonly commandName: string;
  /** The number of arguments per element: 2 if it has a value. */
  readonly step: 1 | 2;
  /** The keyword that may replace a time. */
  readonly word: "PERSIST" | "KEEPTTL";
  /** The keywords which demand that no element exists, and that all do. */
  readonly conditions?: readonly [none: string, all: string];
  readonly hasKeyConditions?: boolean;
}

export interface ElementOptions {
  /** The index of the first element's argument. */
  first: number;
  count: number;
  /** Null if no time was given. */
  deadlineMs: number | null;
  /** Whether PERSIST or KEEPTTL was given. */
  hasWord: boolean;
  condition: string | null;
  keyCondition: (typeof KEY_CONDITIONS)[number] | null;
}

/** Returns the options, or an error text. */
export function readElementOptions(
  argv: Argv,
  nowMs: number,
  syntax: ElementSyntax,
): ElementOptions | string {
  const { commandName, step, word, conditions, hasKeyConditions = false } = syntax;
  const { keyword } = syntax.kind;
  const options: ElementOptions = {
    first: 0,
    count: 0,
    deadlineMs: null,
    hasWord: false,
    condition: null,
    keyCondition: null,
  };
  for (let index = 2; index < argv.count; index++) {
    const time = TIME_WORDS.find((name) => argv.isWord(index, name));
    const condition = conditions?.find((name) => argv.isWord(index, name));
    const keyCondition =
      hasKeyConditions && KEY_CONDITIONS.find((name) => argv.isWord(index, name));
    if (argv.isWord(index, keyword)) {
      if (options.first > 0) return `ERR ${keyword} keyword specified multiple times`;
      const problem = readElements(argv, index, syntax, options);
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
        return `ERR Only one of ${conditions![1]} or ${conditions![0]} arguments can be specified`;
      }
      options.condition = condition;
    } else if (keyCondition) {
      if ((options.keyCondition ?? keyCondition) !== keyCondition) return SYNTAX_ERROR;
      options.keyCondition = keyCondition;
    } else return `ERR unknown argument: ${argv.latin1(index)}`;
  }
  return options.first > 0 ? options : `ERR missing ${keyword} argument`;
}

/** Returns an error text, or null. */
function readElements(
  argv: Argv,
  index: number,
  { step, kind }: ElementSyntax,
  options: ElementOptions,
): string | null {
  if (index + 2 >= argv.count) return "ERR wrong number of arguments";
  const count = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
  if (count === null || count < 1 || count > ELEMENTS_MAX)
    return `ERR invalid number of ${kind.noun}s`;
  options.first = index + 2;
  options.count = Number(count);
  const isThere = options.first + options.count * step <= argv.count;
  return isThere ? null : "ERR wrong number of arguments";
}

const ELEMENTS_MAX = 2 ** 31 - 1;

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

/** Whether the conditions hold for the key and for each element. */
export function holdsForAll(
  argv: Argv,
  elements: EditedElements,
  { first, count, condition, keyCondition }: ElementOptions,
  { step, conditions }: ElementSyntax,
): boolean {
  if (keyCondition !== null && elements.isMissing === (keyCondition === "XX")) return false;
  if (condition === null) return true;
  for (let index = first; index < first + step * count; index += step) {
    const isThere = elements.find(argv.buffer, argv.starts[index], argv.ends[index]);
    if (isThere !== (condition === conditions![1])) return false;
  }
  return true;
}
