/** The commands that set, remove and report the expiry of hash fields. */
import { ArgumentRange } from "../arguments/argument-range.ts";
import { keyAt, read, write } from "../builders.ts";
import type {
  CommandSpec,
  ReadCommand,
  WriteCommand,
  KeyContext,
  WriteContext,
} from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import {
  FIELDS,
  forEachNamedField,
  NO_EXPIRY,
  readNamedFields,
  DEADLINE_MS_MAX,
  type NamedFields,
} from "./named-fields.ts";
import { openHashToWrite, openHashToRead } from "./open-hash.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";
import type { Argv } from "../../resp/argv.ts";
import { invalidExpireTime, NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger, parseSmallInteger } from "../arguments/integer.ts";
import { quotable } from "../registry/refusal.ts";
import { reportElementRemoval } from "../removal-events.ts";

/** The reply codes for each field. */
const NOT_ALLOWED = 0;
const CHANGED = 1;
const REMOVED = 2;

const CONDITIONS = ["NX", "XX", "GT", "LT"] as const;
type Condition = (typeof CONDITIONS)[number];

const QUOTED_BYTES_MAX = 1024;
const WRONG_COUNT = "ERR Parameter `numFields` should be greater than 0";

const field = new ArgumentRange();

/** Sets the fields' expiry from argument 2. A time in the past deletes them. */
function expireFields(context: WriteContext, form: ExpiryForm, commandName: string): void {
  if (!openHashToWrite(context, true)) return;
  const { argv, keyspace, nowMs, reply } = context;
  const { hashes } = keyspace;
  const deadlineMs = readDeadline(argv, form, nowMs);
  if (typeof deadlineMs === "string")
    return reply.error(deadlineMs === "" ? invalidExpireTime(commandName) : deadlineMs);
  const options = context.olderRedis?.hasOlderParsers
    ? readFixedOptions(context)
    : readOptions(argv);
  if (options === null) return;
  if (typeof options === "string") return reply.error(options);
  const { condition, fields } = options;
  let changed = 0;
  let removed = 0;
  forEachNamedField(
    context,
    (index) => {
      if (condition !== undefined && !allows(condition, hashes.deadlineMs, deadlineMs))
        return NOT_ALLOWED;
      if (deadlineMs <= nowMs) {
        hashes.delete(argv.buffer, argv.starts[index], argv.ends[index]);
        removed++;
        return REMOVED;
      }
      hashes.setDeadline(field.set(argv, index), deadlineMs);
      changed++;
      return CHANGED;
    },
    fields,
  );
  if (removed > 0) reportElementRemoval(context, 1, KeyEvent.Hash, "hdel", hashes.isMissing);
  else if (changed > 0) context.changed(1, KeyEvent.Hash, "hexpire");
}

interface Options {
  readonly condition: Condition | undefined;
  readonly fields: NamedFields;
}

/** Parses an optional condition and then the fields, as the releases before 0.4.0 did. Returns null after an error reply. */
function readFixedOptions(context: WriteContext): Options | null {
  const condition = CONDITIONS.find((word) => context.argv.isWord(3, word));
  const fields = readNamedFields(context, condition === undefined ? 3 : 4, WRONG_COUNT);
  return fields === null ? null : { condition, fields };
}

/** Parses the condition and the fields, which may come in either order. Returns an error text if they are invalid. */
function readOptions(argv: Argv): Options | string {
  let chosen: Condition | undefined;
  let hasSeveral = false;
  let fields: NamedFields | null = null;
  for (let index = 3; index < argv.count; index++) {
    const condition = CONDITIONS.find((word) => argv.isWord(index, word));
    if (condition !== undefined) {
      chosen ??= condition;
      hasSeveral ||= condition !== chosen;
      continue;
    }
    if (!argv.isWord(index, "FIELDS"))
      return `ERR unknown argument: ${quotable(argv, index, QUOTED_BYTES_MAX)}`;
    if (fields !== null) return "ERR FIELDS keyword specified multiple times";
    const start = index + 2;
    if (start >= argv.count) return "ERR FIELDS requires at least numfields and one field argument";
    const count = parseSmallInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
    if (!(count >= 1 && count < 2 ** 31)) return WRONG_COUNT;
    if (start + count > argv.count) return "ERR wrong number of arguments";
    fields = { start, end: start + count };
    index = fields.end - 1;
  }
  if (fields === null) return "ERR missing FIELDS argument";
  if (hasSeveral) return "ERR Multiple condition flags specified";
  return { condition: chosen, fields };
}

