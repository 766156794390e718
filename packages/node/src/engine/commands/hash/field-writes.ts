/** The commands that set, increment and delete fields of a hash. */
import { COLLECTIONS_LEVEL, LATER_HASH_COMMANDS_LEVEL } from "../../feature-level.ts";
import { ArgumentRange, textRange } from "../arguments/argument-range.ts";
import { INT64_MAX, INT64_MIN, parseInteger } from "../arguments/integer.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { NOT_A_FLOAT, NOT_AN_INTEGER } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { tellRemoval } from "../removal-events.ts";
import { EXTENDED_ZERO, readExtended } from "../string/extended-float-text.ts";
import { addExtended, formatHuman, isInfinite } from "../string/extended-float.ts";
import { readNamedFields } from "./named-fields.ts";
import { openHashToWrite, replyValueOf } from "./open-hash.ts";
import { setFields } from "./set-fields.ts";

/** HSET key field value [field value ...] */
export const hset: WriteCommand = {
  kind: "write",
  name: "hset",
  summary: "Sets fields of a hash and returns how many are new",
  complexity: "O(1) for each field",
  since: "2.0.0",
  group: "hash",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "field_value",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "field", type: "string" },
        { name: "value", type: "string" },
      ],
    },
  ],
  history: [["4.0.0", "Accepts multiple fields with their values."]],
  cost: seekCost,
  run: runHset,
};

function runHset(context: WriteContext): void {
  const added = setFields(context, "hset");
  if (added !== null) context.reply.integer(added);
}

/** HMSET key field value [field value ...] */
export const hmset: WriteCommand = {
  kind: "write",
  name: "hmset",
  summary: "Sets several fields of a hash and returns OK",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  group: "hash",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    {
      name: "field_value",
      type: "block",
      flags: ["multiple"],
      arguments: [
        { name: "field", type: "string" },
        { name: "value", type: "string" },
      ],
    },
  ],
  docFlags: ["deprecated"],
  deprecatedSince: "4.0.0",
  replacedBy: "`HSET` with multiple field-value pairs",
  cost: seekCost,
  run: runHmset,
};

function runHmset(context: WriteContext): void {
  if (setFields(context, "hmset") !== null) context.reply.ok();
}

/** HSETNX key field value */
export const hsetnx: WriteCommand = {
  kind: "write",
  name: "hsetnx",
  summary: "Sets a field of a hash unless it exists",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  arguments: [KEY, { name: "field", type: "string" }, { name: "value", type: "string" }],
  cost: seekCost,
  run: runHsetnx,
};

const field = new ArgumentRange();
const value = new ArgumentRange();

function runHsetnx(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace, reply } = context;
  const { hashes } = keyspace;
  if (hashes.find(argv.buffer, argv.starts[2], argv.ends[2])) {
    reply.integer(0);
    return;
  }
  hashes.put(field.set(argv, 2), value.set(argv, 3));
  context.changed(1, KeyEvent.Hash, "hset");
  reply.integer(1);
}

/** HDEL key field [field ...] */
export const hdel: WriteCommand = {
  kind: "write",
  name: "hdel",
  summary: "Removes fields from a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "2.0.0",
  group: "hash",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "field", type: "string", flags: ["multiple"] }],
  history: [["2.4.0", "Accepts multiple fields."]],
  cost: seekCost,
  run: runHdel,
};

function runHdel(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace, reply } = context;
  let removed = 0;
  for (let index = 2; index < argv.count; index++) {
    if (keyspace.hashes.delete(argv.buffer, argv.starts[index], argv.ends[index])) removed++;
  }
  if (removed > 0) tellRemoval(context, 1, KeyEvent.Hash, "hdel", keyspace.hashes.isMissing);
  reply.integer(removed);
}

