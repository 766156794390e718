import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findKeyUntouched } from "../lookup.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** What Redis says to who asks for what the policy does not keep. */
export const AFTER_A_CHANGE: string =
  "Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.";

/** OBJECT IDLETIME key */
export const objectIdletime: ReadCommand = {
  kind: "read",
  name: "object|idletime",
  summary: "Returns the number of seconds since a key was last accessed",
  differs:
    "each node counts only the accesses that it has seen, so the command is not allowed in " +
    "scripts",
  complexity: "O(1)",
  since: "2.2.3",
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
  run: runIdleTime,
};

function runIdleTime(context: KeyContext): void {
  const { keyspace, nowMs, reply } = context;
  const ref = findKeyUntouched(context, 2);
  if (ref === 0) reply.nullBulk();
  else if (!keyspace.countsUses) reply.integer(keyspace.idleSeconds(ref, nowMs));
  else {
    reply.error(
      `ERR An LFU maxmemory policy is selected, idle time not tracked. ${AFTER_A_CHANGE}`,
    );
  }
}
