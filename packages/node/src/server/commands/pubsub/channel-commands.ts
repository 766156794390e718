/** The commands that publish, subscribe and unsubscribe. */
import { GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import type { Journal } from "@ferrite/storage";
import type { Publication, SubscriptionKind } from "../../../engine/commands/views/pubsub-view.ts";
import { deliversInApply, replicatesSubscribers } from "../../../engine/replay/level-rules.ts";
import { keyAt, keyRange } from "../../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "../edge-command.ts";
import type { EdgeCommand, KeySpec, ScriptContext } from "../../../engine/commands/command.ts";
import { encodeReply } from "../../../engine/resp/encoded-reply.ts";
import type { Reply } from "../../../engine/resp/reply.ts";

type Words = Readonly<Record<SubscriptionKind, string>>;

const BEGUN: Words = { channel: "subscribe", pattern: "psubscribe", shard: "ssubscribe" };
const ENDED: Words = { channel: "unsubscribe", pattern: "punsubscribe", shard: "sunsubscribe" };

export function runSubscribe(context: EdgeContext, kind: SubscriptionKind): void {
  const { argv, reply, client, server } = context;
  for (let index = 1; index < argv.count; index++) {
    const isTooLong = kind === "pattern" && argv.length(index) > GLOB_BYTES_MAX;
    if (isTooLong) return reply.error(PATTERN_TOO_LONG);
  }
  const release = holdConfirmations(context);
  for (let index = 1; index < argv.count; index++) {
    const name = argv.latin1(index);
    (client.sentinel ?? server.pubsub).subscribe(client, kind, name);
    confirm(context, BEGUN, kind, name);
  }
  if (release !== null) server.pubsub.replicated.whenCurrent(release);
}

export function runUnsubscribe(context: EdgeContext, kind: SubscriptionKind): void {
  const { argv, client, server } = context;
  const given = Array.from({ length: argv.count - 1 }, (_, index) => argv.latin1(index + 1));
  const names = given.length > 0 ? given : [...(client.subscriptions?.[kind] ?? [])];
  const release = holdConfirmations(context);
  for (const name of names) {
    (client.sentinel ?? server.pubsub).unsubscribe(client, kind, name);
    confirm(context, ENDED, kind, name);
  }
  if (names.length === 0) confirm(context, ENDED, kind, null);
  if (release !== null) server.pubsub.replicated.whenCurrent(release);
}

/** An empty pending reply holds back the confirmations, so that a script that a client starts after them sees the new counts. */
function holdConfirmations(context: EdgeContext): (() => void) | null {
  const { answersNow, client, server } = context;
  if (answersNow || client.sentinel !== null || !server.pubsub.replicated.isOn) return null;
  const answer = context.answerLater();
  return () => answer(() => undefined);
}

/**
 * Confirms one name with a push message, even under CLIENT REPLY OFF. Inside EXEC the message is part of the reply.
 * Shard channels have a count of their own.
 */
function confirm(
  { client, reply, answersNow }: EdgeContext,
  words: Words,
  kind: SubscriptionKind,
  name: string | null,
): void {
  const { channel, pattern, shard } = client.subscriptions ?? {
    channel: NONE,
    pattern: NONE,
    shard: NONE,
  };
  const count = kind === "shard" ? shard.size : channel.size + pattern.size;
  const write = (to: Reply): void => {
    to.push(3);
    to.bulkText(words[kind]);
    if (name === null) to.nullBulk();
    else to.bulk(Buffer.from(name, "latin1"));
    to.integer(count);
  };
  if (answersNow) write(reply);
  else client.push(encodeReply(client.protocol, write));
}

const NONE: ReadonlySet<string> = new Set();

/**
 * It runs after the connection's earlier writes are acknowledged, so a subscriber can read what they wrote. The reply waits for the
 * other nodes' receiver counts without blocking the connection. A transaction cannot wait, so it uses the replicated counts.
 */
function runPublish(context: EdgeContext, isShard: boolean): void {
  const { argv, reply, client, server } = context;
  const { pubsub } = server;
  const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
  const { journal } = server.replica.keyspace;
  // The transaction is being applied, and every node delivers its messages.
  if (journal.isOpen && deliversInApply(server.replica.membership.featureLevel()))
    return reply.integer(pubsub.allReceivers(publication));
  const sizeBytes = argv.length(1) + argv.length(2);
  if (sizeBytes > pubsub.publicationBytesMax) {
    const text = `ERR a message and its channel may have ${pubsub.publicationBytesMax} bytes (peer-frame-bytes-max)`;
    return reply.error(text);
  }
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

/** The reply must be identical on all nodes, so it uses replicated counts. */
function publishInScript(context: ScriptContext, isShard: boolean): void {
  const { argv, reply, audience, outlet, keyspace, subscribers } = context;
  const isReplicated = replicatesSubscribers(context.featureLevel);
  if (isReplicated) context.budget?.require(subscribers.matchingNs(argv.length(1)), 0);
  const { journal } = keyspace;
  const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
  // Every node charges the memory of the held message, so that all reach the same verdict.
  if (journal.isOpen) journal.copiedBytes += HELD_MESSAGE_BYTES + argv.length(1) + argv.length(2);
  if (audience !== null && deliversInApply(context.featureLevel)) context.published(publication);
  else if (outlet !== null) sendAfterCommit(journal, publication, (held) => outlet.published(held));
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

const FACTS = {
  group: "pubsub",
  since: "2.0.0",
  flags: ["pubsub", "noscript", "loading", "stale"],
} as const;

export const publish: EdgeCommand = edge("publish", FACTS, {
  summary: "Publishes a message to the subscribers of a channel on all nodes",
  complexity: "O(N+M) for N subscribers and M subscribed patterns",
  flags: ["pubsub", "loading", "stale", "fast"],
  mayReplicate: true,
  channels: { first: 1, last: 1, arePatterns: false },
  syntax: "channel message",
  run: (context) => runPublish(context, false),
  runInScript: (context) => publishInScript(context, false),
});

export const spublish: EdgeCommand = edge("spublish", "pubsub", {
  summary: "Publishes a message to a shard channel",
  complexity: "O(N) where N is the number of receivers",
  since: "7.0.0",
  flags: ["pubsub", "loading", "stale", "fast"],
  mayReplicate: true,
  keySpecs: [keyAt(1, "not_key")],
  channels: { first: 1, last: 1, arePatterns: false },
  syntax: "shardchannel message",
  run: (context) => runPublish(context, true),
  runInScript: (context) => publishInScript(context, true),
});

export const subscribe: EdgeCommand = edge("subscribe", FACTS, {
  summary: "Subscribes to channels",
  complexity: "O(N) where N is the number of channels",
  channels: { first: 1, last: -1, arePatterns: false },
  syntax: "channel...",
  run: (context) => runSubscribe(context, "channel"),
});

export const psubscribe: EdgeCommand = edge("psubscribe", FACTS, {
  summary: "Subscribes to all channels that match patterns",
  differs: `patterns have at most ${GLOB_BYTES_MAX} bytes`,
  complexity: "O(N) where N is the number of patterns",
  channels: { first: 1, last: -1, arePatterns: true },
  syntax: "pattern:pattern...",
  run: (context) => runSubscribe(context, "pattern"),
});

export const ssubscribe: EdgeCommand = edge("ssubscribe", FACTS, {
  summary: "Subscribes to shard channels",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  keySpecs: [SHARD_CHANNELS],
  channels: { first: 1, last: -1, arePatterns: false },
  syntax: "shardchannel...",
  run: (context) => runSubscribe(context, "shard"),
});

export const unsubscribe: EdgeCommand = edge("unsubscribe", FACTS, {
  summary: "Unsubscribes from the given channels, or from all channels",
  complexity: "O(N) where N is the number of channels",
  syntax: "[channel...]",
  run: (context) => runUnsubscribe(context, "channel"),
});

export const punsubscribe: EdgeCommand = edge("punsubscribe", FACTS, {
  summary: "Unsubscribes from the given patterns, or from all patterns",
  complexity: "O(N) where N is the number of patterns",
  syntax: "[pattern:pattern...]",
  run: (context) => runUnsubscribe(context, "pattern"),
});

export const sunsubscribe: EdgeCommand = edge("sunsubscribe", FACTS, {
  summary: "Unsubscribes from the given shard channels, or from all of them",
  complexity: "O(N) where N is the number of channels",
  since: "7.0.0",
  keySpecs: [SHARD_CHANNELS],
  syntax: "[shardchannel...]",
  run: (context) => runUnsubscribe(context, "shard"),
});
