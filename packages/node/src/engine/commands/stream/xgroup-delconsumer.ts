import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { openExistingGroup } from "./group-arguments.ts";
import { closeGroup } from "./open-stream.ts";
import { consumerRemovalCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XGROUP DELCONSUMER key groupname consumername */
export const xgroupDelconsumer: WriteCommand = {
  kind: "write",
  name: "xgroup|delconsumer",
  summary: "Removes a consumer with its pending entries",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: 5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "stream", "slow"],
  keySpecs: [keyAt(2, "RW", "delete")],
  arguments: [KEY, { name: "groupname", type: "string" }, { name: "consumername", type: "string" }],
  cost: consumerRemovalCost,
  run: runXgroupDelconsumer,
};

function runXgroupDelconsumer(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  if (!openExistingGroup(context)) return;
  const { group } = keyspace.streams;
  const name = new ArgumentRange().set(argv, 4);
  let pending = 0;
  if (group.findConsumer(name)) {
    pending = group.ownedCount(group.consumer.number);
    group.deleteConsumer(name);
    closeGroup(context, 3);
    context.happened(2, KeyEvent.Stream, "xgroup-delconsumer");
  }
  reply.integer(pending);
}
