/** XINFO and its subcommands. */
import {
  StreamId,
  UNKNOWN_READ,
  type Counter,
  type GroupRecord,
  type StreamHead,
} from "@ferrite/storage";
import { parseInteger } from "../arguments/integer.ts";
import { container, keyAt, read } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ContainerCommand, KeyContext, ReadCommand } from "../command.ts";
import { addEffort } from "../effort.ts";
import { NOT_AN_INTEGER, NO_SUCH_KEY } from "../error-texts.ts";
import { replyHelp } from "../registry/help.ts";
import { subcommandSyntaxText } from "../registry/refusal.ts";
import { consumersInfoCost, groupsInfoCost, streamInfoCost } from "./costs.ts";
import { noGroupOfKey, openGroup, openStreamToRead } from "./open-stream.ts";
import { replyEntry, replyForwards } from "./reply-entry.ts";
import { replyId } from "./stream-id-text.ts";
import { lagOf } from "./stream-lag.ts";
import type { Reply } from "../../resp/reply.ts";
import { OTHER_TYPE } from "../lookup.ts";

/** Opens the stream, which must exist. Returns false after an error reply. */
function openStreamOfInfo(context: KeyContext): boolean {
  const ref = openStreamToRead(context, 2);
  if (ref === 0) context.reply.error(NO_SUCH_KEY);
  return ref !== 0 && ref !== OTHER_TYPE;
}

function replyIfKnown(reply: Reply, value: Counter | null): void {
  if (value === null) reply.nullBulk();
  else reply.integer(value);
}

const FIRST_ID = new StreamId();

/** Replies with the group at `rank`. Each pending list is limited to `most` entries. */
function replyGroupInFull(context: KeyContext, rank: number, most: number): void {
  const { keyspace, reply } = context;
  const { head, group } = keyspace.streams;
  const name = group.openAt(rank);
  const { record } = group;
  const showsReleased = !context.olderRedis?.hidesReleasedCount;
  reply.map(showsReleased ? 8 : 7);
  reply.bulkText("name");
  reply.bulkRange(name.buffer, name.start, name.end);
  replyProgress(context, head, record);
  reply.bulkText("pel-count");
  reply.integer(record.pending.count);
  if (showsReleased) {
    reply.bulkText("nacked-count");
    reply.integer(group.releasedCount);
  }
  reply.bulkText("pending");
  replyPending(context, Math.min(record.pending.count, most));
  reply.bulkText("consumers");
  reply.array(record.consumers.count);
  for (let place = 0; place < record.consumers.count; place += 1) {
    replyConsumer(context, place, most);
  }
}

function replyPending({ keyspace, reply }: KeyContext, count: number): void {
  const { group } = keyspace.streams;
  reply.array(count);
  group.seekPending(FIRST_ID);
  for (let left = count; left > 0; left -= 1) {
    const owner = group.nameOf(group.pending.consumer);
    reply.array(4);
    replyId(reply, group.pendingId);
    reply.bulkRange(owner.buffer, owner.start, owner.end);
    reply.integer(group.pending.reportedAtMs);
    reply.integer(group.pending.deliveries);
    group.nextPending();
  }
}

function replyConsumer(
  { keyspace, reply, olderRedis }: KeyContext,
  rank: number,
  most: number,
): void {
  const { group } = keyspace.streams;
  const name = group.consumerAt(rank);
  const { number, seenAtMs, activeAtMs } = group.consumer;
  const owned = group.ownedCount(number);
  const hasActiveTime = !olderRedis?.lacksActiveTime;
  reply.map(hasActiveTime ? 5 : 4);
  reply.bulkText("name");
  reply.bulkRange(name.buffer, name.start, name.end);
  reply.bulkText("seen-time");
  reply.integer(seenAtMs);
  if (hasActiveTime) {
    reply.bulkText("active-time");
    reply.integer(activeAtMs);
  }
  reply.bulkText("pel-count");
  reply.integer(owned);
  reply.bulkText("pending");
  const count = Math.min(owned, most);
  reply.array(count);
  group.seekOwned(number, FIRST_ID);
  for (let left = count; left > 0; left -= 1) {
    reply.array(3);
    replyId(reply, group.pendingId);
    reply.integer(group.pending.deliveredAtMs);
    reply.integer(group.pending.deliveries);
    group.nextOwned(number);
  }
}

