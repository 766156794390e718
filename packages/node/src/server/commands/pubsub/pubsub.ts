/** PUBSUB and its subcommands. */
import { GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { container } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import { presentsCluster } from "../presentation.ts";
import type {
  ContainerCommand,
  EdgeCommand,
  ScriptContext,
} from "../../../engine/commands/command.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import type { SubscriptionKind } from "../../../engine/commands/views/pubsub-view.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

/** Redis's error for a PUBSUB subcommand with too many arguments. */
function wrongCountText(argv: Argv): string {
  return `ERR unknown subcommand or wrong number of arguments for '${quotedArgument(argv, 1)}'. Try PUBSUB HELP.`;
}

const TOO_MANY_TO_LIST =
  "ERR too many channels have subscribers to list them in a script or transaction";

const FACTS = { group: "pubsub", since: "2.8.0", scriptsNeedLevel: LEVEL_0_4 } as const;

const pubsubChannels: EdgeCommand = edge("pubsub|channels", FACTS, {
  summary: "Lists the active channels on all nodes",
  complexity: "O(N) where N is the number of channels",
  flags: ["pubsub", "loading", "stale"],
  syntax: "[pattern:pattern]",
  run: (context) => runChannels(context, "channel"),
  runInScript: (context) => channelsInScript(context, "channel"),
});

function patternRefusal(argv: Argv): string | null {
  if (argv.count > 3) return wrongCountText(argv);
  return argv.count === 3 && argv.length(2) > GLOB_BYTES_MAX ? PATTERN_TOO_LONG : null;
}

function channelsInScript(context: ScriptContext, kind: SubscriptionKind): void {
  const { argv, reply } = context;
  const refusal = patternRefusal(argv);
  if (refusal !== null) return reply.error(refusal);
  return replyNames(reply, namesInScript(context, kind, argv.count === 3 ? argv.latin1(2) : null));
}

function namesInScript(
  { subscribers, budget }: ScriptContext,
  kind: SubscriptionKind,
  pattern: string | null,
): readonly string[] | null {
  budget?.require(subscribers.listingNs(pattern?.length ?? 0), 0);
  return subscribers.names(kind, pattern);
}

function runChannels(context: EdgeContext, kind: SubscriptionKind): void {
  const { argv, reply, server } = context;
  const refusal = patternRefusal(argv);
  if (refusal !== null) return reply.error(refusal);
  const pattern = argv.count === 3 ? argv.latin1(2) : null;
  if (context.answersNow) return replyNames(reply, server.pubsub.names(kind, pattern));
  const answer = context.answerLater();
  server.pubsub.everywhere.names(kind, pattern, (names) =>
    answer((later) => replyNames(later, names)),
  );
}

function replyNames(reply: Reply, names: readonly string[] | null): void {
  if (names === null) return reply.error(TOO_MANY_TO_LIST);
  reply.array(names.length);
  for (const name of names) reply.bulk(Buffer.from(name, "latin1"));
}

const pubsubShardchannels: EdgeCommand = edge("pubsub|shardchannels", FACTS, {
  summary: "Lists the active shard channels on all nodes",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  flags: ["pubsub", "loading", "stale"],
  syntax: "[pattern:pattern]",
  run: (context) => runChannels(context, "shard"),
  runInScript: (context) => channelsInScript(context, "shard"),
});

const COUNTS_DIFFER =
  "counts only the node's own subscriptions in cluster mode, as in Redis Cluster";

const pubsubNumsub: EdgeCommand = edge("pubsub|numsub", FACTS, {
  summary:
    "Returns the number of subscribers of each channel on all nodes, excluding pattern " +
    "subscribers",
  differs: COUNTS_DIFFER,
  complexity: "O(N) where N is the number of channels",
  flags: ["pubsub", "loading", "stale"],
  syntax: "[channel...]",
  run: (context) => runNumsub(context, "channel"),
  runInScript: (context) => numsubInScript(context, "channel"),
});

function numsubInScript(context: ScriptContext, kind: SubscriptionKind): void {
  const { argv, reply, subscribers, budget } = context;
  reply.array((argv.count - 2) * 2);
  for (let index = 2; index < argv.count; index++) {
    budget?.require(subscribers.lookupNs(argv.length(index)), 0);
    reply.bulk(argv.bytes(index));
    reply.integer(subscribers.count(kind, argv.latin1(index)));
  }
}

function runNumsub(context: EdgeContext, kind: SubscriptionKind): void {
  const { argv, server } = context;
  const names = Array.from({ length: argv.count - 2 }, (_, index) => argv.latin1(index + 2));
  const replyCounts = (reply: Reply, counts: readonly number[]): void => {
    reply.array(names.length * 2);
    for (const [index, name] of names.entries()) {
      reply.bulk(Buffer.from(name, "latin1"));
      reply.integer(counts[index]);
    }
  };
  // Cluster clients, such as Socket.IO's adapter, add up the counts of all nodes.
  if (presentsCluster(context))
    return replyCounts(context.reply, server.pubsub.ownCounts(kind, names));
  if (context.answersNow) return replyCounts(context.reply, server.pubsub.counts(kind, names));
  const answer = context.answerLater();
  server.pubsub.everywhere.counts(kind, names, (counts) =>
    answer((later) => replyCounts(later, counts)),
  );
}

const pubsubShardnumsub: EdgeCommand = edge("pubsub|shardnumsub", FACTS, {
  summary: "Returns the number of subscribers of each shard channel on all nodes",
  differs: COUNTS_DIFFER,
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  flags: ["pubsub", "loading", "stale"],
  syntax: "[shardchannel...]",
  run: (context) => runNumsub(context, "shard"),
  runInScript: (context) => numsubInScript(context, "shard"),
});

const pubsubNumpat: EdgeCommand = edge("pubsub|numpat", FACTS, {
  summary: "Returns the number of subscribed patterns on all nodes",
  differs: COUNTS_DIFFER,
  complexity: "O(N) where N is the number of patterns",
  flags: ["pubsub", "loading", "stale"],
  run: (context) => {
    const { pubsub } = context.server;
    if (presentsCluster(context)) return context.reply.integer(pubsub.size("pattern"));
    if (context.answersNow) return context.reply.integer(pubsub.names("pattern", null)!.length);
    const answer = context.answerLater();
    pubsub.everywhere.names("pattern", null, (names) =>
      answer((reply) => reply.integer(names.length)),
    );
  },
  runInScript: (context) => context.reply.integer(namesInScript(context, "pattern", null)!.length),
});

const pubsubHelp: EdgeCommand = helpCommand("pubsub", { group: "pubsub", since: "6.2.0" }, [
  "CHANNELS [<pattern>]",
  "    Return the currently active channels matching a <pattern> (default: '*').",
  "NUMPAT",
  "    Return number of subscriptions to patterns.",
  "NUMSUB [<channel> ...]",
  "    Return the number of subscribers for the specified channels, excluding",
  "    pattern subscriptions(default: no channels).",
  "SHARDCHANNELS [<pattern>]",
  "    Return the currently active shard level channels matching a <pattern> (default: '*').",
  "SHARDNUMSUB [<shardchannel> ...]",
  "    Return the number of subscribers for the specified shard level channel(s)",
]);

export const pubsub: ContainerCommand = container("pubsub", "pubsub", {
  summary: "A container for Pub/Sub introspection commands",
  since: "2.8.0",
  subcommands: [
    pubsubChannels,
    pubsubHelp,
    pubsubNumpat,
    pubsubNumsub,
    pubsubShardchannels,
    pubsubShardnumsub,
  ],
});
