import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runUnsubscribe } from "./subscriptions.ts";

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
