import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { SHARD_CHANNELS } from "./shard-channels.ts";
import { runUnsubscribe } from "./subscriptions.ts";

/** SUNSUBSCRIBE [shardchannel [shardchannel ...]] */
export const sunsubscribe: EdgeCommand = {
  kind: "edge",
  name: "sunsubscribe",
  summary: "Listens no longer to these shard channels, or to none",
  complexity: "O(N) in the channels",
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
