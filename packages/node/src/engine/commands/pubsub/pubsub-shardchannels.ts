import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runChannels } from "./pubsub-channels.ts";

/** PUBSUB SHARDCHANNELS [pattern] */
export const pubsubShardchannels: EdgeCommand = {
  kind: "edge",
  name: "pubsub|shardchannels",
  summary: "Lists the active shard channels on all nodes",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [{ name: "pattern", type: "pattern", flags: ["optional"] }],
  run: (context) => runChannels(context, "shard"),
};
