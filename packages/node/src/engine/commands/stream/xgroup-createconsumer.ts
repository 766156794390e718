import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { openExistingGroup } from "./group-arguments.ts";
import { closeGroup } from "./open-stream.ts";
import { seeConsumer } from "./see-consumer.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XGROUP CREATECONSUMER key groupname consumername */
export const xgroupCreateconsumer: WriteCommand = {
  kind: "write",
  name: "xgroup|createconsumer",
  summary: "Creates a consumer in a group",
  complexity: "O(1)",
  since: "6.2.0",
  group: "stream",
  arity: 5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "stream", "slow"],
  keySpecs: [keyAt(2, "RW", "insert")],
  arguments: [KEY, { name: "groupname", type: "string" }, { name: "consumername", type: "string" }],
  cost: costPerArgument(SEEK_NS),
  run: runXgroupCreateconsumer,
};

function runXgroupCreateconsumer(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  if (!openExistingGroup(context)) return;
  const { group } = keyspace.streams;
  const name = new ArgumentRange().set(argv, 4);
  const isThere = group.findConsumer(name);
  if (!isThere) {
    seeConsumer(context, 2, 4, false);
    closeGroup(context, 3);
  }
  reply.integer(isThere ? 0 : 1);
}
