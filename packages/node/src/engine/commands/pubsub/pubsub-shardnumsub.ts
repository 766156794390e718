import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runNumsub } from "./pubsub-numsub.ts";

/** PUBSUB SHARDNUMSUB [shardchannel [shardchannel ...]] */
export const pubsubShardnumsub: EdgeCommand = {
  kind: "edge",
  name: "pubsub|shardnumsub",
  summary: "Counts who listens to each of these shard channels, at whatever node",
  complexity: "O(N) in the channels",
  since: "7.0.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [{ name: "shardchannel", type: "string", flags: ["optional", "multiple"] }],
  run: (context) => runNumsub(context, "shard"),
};
