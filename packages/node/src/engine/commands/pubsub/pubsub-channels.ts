import { GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { Reply } from "../../resp/reply.ts";
import type { EdgeCommand, EdgeContext } from "../command.ts";
import type { SubscriptionKind } from "../views/client-subscriptions.ts";
import { wrongCountText } from "./wrong-count.ts";

/** PUBSUB CHANNELS [pattern] */
export const pubsubChannels: EdgeCommand = {
  kind: "edge",
  name: "pubsub|channels",
  summary: "Lists the active channels on all nodes",
  complexity: "O(N) where N is the number of channels",
  since: "2.8.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["pubsub", "loading", "stale"],
  categories: ["pubsub", "slow"],
  keySpecs: [],
  arguments: [{ name: "pattern", type: "pattern", flags: ["optional"] }],
  run: (context) => runChannels(context, "channel"),
};

export function runChannels(context: EdgeContext, kind: SubscriptionKind): void {
  const { argv, reply, server } = context;
  if (argv.count > 3) return reply.error(wrongCountText(argv));
  if (argv.count === 3 && argv.length(2) > GLOB_BYTES_MAX) return reply.error(PATTERN_TOO_LONG);
  const pattern = argv.count === 3 ? argv.latin1(2) : null;
  if (context.answersNow) return replyNames(reply, server.pubsub.names(kind, pattern));
  const answer = context.answerLater();
  server.pubsub.allNames(kind, pattern, (names) => answer((later) => replyNames(later, names)));
}

function replyNames(reply: Reply, names: readonly string[]): void {
  reply.array(names.length);
  for (const name of names) reply.bulk(Buffer.from(name, "latin1"));
}
