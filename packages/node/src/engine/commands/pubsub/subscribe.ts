import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runSubscribe } from "./subscriptions.ts";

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
