/** Serves a blocked XREADGROUP with the new or released entries of one stream. */
import { StreamId, ValueType } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { collectionAt } from "../blocking-pops.ts";
import { deliverAvailable, deliverNew, replyDelivery } from "./group-delivery.ts";
import { closeGroup, openGroup, openStream, noGroup } from "./open-stream.ts";
import { readOptions } from "./read-options.ts";
import { replyKeys } from "./reply-streams.ts";
import { touchConsumer } from "./group-changes.ts";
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
  const released = options.claimIdleMs === null ? 0 : countReleased(context, enough);
  start.copyOf(group.record.lastId);
  if (head.lastId.compare(start) <= 0) return released;
  start.increment();
  return released + range.count(start, last, Math.min(enough, COUNTED_ENTRIES_MAX));
}

/** Counts the released entries of the open group that have not been deleted, up to `enough`. */
function countReleased({ keyspace: { streams } }: WriteContext, enough: number): number {
  const { head, group } = streams;
  let count = 0;
  start.copyOf(head.firstId);
  for (let left = COUNTED_ENTRIES_MAX; left > 0 && count < enough; left--) {
    if (!group.seekReleased(start)) break;
    if (streams.has(start.copyOf(group.pendingId))) count++;
    if (!start.increment()) break;
  }
  return count;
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
  const delivery =
    options.claimIdleMs !== null && countReleased(context, 1) > 0
      ? deliverAvailable(context, options, index, true).delivery
      : deliverNew(context, options, index);
  if (delivery === null) {
    touchConsumer(context, index, options.group + 1);
    closeGroup(context, options.group);
  }
  replyKeys(context, [{ keyIndex: index }], () => {
    if (delivery === null) reply.array(0);
    else replyDelivery(context, options, delivery);
  });
}
