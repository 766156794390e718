/** The implementation of the subscribe and unsubscribe commands. */
import { GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "@ferrite/acl";
import { encodeReply } from "../../../engine/resp/encoded-reply.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { EdgeContext } from "../edge-command.ts";
import type { SubscriptionKind } from "../../../engine/commands/views/pubsub-view.ts";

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
  if (release !== null) server.pubsub.whenCounted(release);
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
  if (release !== null) server.pubsub.whenCounted(release);
}

/** An empty pending reply holds back the confirmations, so that a script that a client starts after them sees the new counts. */
function holdConfirmations(context: EdgeContext): (() => void) | null {
  const { answersNow, client, server } = context;
  if (answersNow || client.sentinel !== null || !server.pubsub.replicatesCounts) return null;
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
