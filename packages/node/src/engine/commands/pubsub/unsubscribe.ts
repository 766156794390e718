import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runUnsubscribe } from "./subscriptions.ts";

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
