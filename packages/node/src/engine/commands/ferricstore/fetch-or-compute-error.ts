import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { nameIn } from "../arguments/database.ts";
import { KeyEvent } from "../key-event.ts";
import { firstKey } from "./own-key.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** It is answered to each who waits, and kept until somebody computes anew. */
export const ERROR_BYTES_MAX = 1024;

/** FETCH_OR_COMPUTE_ERROR key message */
export const fetchOrComputeError: WriteCommand = {
  kind: "write",
  name: "fetch_or_compute_error",
  summary: "Reports a failed computation to all clients waiting for the value",
  complexity: "O(N) where N is the number of blocked clients",
  since: "1.0.0",
  group: "ferrite",
  arity: 3,
  flags: ["write"],
  categories: ["write", "string", "slow"],
  keySpecs: firstKey("OW", "update"),
  arguments: [KEY, { name: "message", type: "string" }],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: runError,
};

function runError(context: WriteContext): void {
  const { argv, computations, keyspace, nowMs, reply } = context;
  // An error is one line.
  const text = argv
    .latin1(2)
    .slice(0, ERROR_BYTES_MAX)
    .replace(/[\r\n]+/g, " ");
  // The key is as it was; but who waits for it has to look.
  if (computations.fail(nameIn(keyspace.database, argv.latin1(1)), text, nowMs)) {
    context.changed(1, KeyEvent.Generic, "compute_failed");
  }
  reply.ok();
}
