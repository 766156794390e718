import { GLOB_BYTES_MAX } from "@ferrite/acl";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { runSubscribe } from "./subscriptions.ts";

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
