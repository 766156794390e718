/** The commands that publish, subscribe and unsubscribe. */
import { GLOB_BYTES_MAX } from "@ferrite/acl";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { publishInScript, runPublish } from "./run-publish.ts";
import { ONE_SHARD_CHANNEL, SHARD_CHANNELS } from "./shard-channels.ts";
import { runSubscribe, runUnsubscribe } from "./subscriptions.ts";

/** PUBLISH channel message */
export const publish: EdgeCommand = {
  kind: "edge",
  name: "publish",
  summary: "Publishes a message to the subscribers of a channel on all nodes",
  complexity: "O(N+M) for N subscribers and M subscribed patterns",
  since: "2.0.0",
  group: "pubsub",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale", "fast"],
  mayReplicate: true,
  categories: ["pubsub", "fast"],
  keySpecs: [],
  channels: { first: 1, last: 1, arePatterns: false },
  arguments: [
    { name: "channel", type: "string" },
    { name: "message", type: "string" },
  ],
  run: (context) => runPublish(context, false),
  runInScript: (context) => publishInScript(context, false),
};

/** SPUBLISH shardchannel message */
export const spublish: EdgeCommand = {
  kind: "edge",
  name: "spublish",
  summary: "Publishes a message to a shard channel",
  complexity: "O(N) where N is the number of receivers",
  since: "7.0.0",
  group: "pubsub",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale", "fast"],
  mayReplicate: true,
  categories: ["pubsub", "fast"],
  keySpecs: [ONE_SHARD_CHANNEL],
  channels: { first: 1, last: 1, arePatterns: false },
  arguments: [
    { name: "shardchannel", type: "string" },
    { name: "message", type: "string" },
  ],
  run: (context) => runPublish(context, true),
  runInScript: (context) => publishInScript(context, true),
};

/** SUBSCRIBE channel [channel ...] */
export const subscribe: EdgeCommand = {
  kind: "edge",
  name: "subscribe",
  summary: "Subscribes to channels",
  complexity: "O(N) where N is the number of channels",
  since: "2.0.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "noscript", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  channels: { first: 1, last: -1, arePatterns: false },
  arguments: [{ name: "channel", type: "string", flags: ["multiple"] }],
  run: (context) => runSubscribe(context, "channel"),
};

/** PSUBSCRIBE pattern [pattern ...] */
export const psubscribe: EdgeCommand = {
  kind: "edge",
  name: "psubscribe",
  summary: "Subscribes to all channels that match patterns",
  differs: `patterns have at most ${GLOB_BYTES_MAX} bytes`,
  complexity: "O(N) where N is the number of patterns",
  since: "2.0.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "noscript", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  channels: { first: 1, last: -1, arePatterns: true },
  arguments: [
    {
      name: "pattern",
      type: "block",
      flags: ["multiple"],
      arguments: [{ name: "pattern", type: "pattern" }],
    },
  ],
  run: (context) => runSubscribe(context, "pattern"),
};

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

/** UNSUBSCRIBE [channel [channel ...]] */
export const unsubscribe: EdgeCommand = {
  kind: "edge",
  name: "unsubscribe",
  summary: "Unsubscribes from the given channels, or from all channels",
  complexity: "O(N) where N is the number of channels",
  since: "2.0.0",
  group: "pubsub",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "noscript", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [{ name: "channel", type: "string", flags: ["optional", "multiple"] }],
  run: (context) => runUnsubscribe(context, "channel"),
};

/** PUNSUBSCRIBE [pattern [pattern ...]] */
export const punsubscribe: EdgeCommand = {
  kind: "edge",
  name: "punsubscribe",
  summary: "Unsubscribes from the given patterns, or from all patterns",
  complexity: "O(N) where N is the number of patterns",
  since: "2.0.0",
  group: "pubsub",
  arity: -1,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "noscript", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [{ name: "pattern", type: "pattern", flags: ["optional", "multiple"] }],
  run: (context) => runUnsubscribe(context, "pattern"),
};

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
