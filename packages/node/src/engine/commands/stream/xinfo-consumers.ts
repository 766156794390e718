import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { openStreamOfInfo } from "./info-stream.ts";
import { noGroupOfKey, openGroup } from "./open-stream.ts";
import { consumersInfoCost } from "./costs.ts";
import { REDIS_7_2 } from "../../resp/redis-versions.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XINFO CONSUMERS key groupname */
export const xinfoConsumers: ReadCommand = {
  kind: "read",
  name: "xinfo|consumers",
  summary: "Returns information about the consumers of a group",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: 4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "stream", "slow"],
  keySpecs: [keyAt(2, "RO", "access")],
  arguments: [KEY, { name: "groupname", type: "string" }],
  tips: ["nondeterministic_output"],
  cost: consumersInfoCost,
  run: runXinfoConsumers,
};

function runXinfoConsumers(context: KeyContext): void {
  const { keyspace, nowMs, reply } = context;
  if (!openStreamOfInfo(context)) return;
  const { group, head } = keyspace.streams;
  if (!openGroup(context, head.ref, 3)) {
    reply.error(noGroupOfKey(context, 2, 3));
    return;
  }
  const { consumers } = group.record;
  const hasInactive = reply.redisVersion >= REDIS_7_2;
  reply.array(consumers.count);
  for (let rank = 0; rank < consumers.count; rank += 1) {
    const name = group.consumerAt(rank);
    reply.map(hasInactive ? 4 : 3);
    reply.bulkText("name");
    reply.bulkRange(name.buffer, name.start, name.end);
    reply.bulkText("pending");
    reply.integer(group.ownedCount(group.consumer.number));
    reply.bulkText("idle");
    reply.integer(Math.max(nowMs - group.consumer.seenAtMs, 0));
    if (!hasInactive) continue;
    const { activeAtMs } = group.consumer;
    reply.bulkText("inactive");
    reply.integer(activeAtMs < 0 ? -1 : Math.max(nowMs - activeAtMs, 0));
  }
}
