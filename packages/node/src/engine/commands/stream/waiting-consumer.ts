/** How XREADGROUP serves a consumer that has waited: with the new entries of one stream. */
import { StreamId, ValueType } from "@ferrite/storage";
import { CORRECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteContext } from "../command.ts";
import { collectionAt } from "../waiting-pops.ts";
import { deliverNew } from "./group-delivery.ts";
import { closeGroup, openGroup, openStream } from "./open-stream.ts";
import { readOptions } from "./read-options.ts";
import { replyForwards } from "./reply-entry.ts";
import { replyKeys } from "./reply-streams.ts";
import { seeConsumer } from "./see-consumer.ts";

const STREAM_GONE = "UNBLOCKED the stream key no longer exists";
const GROUP_GONE = "NOGROUP the consumer group this client was blocked on no longer exists";
/** Entries that are counted to find out for how many consumers there are some; the others hear of the rest when these have theirs. */
const COUNTED_ENTRIES_MAX = 1000;

const start = new StreamId();
const last = new StreamId().toLast();

/** See WaitingWrite.stock. */
export function newEntriesFor(context: WriteContext, index: number, enough: number): number {
  const { head, group, range } = context.keyspace.streams;
  const options = readOptions(context, true)!;
  if (collectionAt(context, index, ValueType.Stream) === 0) return Infinity;
  if (!openGroup(context, openStream(context, index), options.group)) return Infinity;
  start.copyOf(group.record.lastId);
  if (head.lastId.compare(start) <= 0) return 0;
  start.increment();
  const count = range.count(start, last, Math.min(enough, COUNTED_ENTRIES_MAX));
  // An entry that came and went is nothing to be answered with.
  return context.featureLevel < CORRECTIONS_LEVEL ? Math.max(1, count) : count;
}

export function serveConsumer(context: WriteContext, index: number): void {
  const { keyspace, reply } = context;
  const options = readOptions(context, true)!;
  if (collectionAt(context, index, ValueType.Stream) === 0) return reply.error(STREAM_GONE);
  if (!openGroup(context, openStream(context, index), options.group))
    return reply.error(GROUP_GONE);
  const delivery = deliverNew(context, options, index);
  if (delivery === null) {
    seeConsumer(context, index, options.group + 1);
    closeGroup(context, options.group);
  }
  replyKeys(context, [{ keyIndex: index }], () => {
    if (delivery === null) reply.array(0);
    else replyForwards(reply, keyspace, delivery.first!, delivery.ids.count);
  });
}