/** HGETDEL key FIELDS numfields field [field ...] */
export const hgetdel: WriteCommand = {
  kind: "write",
  name: "hgetdel",
  summary: "Returns and deletes fields of a hash",
  complexity: "O(N) where N is the number of fields given",
  since: "8.0.0",
  group: "hash",
  arity: -5,
  flags: ["write", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "delete")],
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
  needsLevel: LATER_HASH_COMMANDS_LEVEL,
  cost: costPerArgument(2 * SEEK_NS),
  run: runHgetdel,
};

function runHgetdel(context: WriteContext): void {
  if (!openHashToWrite(context)) return;
  const { argv, keyspace, reply } = context;
  const first = readNamedFields(context);
  if (first === null) return;
  reply.array(argv.count - first);
  let removed = 0;
  for (let index = first; index < argv.count; index++) {
    replyValueOf(context, index);
    if (keyspace.hashes.delete(argv.buffer, argv.starts[index], argv.ends[index])) removed++;
  }
  if (removed > 0) tellRemoval(context, 1, KeyEvent.Hash, "hdel", keyspace.hashes.isMissing);
}

/** HINCRBY key field increment */
export const hincrby: WriteCommand = {
  kind: "write",
  name: "hincrby",
  summary: "Increments a hash field by a given integer",
  complexity: "O(1)",
  since: "2.0.0",
  group: "hash",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "field", type: "string" }, { name: "increment", type: "integer" }],
  cost: seekCost,
  run: runHincrby,
};

function runHincrby(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const by = parseInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (by === null) {
    reply.error(NOT_AN_INTEGER);
    return;
  }
  if (!openHashToWrite(context)) return;
  const { hashes } = keyspace;
  const old = hashes.find(argv.buffer, argv.starts[2], argv.ends[2])
    ? parseInteger(hashes.buffer, hashes.valueStart, hashes.valueEnd)
    : 0;
  if (old === null) {
    reply.error("ERR hash value is not an integer");
    return;
  }
  const sum = add(old, by);
  if (sum === null) {
    reply.error("ERR increment or decrement would overflow");
    return;
  }
  hashes.put(field.set(argv, 2), textRange(String(sum)), true);
  context.changed(1, KeyEvent.Hash, "hincrby");
  reply.integer(sum);
}

/** Exactly; null beyond 64 bits. */
function add(left: number | bigint, right: number | bigint): number | bigint | null {
  if (typeof left === "number" && typeof right === "number") return left + right;
  const sum = BigInt(left) + BigInt(right);
  return sum > INT64_MAX || sum < INT64_MIN ? null : sum;
}

/** HINCRBYFLOAT key field increment */
export const hincrbyfloat: WriteCommand = {
  kind: "write",
  name: "hincrbyfloat",
  summary: "Increments a hash field by a given decimal number",
  complexity: "O(1)",
  since: "2.6.0",
  group: "hash",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "hash", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "field", type: "string" }, { name: "increment", type: "double" }],
  cost: costPerArgument(3 * SEEK_NS),
  run: runHincrbyfloat,
};

function runHincrbyfloat(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const by = readExtended(argv.buffer, argv.starts[3], argv.ends[3]);
  if (by === null || isInfinite(by)) {
    reply.error(by === null ? NOT_A_FLOAT : "ERR value is NaN or Infinity");
    return;
  }
  if (!openHashToWrite(context)) return;
  const { hashes } = keyspace;
  const old = hashes.find(argv.buffer, argv.starts[2], argv.ends[2])
    ? readExtended(hashes.buffer, hashes.valueStart, hashes.valueEnd)
    : EXTENDED_ZERO;
  if (old === null) {
    reply.error("ERR hash value is not a float");
    return;
  }
  const sum = addExtended(old, by);
  if (sum === null || isInfinite(sum)) {
    reply.error("ERR increment would produce NaN or Infinity");
    return;
  }
  const text = formatHuman(sum);
  hashes.put(field.set(argv, 2), textRange(text), true);
  context.changed(1, KeyEvent.Hash, "hincrbyfloat");
  reply.bulkText(text);
}