function replyProgress(
  { reply, featureLevel }: KeyContext,
  head: StreamHead,
  record: GroupRecord,
): void {
  reply.bulkText("last-delivered-id");
  replyId(reply, record.lastId);
  reply.bulkText("entries-read");
  replyIfKnown(reply, record.entriesRead === UNKNOWN_READ ? null : record.entriesRead);
  reply.bulkText("lag");
  replyIfKnown(reply, lagOf(head, record, featureLevel));
}

const STREAM = { group: "stream", since: "5.0.0" } as const;

const xinfoStream: ReadCommand = read("xinfo|stream", STREAM, {
  summary: "Returns information about a stream",
  keySpecs: [keyAt(2, "RO", "access")],
  syntax: "key [full-block: FULL [COUNT count:integer]]",
  history: [
    ["6.0.0", "Added the `FULL` option."],
    [
      "7.0.0",
      "Added the `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, " +
        "`entries-read` and `lag` fields.",
    ],
    ["7.2.0", "Added the `active-time` field."],
    ["8.6.0", "Added the fields of idempotent writes."],
    ["8.8.0", "Added the `nacked-count` field."],
  ],
  cost: streamInfoCost,
  run(context) {
    const { argv, reply } = context;
    if (!openStreamOfInfo(context)) return;
    if (argv.count === 3) {
      replyHead(context, 10);
      replyEdges(context);
      return;
    }
    const most = readCount(context);
    if (typeof most === "string") return reply.error(most);
    replyHead(context, 9);
    replyAll(context, most);
  },
});

const COUNT_DEFAULT = 10;

/** The effort of counting one node of the radix tree that Redis would have. */
const NODE_STEPS = 12;

/** Parses `FULL [COUNT count]`, or returns an error text. */
function readCount(context: KeyContext): number | string {
  const { argv } = context;
  const isPlain = argv.count === 4;
  const isFull = argv.isWord(3, "FULL") && (isPlain || argv.count === 6);
  if (!isFull || (!isPlain && !argv.isWord(4, "COUNT"))) {
    return subcommandSyntaxText(context.argv, "XINFO");
  }
  if (isPlain) return COUNT_DEFAULT;
  const count = parseInteger(argv.buffer, argv.starts[5], argv.ends[5]);
  if (count === null) return NOT_AN_INTEGER;
  if (count < 0) return COUNT_DEFAULT;
  return count === 0 ? Infinity : Number(count);
}

/** `fields` is the number of fields of the whole reply, without those of idempotent writes. */
function replyHead(context: KeyContext, fields: number): void {
  const { keyspace, reply } = context;
  const { streams } = keyspace;
  const { head } = streams;
  const later = context.olderRedis?.hidesIdempotency ? [] : idempotencyFields(context);
  reply.map(fields + later.length);
  reply.bulkText("length");
  reply.integer(head.length);
  reply.bulkText("radix-tree-keys");
  reply.integer(head.sizes.count);
  reply.bulkText("radix-tree-nodes");
  addEffort(head.sizes.count * NODE_STEPS);
  reply.integer(streams.countRadixNodes());
  reply.bulkText("last-generated-id");
  replyId(reply, head.lastId);
  reply.bulkText("max-deleted-entry-id");
  replyId(reply, head.maxDeletedId);
  reply.bulkText("entries-added");
  reply.integer(head.added);
  reply.bulkText("recorded-first-entry-id");
  replyId(reply, head.firstId);
  for (const [name, value] of later) {
    reply.bulkText(name);
    reply.integer(value);
  }
}

function idempotencyFields({
  keyspace,
  nowMs,
}: KeyContext): readonly (readonly [string, number])[] {
  const { idempotentIds } = keyspace.streams;
  const summary = idempotentIds.summary();
  const tracked = idempotentIds.tracked(nowMs);
  return [
    ["idmp-duration", summary.durationSeconds],
    ["idmp-maxsize", summary.idsPerProducerMax],
    ["pids-tracked", tracked.producers],
    ["iids-tracked", tracked.ids],
    ["iids-added", summary.added],
    ["iids-duplicates", summary.duplicates],
  ];
}

