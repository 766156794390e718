/** A consumer group with its pending entries and consumers, for XINFO STREAM FULL. */
import { StreamId, UNKNOWN_READ } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { replyIfKnown } from "./info-stream.ts";
import { replyId } from "./stream-id-text.ts";
import { lagOf } from "./stream-lag.ts";

const FIRST_ID = new StreamId();

/** Replies with the group at `rank`. Each pending list is limited to `most` entries. */
export function replyGroupInFull(context: KeyContext, rank: number, most: number): void {
  const { keyspace, reply } = context;
  const { head, group } = keyspace.streams;
  const name = group.openAt(rank);
  const { record } = group;
  const showsReleased = !context.olderRedis?.hidesReleasedCount;
  reply.map(showsReleased ? 8 : 7);
  reply.bulkText("name");
  reply.bulkRange(name.buffer, name.start, name.end);
  reply.bulkText("last-delivered-id");
  replyId(reply, record.lastId);
  reply.bulkText("entries-read");
  replyIfKnown(reply, record.entriesRead === UNKNOWN_READ ? null : record.entriesRead);
  reply.bulkText("lag");
  replyIfKnown(reply, lagOf(head, record));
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
