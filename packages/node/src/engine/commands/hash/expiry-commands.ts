/** The commands that set, remove and report the expiry of hash fields. */
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { expireFields } from "./expire-fields.ts";
import { forEachNamedField, NO_EXPIRY } from "./named-fields.ts";
import { openHashToWrite } from "./open-hash.ts";
import { replyFieldExpiry } from "./reply-field-expiry.ts";

/** HEXPIRE key seconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hexpire: WriteCommand = {
  kind: "write",
  name: "hexpire",
  summary: "Sets the time to live of fields of a hash in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "seconds", type: "integer" },
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "seconds", origin: "now" }, "hexpire"),
};

/** HPEXPIRE key milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hpexpire: WriteCommand = {
  kind: "write",
  name: "hpexpire",
  summary: "Sets the time to live of fields of a hash in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "milliseconds", type: "integer" },
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "milliseconds", origin: "now" }, "hpexpire"),
};

/** HEXPIREAT key unix-time-seconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hexpireat: WriteCommand = {
  kind: "write",
  name: "hexpireat",
  summary: "Sets the expiration time of fields of a hash to a Unix time in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "unix-time-seconds", type: "unix-time" },
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "seconds", origin: "epoch" }, "hexpireat"),
};

/** HPEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT] FIELDS numfields field [field ...] */
export const hpexpireat: WriteCommand = {
  kind: "write",
  name: "hpexpireat",
  summary: "Sets the expiration time of fields of a hash to a Unix time in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -6,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "unix-time-milliseconds", type: "unix-time" },
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
        { name: "gt", type: "pure-token", token: "GT" },
        { name: "lt", type: "pure-token", token: "LT" },
      ],
    },
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: (context) => expireFields(context, { unit: "milliseconds", origin: "epoch" }, "hpexpireat"),
};

/** HPERSIST key FIELDS numfields field [field ...] */
export const hpersist: WriteCommand = {
  kind: "write",
  name: "hpersist",
  summary: "Removes the expiration time of hash fields",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: costPerArgument(3 * SEEK_NS),
  run: runHpersist,
};

const field = new ArgumentRange();

function runHpersist(context: WriteContext): void {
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
}

/** HTTL key FIELDS numfields field [field ...] */
export const httl: ReadCommand = {
  kind: "read",
  name: "httl",
  summary: "Returns the time to live of hash fields in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "seconds", origin: "now" }),
};

/** HPTTL key FIELDS numfields field [field ...] */
export const hpttl: ReadCommand = {
  kind: "read",
  name: "hpttl",
  summary: "Returns the time to live of hash fields in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "milliseconds", origin: "now" }),
};

/** HEXPIRETIME key FIELDS numfields field [field ...] */
export const hexpiretime: ReadCommand = {
  kind: "read",
  name: "hexpiretime",
  summary: "Returns the expiration times of hash fields as Unix times in seconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "seconds", origin: "epoch" }),
};

/** HPEXPIRETIME key FIELDS numfields field [field ...] */
export const hpexpiretime: ReadCommand = {
  kind: "read",
  name: "hpexpiretime",
  summary: "Returns the expiration times of hash fields as Unix times in milliseconds",
  complexity: "O(N) where N is the number of fields given",
  since: "7.4.0",
  group: "hash",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "hash", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "fields",
      type: "block",
      token: "FIELDS",
      arguments: [
        { name: "numfields", type: "integer" },
        { name: "field", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: seekCost,
  run: (context) => replyFieldExpiry(context, { unit: "milliseconds", origin: "epoch" }),
};