function replyEdges({ keyspace, reply }: KeyContext): void {
  const { head, range } = keyspace.streams;
  reply.bulkText("groups");
  reply.integer(head.groups.count);
  reply.bulkText("first-entry");
  if (head.length === 0) reply.nullBulk();
  else {
    range.openForwards(FIRST_ID);
    range.next();
    replyEntry(reply, range.entry);
  }
  reply.bulkText("last-entry");
  if (head.length === 0) return reply.nullBulk();
  range.openBackwards(head.lastId);
  range.previous();
  replyEntry(reply, range.entry);
}

function replyAll(context: KeyContext, most: number): void {
  const { keyspace, reply } = context;
  const { head } = keyspace.streams;
  reply.bulkText("entries");
  replyForwards(reply, keyspace, FIRST_ID, Math.min(head.length, most));
  reply.bulkText("groups");
  reply.array(head.groups.count);
  for (let rank = 0; rank < head.groups.count; rank += 1) replyGroupInFull(context, rank, most);
}

const xinfoGroups: ReadCommand = read("xinfo|groups", STREAM, {
  summary: "Returns information about the consumer groups of a stream",
  keySpecs: [keyAt(2, "RO", "access")],
  syntax: "key",
  history: [["7.0.0", "Added the `entries-read` and `lag` fields."]],
  cost: groupsInfoCost,
  run(context) {
    const { keyspace, reply } = context;
    if (!openStreamOfInfo(context)) return;
    const { head, group } = keyspace.streams;
    reply.array(head.groups.count);
    for (let rank = 0; rank < head.groups.count; rank += 1) {
      const name = group.openAt(rank);
      const { record } = group;
      reply.map(6);
      reply.bulkText("name");
      reply.bulkRange(name.buffer, name.start, name.end);
      reply.bulkText("consumers");
      reply.integer(record.consumers.count);
      reply.bulkText("pending");
      reply.integer(record.pending.count);
      replyProgress(context, head, record);
    }
  },
});

const xinfoConsumers: ReadCommand = read("xinfo|consumers", STREAM, {
  summary: "Returns information about the consumers of a group",
  history: [["7.2.0", "Added the `inactive` field."]],
  keySpecs: [keyAt(2, "RO", "access")],
  syntax: "key group",
  tips: ["nondeterministic_output"],
  cost: consumersInfoCost,
  run(context) {
    const { keyspace, nowMs, reply } = context;
    if (!openStreamOfInfo(context)) return;
    const { group, head } = keyspace.streams;
    if (!openGroup(context, head.ref, 3)) return reply.error(noGroupOfKey(context, 2, 3));
    const { consumers } = group.record;
    const hasInactive = !context.olderRedis?.lacksActiveTime;
    reply.array(consumers.count);
    for (let rank = 0; rank < consumers.count; rank += 1) {
      const name = group.consumerAt(rank);
      reply.map(hasInactive ? 4 : 3);
      reply.bulkText("name");
      reply.bulkRange(name.buffer, name.start, name.end);
      reply.bulkText("pending");
      reply.integer(group.ownedCount(group.consumer.number));
      reply.bulkText("idle");
      reply.integer(Math.max(nowMs - group.consumer.seenAtMs, 0));
      if (!hasInactive) continue;
      const { activeAtMs } = group.consumer;
      reply.bulkText("inactive");
      reply.integer(activeAtMs < 0 ? -1 : Math.max(nowMs - activeAtMs, 0));
    }
  },
});

const xinfoHelp: ReadCommand = read("xinfo|help", STREAM, {
  summary: "Returns help text for the subcommands",
  flags: ["loading", "stale"],
  cost: basicCost,
  run(context) {
    replyHelp(context, "XINFO", [
      "CONSUMERS <key> <groupname>",
      "    Show consumers of <groupname>.",
      "GROUPS <key>",
      "    Show the stream consumer groups.",
      "STREAM <key> [FULL [COUNT <count>]",
      "    Show information about the stream.",
    ]);
  },
});

export const xinfo: ContainerCommand = container("xinfo", "stream", {
  summary: "A container for commands that describe streams",
  since: "5.0.0",
  subcommands: [xinfoConsumers, xinfoGroups, xinfoHelp, xinfoStream],
});
