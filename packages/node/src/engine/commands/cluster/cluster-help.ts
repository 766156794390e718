import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { replyHelp } from "../registry/help.ts";

const LINES: readonly string[] = [
  "INFO",
  "    Return information about the cluster.",
  "KEYSLOT <key>",
  "    Return the hash slot for <key>.",
  "MIGRATESLOTS SLOTSRANGE <start> <end> [<start> <end> ...] NODE <node-id>",
  "    Move slots to the shard of <node-id>.",
  "MYID",
  "    Return the node id.",
  "NODES",
  "    Return cluster configuration seen by node. Output format:",
  "    <id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
  "REPLICAS <node-id>",
  "    Return <node-id> replicas.",
  "SLOTS",
  "    Return information about slots range mappings. Each range is made of:",
  "    start, end, master and replicas IP addresses, ports and ids",
  "SHARDS",
  "    Return information about slot range mappings and the nodes associated with them.",
];

/** CLUSTER HELP */
export const clusterHelp: EdgeCommand = {
  kind: "edge",
  name: "cluster|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  group: "cluster",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  run: (context) => replyHelp(context, "CLUSTER", LINES),
};
