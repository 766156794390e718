import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { parseSmallInteger } from "../arguments/integer.ts";
import { nameIn } from "../arguments/database.ts";
import { KeyEvent } from "../key-event.ts";
import { storeArgument } from "../string/value.ts";
import { firstKey, NOT_A_COUNT } from "./own-key.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** FETCH_OR_COMPUTE_RESULT key value milliseconds */
export const fetchOrComputeResult: WriteCommand = {
  kind: "write",
  name: "fetch_or_compute_result",
  summary:
    "Stores a computed value with a TTL in milliseconds (0 for none) and unblocks the waiting " +
    "clients",
  complexity: "O(N) where N is the number of blocked clients",
  since: "1.0.0",
  group: "ferrite",
  arity: 4,
  flags: ["write", "denyoom"],
  categories: ["write", "string", "slow"],
  keySpecs: firstKey("OW", "update"),
  arguments: [KEY, { name: "value", type: "string" }, { name: "milliseconds", type: "integer" }],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: runResult,
};

function runResult(context: WriteContext): void {
  const { argv, computations, keyspace, nowMs, reply } = context;
  const milliseconds = parseSmallInteger(argv.buffer, argv.starts[3], argv.ends[3]);
  if (!(milliseconds >= 0)) return reply.error(NOT_A_COUNT);
  storeArgument(context, { key: 1, value: 2 }, milliseconds === 0 ? 0 : nowMs + milliseconds);
  computations.end(nameIn(keyspace.database, argv.latin1(1)));
  context.changed(1, KeyEvent.String, "set");
  if (milliseconds > 0) context.happened(1, KeyEvent.Generic, "expire");
  reply.ok();
}
