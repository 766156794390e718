/** The commands that treat a string as a number. */
import { BASE_LEVEL } from "../../feature-level.ts";
import { INT64_MIN, parseInteger } from "../arguments/integer.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { basicCost, costPerArgument, SEEK_NS } from "../costs.ts";
import { NOT_A_FLOAT, NOT_AN_INTEGER } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt } from "../key-specs.ts";
import { EXTENDED_ZERO, readExtended } from "./extended-float-text.ts";
import { addExtended, formatHuman, isInfinite, type ExtendedFloat } from "./extended-float.ts";
import { increment } from "./increment.ts";
import { findString, NOT_A_STRING, storeText } from "./value.ts";

/** INCR key */
export const incr: WriteCommand = {
  kind: "write",
  name: "incr",
  summary: "Increments an integer by one",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY],
  cost: basicCost,
  run: runIncr,
};

function runIncr(context: WriteContext): void {
  increment(context, 1);
}

/** DECR key */
export const decr: WriteCommand = {
  kind: "write",
  name: "decr",
  summary: "Decrements an integer by one",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY],
  cost: basicCost,
  run: runDecr,
};

function runDecr(context: WriteContext): void {
  increment(context, -1);
}

/** INCRBY key increment */
export const incrby: WriteCommand = {
  kind: "write",
  name: "incrby",
  summary: "Increments an integer by a given amount",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "increment", type: "integer" }],
  cost: basicCost,
  run: runIncrBy,
};

function runIncrBy(context: WriteContext): void {
  const { argv } = context;
  const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (by === null) context.reply.error(NOT_AN_INTEGER);
  else increment(context, by);
}

/** DECRBY key decrement */
export const decrby: WriteCommand = {
  kind: "write",
  name: "decrby",
  summary: "Decrements an integer by a given amount",
  complexity: "O(1)",
  since: "1.0.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "decrement", type: "integer" }],
  cost: basicCost,
  run: runDecrBy,
};

function runDecrBy(context: WriteContext): void {
  const { argv, reply } = context;
  const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
  if (by === null) reply.error(NOT_AN_INTEGER);
  // The smallest integer has no positive counterpart.
  else if (by === INT64_MIN) reply.error("ERR decrement would overflow");
  else increment(context, -by);
}

/** INCRBYFLOAT key increment */
export const incrbyfloat: WriteCommand = {
  kind: "write",
  name: "incrbyfloat",
  summary: "Increments a floating-point number by a given amount",
  complexity: "O(1)",
  since: "2.6.0",
  group: "string",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["write", "denyoom", "fast"],
  categories: ["write", "string", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, { name: "increment", type: "double" }],
  cost: costPerArgument(3 * SEEK_NS),
  run: runIncrByFloat,
};

function runIncrByFloat(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  let old: ExtendedFloat | null = EXTENDED_ZERO;
  if (ref !== 0) {
    const start = keyspace.valueStart(ref);
    old = readExtended(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
  }
  const by = old === null ? null : readExtended(argv.buffer, argv.starts[2], argv.ends[2]);
  if (old === null || by === null) {
    reply.error(NOT_A_FLOAT);
    return;
  }
  const sum = addExtended(old, by);
  if (sum === null || isInfinite(sum)) {
    reply.error("ERR increment would produce NaN or Infinity");
    return;
  }
  const text = formatHuman(sum);
  storeText(context, 1, ref, text);
  context.changed(1, KeyEvent.String, "incrbyfloat");
  reply.bulkText(text);
}
