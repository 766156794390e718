import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** PUBSUB NUMPAT */
export const pubsubNumpat: EdgeCommand = {
  kind: "edge",
  name: "pubsub|numpat",
  summary: "Counts the patterns that somebody listens by, at whatever node",
  complexity: "O(N) in the patterns",
  since: "2.8.0",
  group: "pubsub",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [],
  run: (context) => {
    const { pubsub } = context.server;
    if (context.answersNow) return context.reply.integer(pubsub.size("pattern"));
    const answer = context.answerLater();
    pubsub.allNames("pattern", null, (names) => answer((reply) => reply.integer(names.length)));
  },
};
