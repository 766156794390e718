import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { SHARD_CHANNELS } from "./shard-channels.ts";
import { runSubscribe } from "./subscriptions.ts";

/** SSUBSCRIBE shardchannel [shardchannel ...] */
export const ssubscribe: EdgeCommand = {
  kind: "edge",
  name: "ssubscribe",
  summary: "Subscribes to shard channels",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "noscript", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [SHARD_CHANNELS],
  channels: { first: 1, last: -1, arePatterns: false },
  arguments: [{ name: "shardchannel", type: "string", flags: ["multiple"] }],
  run: (context) => runSubscribe(context, "shard"),
};
