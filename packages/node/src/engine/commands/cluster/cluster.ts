import { BASE_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { clusterHelp } from "./cluster-help.ts";
import { clusterInfo } from "./cluster-info.ts";
import { clusterKeyslot } from "./cluster-keyslot.ts";
import { clusterMigrateslots } from "./cluster-migrateslots.ts";
import { clusterMyid } from "./cluster-myid.ts";
import { clusterNodes } from "./cluster-nodes.ts";
import { clusterReplicas } from "./cluster-replicas.ts";
import { clusterShards } from "./cluster-shards.ts";
import { clusterSlaves } from "./cluster-slaves.ts";
import { clusterSlots } from "./cluster-slots.ts";
import { clusterMyshardid } from "./cluster-myshardid.ts";

/** CLUSTER: the topology for cluster clients and tools. Without shards INFO says cluster_enabled:0, so that clients do not look for slots. */
export const cluster: ContainerCommand = {
  kind: "container",
  name: "cluster",
  summary: "A container for commands that describe the cluster",
  complexity: "Depends on the subcommand",
  since: "3.0.0",
  group: "cluster",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [
    clusterHelp,
    clusterInfo,
    clusterKeyslot,
    clusterMigrateslots,
    clusterMyid,
    clusterMyshardid,
    clusterNodes,
    clusterReplicas,
    clusterShards,
    clusterSlaves,
    clusterSlots,
  ],
};
