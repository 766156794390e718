import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runNumsub } from "./pubsub-numsub.ts";

/** PUBSUB SHARDNUMSUB [shardchannel [shardchannel ...]] */
export const pubsubShardnumsub: EdgeCommand = {
  kind: "edge",
  name: "pubsub|shardnumsub",
  summary: "Returns the number of subscribers of each shard channel on all nodes",
  complexity: "O(N) where N is the number of channels",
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
