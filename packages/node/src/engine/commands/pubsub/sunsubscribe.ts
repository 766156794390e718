import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { SHARD_CHANNELS } from "./shard-channels.ts";
import { runUnsubscribe } from "./subscriptions.ts";

/** SUNSUBSCRIBE [shardchannel [shardchannel ...]] */
export const sunsubscribe: EdgeCommand = {
  kind: "edge",
  name: "sunsubscribe",
  summary: "Unsubscribes from the given shard channels, or from all of them",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  group: "pubsub",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "noscript", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [SHARD_CHANNELS],
  arguments: [{ name: "shardchannel", type: "string", flags: ["optional", "multiple"] }],
  run: (context) => runUnsubscribe(context, "shard"),
};
