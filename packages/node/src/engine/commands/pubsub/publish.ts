import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { publishInScript, runPublish } from "./run-publish.ts";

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
