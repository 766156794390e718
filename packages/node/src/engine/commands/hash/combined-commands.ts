/** HGETEX and HSETEX, which read or write fields together with their expiry. As in Redis 8, their options may come in any order. */
import type { Argv } from "../../resp/argv.ts";
import { invalidExpireTime, NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { DEADLINE_MS_MAX, FIELDS } from "./named-fields.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { expirationOption, keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { openHashToWrite, replyValueOf } from "./open-hash.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { hasRedis88Options } from "../../replay/level-rules.ts";

/** For each option: whether the time is relative, and its unit in ms. */
const TIMES = { EX: [true, 1000], PX: [true, 1], EXAT: [false, 1000], PXAT: [false, 1] } as const;
type TimeWord = keyof typeof TIMES;
const TIME_WORDS = Object.keys(TIMES) as readonly TimeWord[];
const CONDITIONS = ["FNX", "FXX"] as const;
/** From Valkey. */
const KEY_CONDITIONS = ["NX", "XX"] as const;

interface FieldSyntax {
  readonly commandName: string;
  /** The number of arguments per field: 2 if it has a value. */
  readonly step: 1 | 2;
  /** The keyword that may replace a time. */
  readonly word: "PERSIST" | "KEEPTTL";
  readonly hasConditions: boolean;
  readonly hasKeyConditions?: boolean;
}

interface FieldOptions {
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
function readFieldOptions(argv: Argv, nowMs: number, syntax: FieldSyntax): FieldOptions | string {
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

export const hgetex: WriteCommand = write("hgetex", "hash", {
  summary: "Returns fields of a hash and optionally sets their expiration time",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  flags: ["fast"],
  keySpecs: [{ notes: "An option can change the expiry", ...keyAt(1, "RW", "access", "update") }],
  syntax: `key ${expirationOption("PERSIST")} ${FIELDS}`,
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    if (!openHashToWrite(context, true)) return;
    const { argv, keyspace, nowMs, reply } = context;
    const { hashes } = keyspace;
    const options = readFieldOptions(argv, nowMs, HGETEX_SYNTAX);
    if (typeof options === "string") return reply.error(options);
    const { first, count, deadlineMs, hasWord } = options;
    let changed = 0;
    let removed = 0;
    reply.array(count);
    for (let index = first; index < first + count; index++) {
      replyValueOf(context, index);
      const { buffer, start, end } = field.set(argv, index);
      if ((deadlineMs === null && !hasWord) || !hashes.find(buffer, start, end)) continue;
      if (deadlineMs !== null && deadlineMs <= nowMs) {
        hashes.delete(buffer, start, end);
        removed++;
      } else if (deadlineMs !== null || hashes.deadlineMs !== 0) {
        hashes.setDeadline(field, deadlineMs ?? 0);
        changed++;
      }
    }
    if (changed > 0) context.changed(1, KeyEvent.Hash, hasWord ? "hpersist" : "hexpire");
    if (removed > 0) reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
  },
});

const HGETEX_SYNTAX: FieldSyntax = {
  commandName: "hgetex",
  step: 1,
  word: "PERSIST",
  hasConditions: false,
};
const field = new ArgumentRange();

export const hsetex: WriteCommand = write("hsetex", "hash", {
  summary: "Sets fields of a hash and optionally their expiration time",
  differs: "also accepts `NX` and `XX` from Valkey, which test whether the key exists",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax:
    `key [condition: FNX | FXX] ${expirationOption("KEEPTTL")} ` +
    "FIELDS <fields: numfields:integer <data: field value>...>",
  cost: costPerArgument(SEEK_NS),
  /** Sets all of the fields, or none when the condition does not hold for one of them. */
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const options = readFieldOptions(argv, nowMs, {
      ...HSETEX_SYNTAX,
      hasKeyConditions: hasRedis88Options(context.featureLevel),
    });
    if (typeof options === "string") return reply.error(options);
    if (!openHashToWrite(context, true)) return;
    if (!isAllowed(context, options)) return reply.integer(0);
    const { hashes } = keyspace;
    const { first, count, deadlineMs, hasWord } = options;
    const end = first + 2 * count;
    for (let index = first; index < end; index += 2) {
      hashes.put(field.set(argv, index), value.set(argv, index + 1), hasWord);
      if (deadlineMs !== null && deadlineMs > nowMs) hashes.setDeadline(field, deadlineMs);
    }
    context.changed(1, KeyEvent.Hash, "hset");
    if (deadlineMs !== null && deadlineMs <= nowMs) {
      for (let index = first; index < end; index += 2) {
        hashes.delete(argv.buffer, argv.starts[index], argv.ends[index]);
      }
      reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
    } else if (deadlineMs !== null) context.changed(1, KeyEvent.Hash, "hexpire");
    reply.integer(1);
  },
});

const HSETEX_SYNTAX: FieldSyntax = {
  commandName: "hsetex",
  step: 2,
  word: "KEEPTTL",
  hasConditions: true,
};
const value = new ArgumentRange();

function isAllowed({ argv, keyspace }: WriteContext, options: FieldOptions): boolean {
  const { first, count, condition, keyCondition } = options;
  if (keyCondition !== null && keyspace.hashes.isMissing === (keyCondition === "XX")) return false;
  if (condition === null) return true;
  for (let index = first; index < first + 2 * count; index += 2) {
    const isThere = keyspace.hashes.find(argv.buffer, argv.starts[index], argv.ends[index]);
    if (isThere !== (condition === "FXX")) return false;
  }
  return true;
}
