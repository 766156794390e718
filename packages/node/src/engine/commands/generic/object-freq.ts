import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { AFTER_A_CHANGE } from "./object-idletime.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** OBJECT FREQ key */
export const objectFreq: ReadCommand = {
  kind: "read",
  name: "object|freq",
  summary: "Returns the logarithmic access frequency counter of a key",
  differs:
    "each node counts only the accesses that it has seen, so the command is not allowed in " +
    "scripts",
  complexity: "O(1)",
  since: "4.0.0",
  group: "generic",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["readonly"],
  categories: ["keyspace", "read", "slow"],
  keySpecs: [keyAt(2, "RO")],
  arguments: [KEY],
  tips: ["nondeterministic_output"],
  tellsOfNode: true,
  cost: basicCost,
  run: runFreq,
};

function runFreq(context: KeyContext): void {
  const { keyspace, nowMs, reply } = context;
  const ref = findKeyUntouched(context, 2);
  if (ref === 0) reply.nullBulk();
  else if (keyspace.countsUses) reply.integer(keyspace.frequency(ref, nowMs));
  else {
    reply.error(
      `ERR An LFU maxmemory policy is not selected, access frequency not tracked. ${AFTER_A_CHANGE}`,
    );
  }
}
