/** The commands that set, remove and report the expiry of hash fields. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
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
import type { ReadCommand, WriteCommand, KeyContext } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { expireFields } from "./expire-fields.ts";
import { forEachNamedField, NO_EXPIRY } from "./named-fields.ts";
import { openHashToWrite, openHashToRead } from "./open-hash.ts";
import type { ExpiryForm } from "../arguments/expire-time.ts";

/** HEXPIRE key seconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hexpire: WriteCommand = write("hexpire", "hash", {
  summary: "Sets the time to live of fields of a hash in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("seconds", "integer"),
    optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "seconds", origin: "now" }, "hexpire"),
});

/** HPEXPIRE key milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hpexpire: WriteCommand = write("hpexpire", "hash", {
  summary: "Sets the time to live of fields of a hash in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("milliseconds", "integer"),
    optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "milliseconds", origin: "now" }, "hpexpire"),
});

/** HEXPIREAT key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hexpireat: WriteCommand = write("hexpireat", "hash", {
  summary: "Sets the expiration time of fields of a hash to a Unix time in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("unix-time-seconds", "unix-time"),
    optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "seconds", origin: "epoch" }, "hexpireat"),
});

/** HPEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hpexpireat: WriteCommand = write("hpexpireat", "hash", {
  summary: "Sets the expiration time of fields of a hash to a Unix time in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    arg("unix-time-milliseconds", "unix-time"),
    optional(oneOf("condition", word("NX"), word("XX"), word("GT"), word("LT"))),
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "milliseconds", origin: "epoch" }, "hpexpireat"),
});

/** HPERSIST key FIELDS numfields field [field ...] */
export const hpersist: WriteCommand = write("hpersist", "hash", {
  summary: "Removes the expiration time of hash fields",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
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

/** HTTL key FIELDS numfields field [field ...] */
export const httl: ReadCommand = read("httl", "hash", {
  summary: "Returns the time to live of hash fields in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "seconds", origin: "now" }),
});

/** HPTTL key FIELDS numfields field [field ...] */
export const hpttl: ReadCommand = read("hpttl", "hash", {
  summary: "Returns the time to live of hash fields in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "milliseconds", origin: "now" }),
});

/** HEXPIRETIME key FIELDS numfields field [field ...] */
export const hexpiretime: ReadCommand = read("hexpiretime", "hash", {
  summary: "Returns the expiration times of hash fields as Unix times in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "seconds", origin: "epoch" }),
});

/** HPEXPIRETIME key FIELDS numfields field [field ...] */
export const hpexpiretime: ReadCommand = read("hpexpiretime", "hash", {
  summary: "Returns the expiration times of hash fields as Unix times in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      ...block("fields", arg("numfields", "integer"), multiple(arg("field", "string"))),
      token: "FIELDS",
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "milliseconds", origin: "epoch" }),
});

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
