/** FerricStore's commands against cache stampedes: one client computes a missing value while the others wait. */
import type { EntryRef } from "@ferrite/storage";
import { nameIn } from "../arguments/database.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { keyAt, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { COMPUTE_MS } from "../computations.ts";
import { KeyEvent } from "../key-event.ts";
import { valueCost } from "../string/costs.ts";
import { findString, NOT_A_STRING, replyValue, storeArgument } from "../string/value.ts";
import { positiveArgument } from "./own-key.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";

/** The wait queue of clients whose value another client is computing. */
const COMPUTED_QUEUE = "computed";

const FERRICSTORE = { group: "ferrite", since: "1.0.0", categories: ["string"] } as const;

/**
 * FETCH_OR_COMPUTE key milliseconds [hint]
 * A nil reply means that the client has waited for `COMPUTE_MS`, and should retry.
 */
export const fetchOrCompute: WriteCommand = write("fetch_or_compute", FERRICSTORE, {
  summary:
    "Returns `hit` and the value. On a miss, returns `compute` and the hint to one client in " +
    "the cluster and blocks the others",
  flags: ["noscript", "blocking"],
  keySpecs: [keyAt(1, "RW", "access", "insert")],
  syntax: "key milliseconds:integer [hint]",
  cost: valueCost,
  run(context) {
    const { argv, computations, keyspace, line, nowMs, reply } = context;
    if (positiveArgument(context, 2) === null || argv.count > 4) return reply.error(NOT_AN_INTEGER);
    const ref = findString(context, 1);
    if (ref === NOT_A_STRING) return;
    if (ref !== 0) replyHit(context, ref);
    else if (computations.begin(nameIn(keyspace.database, argv.latin1(1)), nowMs)) {
      replyCompute(context);
    } else if (line === undefined) reply.nullArray();
    else line.join({ first: 1, count: 1, queue: COMPUTED_QUEUE });
  },
  waits: {
    timeoutMsOf: () => COMPUTE_MS,
    stock: (context, index) => {
      const { argv, computations, keyspace, nowMs } = context;
      const { buffer, starts, ends } = argv;
      const isThere = keyspace.find(buffer, starts[index], ends[index], nowMs) !== 0;
      const key = nameIn(keyspace.database, argv.latin1(index));
      if (isThere || computations.errorOf(key) !== null) return Infinity;
      // Only one waiting client may take over an expired claim.
      return computations.isOver(key, nowMs) ? 1 : 0;
    },
    serve: (context) => {
      const ref = findString(context, 1);
      if (ref !== NOT_A_STRING) answer(context, ref);
    },
  },
});

/** Replies to a client that has waited. */
function answer(context: WriteContext, ref: EntryRef): void {
  const { argv, computations, keyspace, nowMs, reply } = context;
  const key = nameIn(keyspace.database, argv.latin1(1));
  const errorText = computations.errorOf(key);
  if (ref !== 0) replyHit(context, ref);
  else if (errorText !== null) reply.error(`ERR compute failed: ${errorText}`);
  else if (computations.begin(key, nowMs)) replyCompute(context);
  else reply.nullArray();
}

function replyHit(context: WriteContext, ref: EntryRef): void {
  context.reply.array(2);
  context.reply.bulkText("hit");
  replyValue(context, ref);
}

function replyCompute({ argv, reply }: WriteContext): void {
  reply.array(2);
  reply.bulkText("compute");
  if (argv.count > 3) reply.bulkRange(argv.buffer, argv.starts[3], argv.ends[3]);
  else reply.bulkText("");
}

export const fetchOrComputeResult: WriteCommand = write("fetch_or_compute_result", FERRICSTORE, {
  summary:
    "Stores a computed value with a TTL in milliseconds (0 for none) and unblocks the waiting " +
    "clients",
  complexity: "O(N) where N is the number of blocked clients",
  flags: ["denyoom"],
  keySpecs: [keyAt(1, "OW", "update")],
  syntax: "key value milliseconds:integer",
  cost: basicCost,
  run(context) {
    const { argv, computations, keyspace, nowMs, reply } = context;
    const milliseconds = parseSmallInteger(argv.buffer, argv.starts[3], argv.ends[3]);
    if (!(milliseconds >= 0)) return reply.error(NOT_AN_INTEGER);
    storeArgument(context, { key: 1, value: 2 }, milliseconds === 0 ? 0 : nowMs + milliseconds);
    computations.end(nameIn(keyspace.database, argv.latin1(1)));
    context.changed(1, KeyEvent.String, "set");
    if (milliseconds > 0) context.happened(1, KeyEvent.Generic, "expire");
    reply.ok();
  },
});

/** The message is sent to every waiting client, and is stored until the next computation. */
const ERROR_BYTES_MAX = 1024;

export const fetchOrComputeError: WriteCommand = write("fetch_or_compute_error", FERRICSTORE, {
  summary: "Reports a failed computation to all clients waiting for the value",
  complexity: "O(N) where N is the number of blocked clients",
  keySpecs: [keyAt(1, "OW", "update")],
  syntax: "key message",
  cost: basicCost,
  run(context) {
    const { argv, computations, keyspace, nowMs, reply } = context;
    // A RESP error is a single line.
    const text = argv
      .latin1(2)
      .slice(0, ERROR_BYTES_MAX)
      .replace(/[\r\n]+/g, " ");
    // The key is unchanged, but reporting it wakes the waiting clients.
    if (computations.fail(nameIn(keyspace.database, argv.latin1(1)), text, nowMs)) {
      context.changed(1, KeyEvent.Generic, "compute_failed");
    }
    reply.ok();
  },
});
