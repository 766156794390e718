import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStreamOfGroup } from "./group-arguments.ts";
import { openGroup } from "./open-stream.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XGROUP DESTROY key groupname */
export const xgroupDestroy: WriteCommand = {
  kind: "write",
  name: "xgroup|destroy",
  summary: "Removes a consumer group",
  complexity: "O(N) where N is the number of pending entries of the group",
  since: "5.0.0",
  group: "stream",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "stream", "slow"],
  keySpecs: [keyAt(2, "RW", "delete")],
  arguments: [KEY, { name: "groupname", type: "string" }],
  cost: costPerArgument(SEEK_NS),
  run: runXgroupDestroy,
};

function runXgroupDestroy(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = openStreamOfGroup(context, false);
  if (ref === OTHER_TYPE) return;
  const isThere = openGroup(context, ref, 3);
  if (isThere) {
    keyspace.streams.group.destroy(new ArgumentRange().set(argv, 3));
    keyspace.streams.close();
    context.happened(2, KeyEvent.Stream, "xgroup-destroy");
  }
  reply.integer(isThere ? 1 : 0);
}
