/** The commands that publish, subscribe and unsubscribe. */
import { GLOB_BYTES_MAX } from "@ferrite/acl";
import type { Journal } from "@ferrite/storage";
import type { Publication } from "../../../engine/commands/views/pubsub-view.ts";
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";
import { arg, keyRange, multiple, optional } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand, KeySpec, ScriptContext } from "../../../engine/commands/command.ts";
import { runSubscribe, runUnsubscribe } from "./subscriptions.ts";

/**
 * It runs after the connection's earlier writes are acknowledged, so a subscriber can read what they wrote. The reply waits for the
 * other nodes' receiver counts without blocking the connection. A transaction cannot wait, so it uses the replicated counts.
 */
function runPublish(context: EdgeContext, isShard: boolean): void {
  const { argv, reply, client, server } = context;
  const { pubsub } = server;
  const sizeBytes = argv.length(1) + argv.length(2);
  if (sizeBytes > pubsub.publicationBytesMax) {
    const text = `ERR a message and its channel may have ${pubsub.publicationBytesMax} bytes (peer-frame-bytes-max)`;
    return reply.error(text);
  }
  const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
  const { journal } = server.replica.keyspace;
  if (journal.holdsEffects) {
    sendAfterCommit(journal, publication, (held) => {
      pubsub.deliver(held);
      pubsub.relay(held, null);
    });
    return reply.integer(pubsub.allReceivers(publication));
  }
  // Reserve the reply first, so that a publisher that is also subscribed gets the message after it, as in Redis.
  const answer = context.answersNow ? null : context.answerLater(sizeBytes);
  const here = pubsub.deliver(publication);
  if (answer === null) {
    pubsub.relay(publication, null);
    return reply.integer(pubsub.allReceivers(publication));
  }
  pubsub.relay(publication, client.lastWriteIndex, (elsewhere) => {
    answer((later) =>
      typeof elsewhere === "string" ? later.error(elsewhere) : later.integer(here + elsewhere),
    );
  });
}

/** Only the node of the script's client sends the message. The reply must be identical on all nodes, so it uses replicated counts. */
function publishInScript(context: ScriptContext, isShard: boolean): void {
  const { argv, reply, audience, outlet, keyspace, subscribers } = context;
  const isReplicated = context.featureLevel >= LEVEL_0_4;
  if (isReplicated) context.budget?.require(subscribers.matchingNs(argv.length(1)), 0);
  const { journal } = keyspace;
  const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
  // Every node charges the memory of the held message, so that all reach the same verdict.
  if (journal.isOpen) journal.copiedBytes += HELD_MESSAGE_BYTES + argv.length(1) + argv.length(2);
  if (outlet !== null) sendAfterCommit(journal, publication, (held) => outlet.published(held));
  else journal.afterCommit(() => audience?.publishedElsewhere());
  reply.integer((isReplicated ? subscribers : audience)?.receivers(publication) ?? 0);
}

/** The memory of a message that waits for its request to commit, besides its bytes. */
const HELD_MESSAGE_BYTES = 400;

function sendAfterCommit(
  journal: Journal,
  { isShard, channel, message }: Publication,
  send: (held: Publication) => void,
): void {
  const held = { isShard, channel: Buffer.from(channel), message: Buffer.from(message) };
  journal.afterCommit(() => send(held));
}

/** A shard channel belongs to a slot, as a key does. */
const SHARD_CHANNELS: KeySpec = keyRange(1, -1, "not_key");

const ONE_SHARD_CHANNEL: KeySpec = {
  ...SHARD_CHANNELS,
  findKeys: { kind: "range", lastKey: 0, keyStep: 1, limit: 0 },
};

/** PUBLISH channel message */
export const publish: EdgeCommand = edge("publish", "pubsub", {
  summary: "Publishes a message to the subscribers of a channel on all nodes",
  complexity: "O(N+M) for N subscribers and M subscribed patterns",
  since: "2.0.0",
  arity: 3,
  flags: ["pubsub", "loading", "stale", "fast"],
  mayReplicate: true,
  channels: { first: 1, last: 1, arePatterns: false },
  arguments: [arg("channel", "string"), arg("message", "string")],
  run: (context) => runPublish(context, false),
  runInScript: (context) => publishInScript(context, false),
});

