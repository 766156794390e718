/** The commands that set, remove and report the expiry of hash fields and set members. */
import { ArgumentRange } from "../arguments/argument-range.ts";
import { keyAt, read, write } from "../builders.ts";
import type { CommandSpec, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { noteElement, type ElementKind } from "./element-kind.ts";
import {
  DEADLINE_MS_MAX,
  elementsSyntax,
  forEachNamed,
  NO_EXPIRY,
  readNamed,
  type NamedElements,
} from "./named-elements.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";
import type { Argv } from "../../resp/argv.ts";
import { invalidExpireTime, NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger, parseSmallInteger } from "../arguments/integer.ts";
import { quotable } from "../registry/refusal.ts";
import { reportElementRemoval } from "../removal-events.ts";

/** The reply codes for each element. */
const NOT_ALLOWED = 0;
const CHANGED = 1;
const REMOVED = 2;

const CONDITIONS = ["NX", "XX", "GT", "LT"] as const;
type Condition = (typeof CONDITIONS)[number];

const QUOTED_BYTES_MAX = 1024;

const name = new ArgumentRange();

function wrongCount({ noun }: ElementKind): string {
  return `ERR Parameter \`num${noun === "field" ? "Fields" : "Members"}\` should be greater than 0`;
}

/** Sets the elements' expiry from argument 2. A time in the past deletes them. */
function expireElements(
  context: WriteContext,
  kind: ElementKind,
  form: ExpiryForm,
  commandName: string,
): void {
  const elements = kind.openToWrite(context);
  if (elements === null) return;
  const { argv, nowMs, reply } = context;
  const deadlineMs = readDeadline(argv, form, nowMs);
  if (typeof deadlineMs === "string")
    return reply.error(deadlineMs === "" ? invalidExpireTime(commandName) : deadlineMs);
  const options = context.olderRedis?.hasOlderParsers
    ? readFixedOptions(context, kind)
    : readOptions(argv, kind);
  if (options === null) return;
  if (typeof options === "string") return reply.error(options);
  const { condition, named } = options;
  const hasPassed = deadlineMs <= nowMs;
  let hasChanged = false;
  forEachNamed(context, elements, named, (index) => {
    if (condition !== undefined && !allows(condition, elements.deadlineMs, deadlineMs))
      return NOT_ALLOWED;
    if (hasPassed) elements.delete(argv.buffer, argv.starts[index], argv.ends[index]);
    else elements.setDeadline(name.set(argv, index), deadlineMs);
    hasChanged = true;
    noteElement(context, index);
    return hasPassed ? REMOVED : CHANGED;
  });
  if (!hasChanged) return;
  if (hasPassed)
    reportElementRemoval(context, 1, kind.events, kind.removalEvent, elements.isMissing);
  else context.changed(1, kind.events, `${kind.letter}expire`);
}

interface Options {
  readonly condition: Condition | undefined;
  readonly named: NamedElements;
}

/** Parses an optional condition and then the elements, as the releases before 0.4.0 did. Returns null after an error reply. */
function readFixedOptions(context: WriteContext, kind: ElementKind): Options | null {
  const condition = CONDITIONS.find((word) => context.argv.isWord(3, word));
  const named = readNamed(context, kind, condition === undefined ? 3 : 4, wrongCount(kind));
  return named === null ? null : { condition, named };
}

/** Parses the condition and the elements, which may come in either order. Returns an error text if they are invalid. */
function readOptions(argv: Argv, kind: ElementKind): Options | string {
  const { keyword, noun } = kind;
  let chosen: Condition | undefined;
  let hasSeveral = false;
  let named: NamedElements | null = null;
  for (let index = 3; index < argv.count; index++) {
    const condition = CONDITIONS.find((word) => argv.isWord(index, word));
    if (condition !== undefined) {
      chosen ??= condition;
      hasSeveral ||= condition !== chosen;
      continue;
    }
    if (!argv.isWord(index, keyword))
      return `ERR unknown argument: ${quotable(argv, index, QUOTED_BYTES_MAX)}`;
    if (named !== null) return `ERR ${keyword} keyword specified multiple times`;
    const start = index + 2;
    if (start >= argv.count)
      return `ERR ${keyword} requires at least num${noun}s and one ${noun} argument`;
    const count = parseSmallInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
    if (!(count >= 1 && count < 2 ** 31)) return wrongCount(kind);
    if (start + count > argv.count) return "ERR wrong number of arguments";
    named = { start, end: start + count };
    index = named.end - 1;
  }
  if (named === null) return `ERR missing ${keyword} argument`;
  if (hasSeveral) return "ERR Multiple condition flags specified";
  return { condition: chosen, named };
}

/** Returns Unix ms or an error text, which is empty for a time beyond `DEADLINE_MS_MAX`. */
function readDeadline(argv: Argv, { unit, origin }: ExpiryForm, nowMs: number): number | string {
  const value = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (value === null) return NOT_AN_INTEGER;
  if (value < 0) return "ERR invalid expire time, must be >= 0";
  const timeMs = Number(value) * (unit === "seconds" ? 1000 : 1) + (origin === "now" ? nowMs : 0);
  return timeMs > DEADLINE_MS_MAX ? "" : timeMs;
}

/** `oldMs` is 0 for an element without expiry, which counts as infinitely late. */
function allows(condition: Condition, oldMs: number, newMs: number): boolean {
  const expires = oldMs !== 0;
  if (condition === "NX") return !expires;
  if (condition === "XX") return expires;
  if (condition === "GT") return expires && newMs > oldMs;
  return !expires || newMs < oldMs;
}

function sharedFacts({ facts, noun }: ElementKind): ElementKind["facts"] & { complexity: string } {
  return { ...facts, complexity: `O(N) where N is the number of ${noun}s given` };
}

/** HEXPIRE key time [NX | XX | GT | LT] FIELDS numfields field [field ...], and its variants. */
function expireCommand(kind: ElementKind, verb: string, form: ExpiryForm): WriteCommand {
  const { unit, origin } = form;
  const { facts, letter, noun } = kind;
  return write(letter + verb, sharedFacts(kind), {
    summary:
      origin === "now"
        ? `Sets the time to live of ${noun}s of a ${facts.group} in ${unit}`
        : `Sets the expiration time of ${noun}s of a ${facts.group} to a Unix time in ${unit}`,
    flags: facts.group === "hash" ? ["denyoom", "fast"] : ["fast"],
    keySpecs: [keyAt(1, "RW", "update")],
    syntax:
      `key ${origin === "now" ? `${unit}:integer` : `unix-time-${unit}:unix-time`} ` +
      `[condition: NX | XX | GT | LT] ${elementsSyntax(kind)}`,
    cost: costPerArgument(3 * SEEK_NS),
    run: (context) => expireElements(context, kind, form, letter + verb),
  });
}

function persistCommand(kind: ElementKind): WriteCommand {
  const { facts, letter, noun } = kind;
  return write(`${letter}persist`, sharedFacts(kind), {
    summary: `Removes the expiration time of ${facts.group} ${noun}s`,
    flags: ["fast"],
    keySpecs: [keyAt(1, "RW", "update")],
    syntax: `key ${elementsSyntax(kind)}`,
    cost: costPerArgument(3 * SEEK_NS),
    run(context) {
      const elements = kind.openToWrite(context);
      if (elements === null) return;
      let hasChanged = false;
      forEachNamed(context, elements, readNamed(context, kind), (index) => {
        if (elements.deadlineMs === 0) return NO_EXPIRY;
        elements.setDeadline(name.set(context.argv, index), 0);
        hasChanged = true;
        noteElement(context, index);
        return CHANGED;
      });
      if (hasChanged) context.changed(1, kind.events, `${letter}persist`);
    },
  });
}

/** HTTL key FIELDS numfields field [field ...], and its variants. Seconds are rounded up, unlike for keys. */
function ttlCommand(kind: ElementKind, verb: string, { unit, origin }: ExpiryForm): ReadCommand {
  const { facts, letter, noun } = kind;
  return read(letter + verb, sharedFacts(kind), {
    summary:
      origin === "now"
        ? `Returns the time to live of ${facts.group} ${noun}s in ${unit}`
        : `Returns the expiration times of ${facts.group} ${noun}s as Unix times in ${unit}`,
    flags: ["fast"],
    syntax: `key ${elementsSyntax(kind)}`,
    tips: origin === "now" ? ["nondeterministic_output"] : [],
    cost: seekCost,
    run(context) {
      const elements = kind.openToRead(context);
      if (elements === null) return;
      forEachNamed(context, elements, readNamed(context, kind), () => {
        const { deadlineMs } = elements;
        if (deadlineMs === 0) return NO_EXPIRY;
        const timeMs = origin === "epoch" ? deadlineMs : deadlineMs - Math.floor(context.nowMs);
        return unit === "milliseconds" ? timeMs : Math.ceil(timeMs / 1000);
      });
    },
  });
}

export function expiryCommands(kind: ElementKind): readonly CommandSpec[] {
  return [
    expireCommand(kind, "expire", { unit: "seconds", origin: "now" }),
    expireCommand(kind, "pexpire", { unit: "milliseconds", origin: "now" }),
    expireCommand(kind, "expireat", { unit: "seconds", origin: "epoch" }),
    expireCommand(kind, "pexpireat", { unit: "milliseconds", origin: "epoch" }),
    ttlCommand(kind, "ttl", { unit: "seconds", origin: "now" }),
    ttlCommand(kind, "pttl", { unit: "milliseconds", origin: "now" }),
    ttlCommand(kind, "expiretime", { unit: "seconds", origin: "epoch" }),
    ttlCommand(kind, "pexpiretime", { unit: "milliseconds", origin: "epoch" }),
    persistCommand(kind),
  ];
}
