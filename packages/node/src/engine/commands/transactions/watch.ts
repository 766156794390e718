import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { keyRange } from "../key-specs.ts";

export const watch: EdgeCommand = {
  kind: "edge",
  name: "watch",
  summary: "Watches keys and aborts the next transaction if any of them changes",
  complexity: "O(1) for each key",
  since: "2.2.0",
  group: "transactions",
  arity: -2,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  categories: ["fast", "transaction"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  needsLevel: APPLICATIONS_LEVEL,
  // It looks whether keys are there, and what was written before is no change of them.
  isConfirmed: true,
  run: runWatch,
};

function runWatch({ argv, reply, client }: EdgeContext): void {
  for (let index = 1; index < argv.count; index++) {
    const refusal = client.transaction.watch(argv.bytes(index), client.database);
    if (refusal !== null) return reply.error(refusal);
  }
  return reply.ok();
}
