/** The commands that treat a string as a number. */
import {
  INT64_MIN,
  parseInteger,
  INT64_MAX,
  parseInt64,
  parseSmallInteger,
} from "../arguments/integer.ts";
import { write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { basicCost, costPerArgument, SEEK_NS } from "../costs.ts";
import { NOT_A_FLOAT, NOT_AN_INTEGER } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { EXTENDED_ZERO, readExtended } from "./extended-float-text.ts";
import { addExtended, formatHuman, isInfinite, type ExtendedFloat } from "./extended-float.ts";
import { findString, NOT_A_STRING, storeText, storeInteger } from "./value.ts";

/** Adds `by` to the value at the key of argument 1, and replies with the sum. A missing key counts as 0. */
function increment(context: WriteContext, by: number | bigint): void {
  const { keyspace, reply } = context;
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  let old = 0;
  if (ref !== 0) {
    const start = keyspace.valueStart(ref);
    old = parseSmallInteger(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
  }
  if (typeof by === "number") {
    const sum = old + by;
    // False for NaN too, so any value that is not a small integer takes the BigInt path.
    if (Number.isSafeInteger(sum)) {
      storeInteger(context, 1, ref, sum);
      context.changed(1, KeyEvent.String, "incrby");
      reply.integer(sum);
      return;
    }
  }
  incrementExactly(context, ref, BigInt(by));
}

function incrementExactly(context: WriteContext, ref: number, by: bigint): void {
  const { keyspace, reply } = context;
  let old: bigint | null = 0n;
  if (ref !== 0) {
    const start = keyspace.valueStart(ref);
    old = parseInt64(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
  }
  if (old === null) return reply.error(NOT_AN_INTEGER);
  const sum = old + by;
  if (sum > INT64_MAX || sum < INT64_MIN)
    return reply.error("ERR increment or decrement would overflow");
  storeText(context, 1, ref, sum.toString());
  context.changed(1, KeyEvent.String, "incrby");
  reply.integer(sum);
}

const COUNTER = {
  group: "string",
  since: "1.0.0",
  flags: ["denyoom", "fast"],
} satisfies SharedFacts;

export const incr: WriteCommand = write("incr", COUNTER, {
  summary: "Increments an integer by one",
  syntax: "key",
  cost: basicCost,
  run: (context) => increment(context, 1),
});

export const decr: WriteCommand = write("decr", COUNTER, {
  summary: "Decrements an integer by one",
  syntax: "key",
  cost: basicCost,
  run: (context) => increment(context, -1),
});

export const incrby: WriteCommand = write("incrby", COUNTER, {
  summary: "Increments an integer by a given amount",
  syntax: "key increment:integer",
  cost: basicCost,
  run(context) {
    const { argv } = context;
    const by = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
    if (by === null) context.reply.error(NOT_AN_INTEGER);
    else increment(context, by);
  },
});

export const decrby: WriteCommand = write("decrby", COUNTER, {
  summary: "Decrements an integer by a given amount",
  syntax: "key decrement:integer",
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

export const incrbyfloat: WriteCommand = write("incrbyfloat", "string", {
  summary: "Increments a floating-point number by a given amount",
  since: "2.6.0",
  flags: ["denyoom", "fast"],
  syntax: "key increment:double",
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
    if (old === null || by === null) return reply.error(NOT_A_FLOAT);
    const sum = addExtended(old, by);
    if (sum === null || isInfinite(sum))
      return reply.error("ERR increment would produce NaN or Infinity");
    const text = formatHuman(sum);
    storeText(context, 1, ref, text);
    context.changed(1, KeyEvent.String, "incrbyfloat");
    reply.bulkText(text);
  },
});
