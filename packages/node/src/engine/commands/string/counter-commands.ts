/** The commands that treat a string as a number. */
import { INT64_MIN, parseInteger } from "../arguments/integer.ts";
import { arg, KEY, keyAt, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { basicCost, costPerArgument, SEEK_NS } from "../costs.ts";
import { NOT_A_FLOAT, NOT_AN_INTEGER } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { EXTENDED_ZERO, readExtended } from "./extended-float-text.ts";
import { addExtended, formatHuman, isInfinite, type ExtendedFloat } from "./extended-float.ts";
import { increment } from "./increment.ts";
import { findString, NOT_A_STRING, storeText } from "./value.ts";

/** INCR key */
export const incr: WriteCommand = write("incr", "string", {
  summary: "Increments an integer by one",
  complexity: "O(1)",
  since: "1.0.0",
  arity: 2,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    increment(context, 1);
  },
});

/** DECR key */
export const decr: WriteCommand = write("decr", "string", {
  summary: "Decrements an integer by one",
  complexity: "O(1)",
  since: "1.0.0",
  arity: 2,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    increment(context, -1);
  },
});

/** INCRBY key increment */
export const incrby: WriteCommand = write("incrby", "string", {
  summary: "Increments an integer by a given amount",
  complexity: "O(1)",
  since: "1.0.0",
  arity: 3,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, arg("increment", "integer")],
  cost: basicCost,
  run(context) {
    const { argv } = context;
    const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
    if (by === null) context.reply.error(NOT_AN_INTEGER);
    else increment(context, by);
  },
});

/** DECRBY key decrement */
export const decrby: WriteCommand = write("decrby", "string", {
  summary: "Decrements an integer by a given amount",
  complexity: "O(1)",
  since: "1.0.0",
  arity: 3,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, arg("decrement", "integer")],
  cost: basicCost,
  run(context) {
    const { argv, reply } = context;
    const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
    if (by === null) reply.error(NOT_AN_INTEGER);
    // The smallest integer has no positive counterpart.
    else if (by === INT64_MIN) reply.error("ERR decrement would overflow");
    else increment(context, -by);
  },
});

/** INCRBYFLOAT key increment */
export const incrbyfloat: WriteCommand = write("incrbyfloat", "string", {
  summary: "Increments a floating-point number by a given amount",
  complexity: "O(1)",
  since: "2.6.0",
  arity: 3,
  flags: ["write", "denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "access", "update")],
  arguments: [KEY, arg("increment", "double")],
  cost: costPerArgument(3 * SEEK_NS),
  run(context) {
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
  },
});
