import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** PUBSUB NUMPAT */
export const pubsubNumpat: EdgeCommand = {
  kind: "edge",
  name: "pubsub|numpat",
  summary: "Returns the number of subscribed patterns on all nodes",
  complexity: "O(N) where N is the number of patterns",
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
