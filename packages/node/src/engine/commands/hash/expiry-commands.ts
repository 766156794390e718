/** The commands that set, remove and report the expiry of hash fields. */
import { ArgumentRange } from "../arguments/argument-range.ts";
import {
  arg,
  block,
  KEY,
  keyAt,
  multiple,
  oneOf,
  optional,
  read,
  word,
  write,
} from "../builders.ts";
import type {
  CommandArgument,
  CommandSpec,
  ReadCommand,
  WriteCommand,
  KeyContext,
} from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { expireFields } from "./expire-fields.ts";
import { forEachNamedField, NO_EXPIRY } from "./named-fields.ts";
import { openHashToWrite, openHashToRead } from "./open-hash.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";

const FIELDS: CommandArgument = {
  ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
  token: "FIELDS",
};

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
    arity: -6,
    flags: ["write", "denyoom", "fast"],
    keySpecs: [keyAt(1, "RW", "update")],
    arguments: [
      KEY,
      origin === "now" ? arg(unit, "integer") : arg(`unix-time-${unit}`, "unix-time"),
      optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
      FIELDS,
    ],
    cost: costPerArgument(3 * SEEK_NS),
    run: (context) => expireFields(context, form, name),
  });
}

/** HPERSIST key FIELDS numfields field [field ...] */
const hpersist: WriteCommand = write("hpersist", "hash", {
  summary: "Removes the expiration time of hash fields",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -5,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY, FIELDS],
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
    if (!openHashToWrite(context)) return;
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

const field = new ArgumentRange();

/** HTTL key FIELDS numfields field [field ...], and its variants. */
function ttlCommand(name: string, form: ExpiryForm): ReadCommand {
  return read(name, "hash", {
    summary:
      form.origin === "now"
        ? `Returns the time to live of hash fields in ${form.unit}`
        : `Returns the expiration times of hash fields as Unix times in ${form.unit}`,
    complexity: "O(N) where N is the number of fields given",
    since: "7.4.0",
    arity: -5,
    flags: ["readonly", "fast"],
    keySpecs: [keyAt(1, "RO", "access")],
    arguments: [KEY, FIELDS],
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
