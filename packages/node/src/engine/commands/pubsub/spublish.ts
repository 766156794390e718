import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { publishInScript, runPublish } from "./run-publish.ts";
import { ONE_SHARD_CHANNEL } from "./shard-channels.ts";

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
