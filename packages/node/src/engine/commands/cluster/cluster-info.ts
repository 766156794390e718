import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import { countSlots } from "../../shards/slots.ts";
import { listShards, type ListedShard } from "./topology.ts";

/** CLUSTER INFO: as with `cluster-require-full-coverage no`, the failure of another shard leaves the state `ok`. */
export const clusterInfo: EdgeCommand = {
  kind: "edge",
  name: "cluster|info",
  summary: "Returns information about the state of the cluster",
  differs:
    "`cluster_state` says whether this node's shard accepts writes; an unsharded cluster is " +
    "reported as one shard that owns every slot",
  complexity: "O(1)",
  since: "3.0.0",
  group: "cluster",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: (context) => {
    const lines = infoLines(context).map(([name, value]) => `${name}:${value}\r\n`);
    context.reply.verbatim("txt", lines.join(""));
  },
};

function infoLines(context: EdgeContext): readonly (readonly [string, string | number])[] {
  const { replica, shards: view } = context.server;
  const shards = listShards(context);
  const writable = replica.writeRefusal() === null;
  const slotsOf = (some: readonly ListedShard[]): number =>
    countSlots(some.flatMap(({ slots }) => slots));
  const own = shards.filter(({ nodes }) => !view.isSharded || nodes.some(({ isSelf }) => isSelf));
  const suspected = slotsOf(shards.filter((shard) => !shard.isInContact && !own.includes(shard)));
  const failed = writable ? 0 : slotsOf(own);
  const epoch = replica.term() + (view.slots.record?.epoch ?? 0);
  return [
    ["cluster_state", writable ? "ok" : "fail"],
    ["cluster_slots_assigned", slotsOf(shards)],
    ["cluster_slots_ok", slotsOf(shards) - suspected - failed],
    ["cluster_slots_pfail", suspected],
    ["cluster_slots_fail", failed],
    ["cluster_known_nodes", shards.flatMap(({ nodes }) => nodes).length],
    ["cluster_size", shards.filter(({ slots }) => slots.length > 0).length],
    ["cluster_current_epoch", Math.max(epoch, ...shards.map((shard) => shard.epoch))],
    ["cluster_my_epoch", epoch],
    ["cluster_stats_messages_sent", 0],
    ["cluster_stats_messages_received", 0],
    ["total_cluster_links_buffer_limit_exceeded", 0],
  ];
}
