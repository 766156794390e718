import { UNKNOWN_READ } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openStreamOfInfo, replyIfKnown } from "./info-stream.ts";
import { replyId } from "./stream-id-text.ts";
import { lagOf } from "./stream-lag.ts";
import { groupsInfoCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XINFO GROUPS key */
export const xinfoGroups: ReadCommand = {
  kind: "read",
  name: "xinfo|groups",
  summary: "Returns information about the consumer groups of a stream",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: 3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "stream", "slow"],
  keySpecs: [keyAt(2, "RO", "access")],
  arguments: [KEY],
  history: [["7.0.0", "Added the `entries-read` and `lag` fields."]],
  cost: groupsInfoCost,
  run: runXinfoGroups,
};

function runXinfoGroups(context: KeyContext): void {
  const { keyspace, reply } = context;
  if (!openStreamOfInfo(context)) return;
  const { head, group } = keyspace.streams;
  reply.array(head.groups.count);
  for (let rank = 0; rank < head.groups.count; rank += 1) {
    const name = group.openAt(rank);
    const { record } = group;
    reply.map(6);
    reply.bulkText("name");
    reply.bulkRange(name.buffer, name.start, name.end);
    reply.bulkText("consumers");
    reply.integer(record.consumers.count);
    reply.bulkText("pending");
    reply.integer(record.pending.count);
    reply.bulkText("last-delivered-id");
    replyId(reply, record.lastId);
    reply.bulkText("entries-read");
    replyIfKnown(reply, record.entriesRead === UNKNOWN_READ ? null : record.entriesRead);
    reply.bulkText("lag");
    replyIfKnown(reply, lagOf(head, record, context.featureLevel));
  }
}