/** SPUBLISH shardchannel message */
export const spublish: EdgeCommand = edge("spublish", "pubsub", {
  summary: "Publishes a message to a shard channel",
  complexity: "O(N) where N is the number of receivers",
  since: "7.0.0",
  arity: 3,
  flags: ["pubsub", "loading", "stale", "fast"],
  mayReplicate: true,
  keySpecs: [ONE_SHARD_CHANNEL],
  channels: { first: 1, last: 1, arePatterns: false },
  arguments: [arg("shardchannel", "string"), arg("message", "string")],
  run: (context) => runPublish(context, true),
  runInScript: (context) => publishInScript(context, true),
});

/** SUBSCRIBE channel [channel ...] */
export const subscribe: EdgeCommand = edge("subscribe", "pubsub", {
  summary: "Subscribes to channels",
  complexity: "O(N) where N is the number of channels",
  since: "2.0.0",
  arity: -2,
  flags: ["pubsub", "noscript", "loading", "stale"],
  channels: { first: 1, last: -1, arePatterns: false },
  arguments: [multiple(arg("channel", "string"))],
  run: (context) => runSubscribe(context, "channel"),
});

/** PSUBSCRIBE pattern [pattern ...] */
export const psubscribe: EdgeCommand = edge("psubscribe", "pubsub", {
  summary: "Subscribes to all channels that match patterns",
  differs: `patterns have at most ${GLOB_BYTES_MAX} bytes`,
  complexity: "O(N) where N is the number of patterns",
  since: "2.0.0",
  arity: -2,
  flags: ["pubsub", "noscript", "loading", "stale"],
  channels: { first: 1, last: -1, arePatterns: true },
  arguments: [multiple(arg("pattern", "pattern"))],
  run: (context) => runSubscribe(context, "pattern"),
});

/** SSUBSCRIBE shardchannel [shardchannel ...] */
export const ssubscribe: EdgeCommand = edge("ssubscribe", "pubsub", {
  summary: "Subscribes to shard channels",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  arity: -2,
  flags: ["pubsub", "noscript", "loading", "stale"],
  keySpecs: [SHARD_CHANNELS],
  channels: { first: 1, last: -1, arePatterns: false },
  arguments: [multiple(arg("shardchannel", "string"))],
  run: (context) => runSubscribe(context, "shard"),
});

/** UNSUBSCRIBE [channel [channel ...]] */
export const unsubscribe: EdgeCommand = edge("unsubscribe", "pubsub", {
  summary: "Unsubscribes from the given channels, or from all channels",
  complexity: "O(N) where N is the number of channels",
  since: "2.0.0",
  arity: -1,
  flags: ["pubsub", "noscript", "loading", "stale"],
  arguments: [optional(multiple(arg("channel", "string")))],
  run: (context) => runUnsubscribe(context, "channel"),
});

/** PUNSUBSCRIBE [pattern [pattern ...]] */
export const punsubscribe: EdgeCommand = edge("punsubscribe", "pubsub", {
  summary: "Unsubscribes from the given patterns, or from all patterns",
  complexity: "O(N) where N is the number of patterns",
  since: "2.0.0",
  arity: -1,
  flags: ["pubsub", "noscript", "loading", "stale"],
  arguments: [optional(multiple(arg("pattern", "pattern")))],
  run: (context) => runUnsubscribe(context, "pattern"),
});

/** SUNSUBSCRIBE [shardchannel [shardchannel ...]] */
export const sunsubscribe: EdgeCommand = edge("sunsubscribe", "pubsub", {
  summary: "Unsubscribes from the given shard channels, or from all of them",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  arity: -1,
  flags: ["pubsub", "noscript", "loading", "stale"],
  keySpecs: [SHARD_CHANNELS],
  arguments: [optional(multiple(arg("shardchannel", "string")))],
  run: (context) => runUnsubscribe(context, "shard"),
});
