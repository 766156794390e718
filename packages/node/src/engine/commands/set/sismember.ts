import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openSetToRead } from "./open-set.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SISMEMBER key member */
export const sismember: ReadCommand = {
  kind: "read",
  name: "sismember",
  summary: "Checks whether a set has a member",
  complexity: "O(1)",
  since: "1.0.0",
  group: "set",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "set", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY, { name: "member", type: "string" }],
  cost: seekCost,
  run: runSismember,
};

function runSismember(context: KeyContext): void {
  const { argv, reply } = context;
  const set = openSetToRead(context, 1);
  if (set !== null) reply.integer(set.has(argv.buffer, argv.starts[2], argv.ends[2]) ? 1 : 0);
}