/** Returns Unix ms or an error text, which is empty for a time beyond `DEADLINE_MS_MAX`. */
function readDeadline(argv: Argv, { unit, origin }: ExpiryForm, nowMs: number): number | string {
  const value = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (value === null) return NOT_AN_INTEGER;
  if (value < 0) return "ERR invalid expire time, must be >= 0";
  const timeMs = Number(value) * (unit === "seconds" ? 1000 : 1) + (origin === "now" ? nowMs : 0);
  return timeMs > DEADLINE_MS_MAX ? "" : timeMs;
}

/** `oldMs` is 0 for a field without expiry, which counts as infinitely late. */
function allows(condition: Condition, oldMs: number, newMs: number): boolean {
  const expires = oldMs !== 0;
  if (condition === "NX") return !expires;
  if (condition === "XX") return expires;
  if (condition === "GT") return expires && newMs > oldMs;
  return !expires || newMs < oldMs;
}

/** HEXPIRE key time [NX | XX | GT | LT] FIELDS numfields field [field ...], and its variants. */
function expireCommand(name: string, form: ExpiryForm): WriteCommand {
  const { unit, origin } = form;
  return write(name, "hash", {
    summary:
      origin === "now"
        ? `Sets the time to live of fields of a hash in ${unit}`
        : `Sets the expiration time of fields of a hash to a Unix time in ${unit}`,
    complexity: "O(N) where N is the number of fields given",
    since: "7.4.0",
    flags: ["denyoom", "fast"],
    keySpecs: [keyAt(1, "RW", "update")],
    syntax:
      `key ${origin === "now" ? `${unit}:integer` : `unix-time-${unit}:unix-time`} ` +
      `[condition: NX | XX | GT | LT] ${FIELDS}`,
    cost: costPerArgument(3 * SEEK_NS),
    run: (context) => expireFields(context, form, name),
  });
}

const hpersist: WriteCommand = write("hpersist", "hash", {
  summary: "Removes the expiration time of hash fields",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: `key ${FIELDS}`,
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    if (!openHashToWrite(context, true)) return;
    const { argv, keyspace } = context;
    const { hashes } = keyspace;
    let persisted = 0;
    forEachNamedField(context, (index) => {
      if (hashes.deadlineMs === 0) return NO_EXPIRY;
      hashes.setDeadline(field.set(argv, index), 0);
      persisted++;
      return 1;
    });
    if (persisted > 0) context.changed(1, KeyEvent.Hash, "hpersist");
  },
});

/** HTTL key FIELDS numfields field [field ...], and its variants. */
function ttlCommand(name: string, form: ExpiryForm): ReadCommand {
  return read(name, "hash", {
    summary:
      form.origin === "now"
        ? `Returns the time to live of hash fields in ${form.unit}`
        : `Returns the expiration times of hash fields as Unix times in ${form.unit}`,
    complexity: "O(N) where N is the number of fields given",
    since: "7.4.0",
    flags: ["fast"],
    syntax: `key ${FIELDS}`,
    tips: form.origin === "now" ? ["nondeterministic_output"] : [],
    cost: seekCost,
    run: (context) => replyFieldExpiry(context, form),
  });
}

export const fieldExpiryCommands: readonly CommandSpec[] = [
  expireCommand("hexpire", { unit: "seconds", origin: "now" }),
  expireCommand("hpexpire", { unit: "milliseconds", origin: "now" }),
  expireCommand("hexpireat", { unit: "seconds", origin: "epoch" }),
  expireCommand("hpexpireat", { unit: "milliseconds", origin: "epoch" }),
  ttlCommand("httl", { unit: "seconds", origin: "now" }),
  ttlCommand("hpttl", { unit: "milliseconds", origin: "now" }),
  ttlCommand("hexpiretime", { unit: "seconds", origin: "epoch" }),
  ttlCommand("hpexpiretime", { unit: "milliseconds", origin: "epoch" }),
  hpersist,
];

/** Replies with the fields' expiry. Seconds are rounded up, unlike for keys. */
function replyFieldExpiry(context: KeyContext, { unit, origin }: ExpiryForm): void {
  if (!openHashToRead(context)) return;
  const { keyspace, nowMs } = context;
  forEachNamedField(context, () => {
    const { deadlineMs } = keyspace.hashes;
    if (deadlineMs === 0) return NO_EXPIRY;
    const timeMs = origin === "epoch" ? deadlineMs : deadlineMs - Math.floor(nowMs);
    return unit === "milliseconds" ? timeMs : Math.ceil(timeMs / 1000);
  });
}
