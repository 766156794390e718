import { BASE_LEVEL } from "../../feature-level.ts";
import type { Reply } from "../../resp/reply.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import type { SubscriptionKind } from "../views/client-subscriptions.ts";

/** PUBSUB NUMSUB [channel [channel ...]] */
export const pubsubNumsub: EdgeCommand = {
  kind: "edge",
  name: "pubsub|numsub",
  summary:
    "Returns the number of subscribers of each channel on all nodes, excluding pattern " +
    "subscribers",
  complexity: "O(N) where N is the number of channels",
  since: "2.8.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [{ name: "channel", type: "string", flags: ["optional", "multiple"] }],
  run: (context) => runNumsub(context, "channel"),
};

export function runNumsub(context: EdgeContext, kind: SubscriptionKind): void {
  const { argv, server } = context;
  const names = Array.from({ length: argv.count - 2 }, (_, index) => argv.latin1(index + 2));
  const replyCounts = (reply: Reply, counts: readonly number[]): void => {
    reply.array(names.length * 2);
    for (const [index, name] of names.entries()) {
      reply.bulk(Buffer.from(name, "latin1"));
      reply.integer(counts[index]);
    }
  };
  if (context.answersNow) return replyCounts(context.reply, server.pubsub.counts(kind, names));
  const answer = context.answerLater();
  server.pubsub.allCounts(kind, names, (counts) => answer((later) => replyCounts(later, counts)));
}
