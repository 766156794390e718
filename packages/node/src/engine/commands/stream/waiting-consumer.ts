/** Serves a blocked XREADGROUP with the new entries of one stream. */
import { StreamId, ValueType } from "@ferrite/storage";
import { LEVEL_0_1 } from "../../feature-level.ts";
import type { WriteContext } from "../command.ts";
import { collectionAt } from "../blocking-pops.ts";
import { deliverNew, replyDelivery } from "./group-delivery.ts";
import { closeGroup, openGroup, openStream, noGroup } from "./open-stream.ts";
import { readOptions } from "./read-options.ts";
import { replyKeys } from "./reply-streams.ts";
import { touchConsumer } from "./touch-consumer.ts";
import { OTHER_TYPE } from "../lookup.ts";

/** The most entries that are counted to decide how many consumers to wake. The others are woken after these are served. */
const COUNTED_ENTRIES_MAX = 1000;

const start = new StreamId();
const last = new StreamId().toLast();

/** Implements `WaitingWrite.stock`. */
export function newEntriesFor(context: WriteContext, index: number, enough: number): number {
  const { head, group, range } = context.keyspace.streams;
  const options = readOptions(context, true)!;
  if (collectionAt(context, index, ValueType.Stream) === 0) return Infinity;
  if (!openGroup(context, openStream(context, index), options.group)) return Infinity;
  start.copyOf(group.record.lastId);
  if (head.lastId.compare(start) <= 0) return 0;
  start.increment();
  const count = range.count(start, last, Math.min(enough, COUNTED_ENTRIES_MAX));
  // From this feature level on, an entry that was added and deleted again wakes no consumer.
  return context.featureLevel < LEVEL_0_1 ? Math.max(1, count) : count;
}

export function serveConsumer(context: WriteContext, index: number): void {
  const { reply } = context;
  const options = readOptions(context, true)!;
  const isStream = collectionAt(context, index, ValueType.Stream) !== 0;
  if (!isStream || !openGroup(context, openStream(context, index), options.group)) {
    // The errors are those of a new request.
    if (openStream(context, index) === OTHER_TYPE) return;
    return reply.error(`${noGroup(context, index, options.group)} in XREADGROUP with GROUP option`);
  }
  const delivery = deliverNew(context, options, index);
  if (delivery === null) {
    touchConsumer(context, index, options.group + 1);
    closeGroup(context, options.group);
  }
  replyKeys(context, [{ keyIndex: index }], () => {
    if (delivery === null) reply.array(0);
    else replyDelivery(context, options, delivery);
  });
}
