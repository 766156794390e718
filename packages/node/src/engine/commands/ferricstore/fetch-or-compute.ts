import type { EntryRef } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { findString, NOT_A_STRING, replyValue } from "../string/value.ts";
import { COMPUTE_MS } from "../computations.ts";
import { nameIn } from "../arguments/database.ts";
import { firstKey, NOT_A_COUNT, positiveArgument } from "./own-key.ts";
import { valueCost } from "../string/costs.ts";
import { KEY } from "../key-specs.ts";

/** Clients that wait for a value that another one computes. */
const COMPUTED_QUEUE = "computed";

/**
 * FETCH_OR_COMPUTE key milliseconds [hint]
 *
 * Nil: who computes has taken COMPUTE_MS. Ask again.
 */
export const fetchOrCompute: WriteCommand = {
  kind: "write",
  name: "fetch_or_compute",
  summary:
    "Returns `hit` and the value. On a miss, returns `compute` and the hint to one client in " +
    "the cluster and blocks the others",
  complexity: "O(1)",
  since: "1.0.0",
  group: "ferrite",
  arity: -3,
  flags: ["write", "noscript", "blocking"],
  categories: ["write", "string", "slow", "blocking"],
  keySpecs: firstKey("RW", "access", "insert"),
  arguments: [
    KEY,
    { name: "milliseconds", type: "integer" },
    { name: "hint", type: "string", flags: ["optional"] },
  ],
  needsLevel: APPLICATIONS_LEVEL,
  cost: valueCost,
  run: runFetch,
  waits: {
    timeoutMsOf: () => COMPUTE_MS,
    stock: (context, index) => {
      const { argv, computations, keyspace, nowMs } = context;
      const { buffer, starts, ends } = argv;
      const isThere = keyspace.find(buffer, starts[index], ends[index], nowMs) !== 0;
      const key = nameIn(keyspace.database, argv.latin1(index));
      if (isThere || computations.errorOf(key) !== null) return Infinity;
      // Only one of them may go on with it.
      return computations.isOver(key, nowMs) ? 1 : 0;
    },
    serve: (context) => {
      const ref = findString(context, 1);
      if (ref !== NOT_A_STRING) answer(context, ref);
    },
  },
};

function runFetch(context: WriteContext): void {
  const { argv, computations, keyspace, line, nowMs, reply } = context;
  if (positiveArgument(context, 2) === null || argv.count > 4) return reply.error(NOT_A_COUNT);
  const ref = findString(context, 1);
  if (ref === NOT_A_STRING) return;
  if (ref !== 0) replyHit(context, ref);
  else if (computations.begin(nameIn(keyspace.database, argv.latin1(1)), nowMs)) {
    replyCompute(context);
  } else if (line === undefined) reply.nullArray();
  else line.join({ first: 1, count: 1, queue: COMPUTED_QUEUE });
}

/** Of who has waited. */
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
