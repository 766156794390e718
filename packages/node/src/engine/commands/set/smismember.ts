import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openSetToRead } from "./open-set.ts";
import { seekCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** SMISMEMBER key member [member ...] */
export const smismember: ReadCommand = {
  kind: "read",
  name: "smismember",
  summary: "Checks whether each of several members belongs to a set",
  complexity: "O(N) where N is the number of members given",
  since: "6.2.0",
  group: "set",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "set", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [KEY, { name: "member", type: "string", flags: ["multiple"] }],
  cost: seekCost,
  run: runSmismember,
};

function runSmismember(context: KeyContext): void {
  const { argv, reply } = context;
  const set = openSetToRead(context, 1);
  if (set === null) return;
  reply.array(argv.count - 2);
  for (let index = 2; index < argv.count; index++) {
    reply.integer(set.has(argv.buffer, argv.starts[index], argv.ends[index]) ? 1 : 0);
  }
}
