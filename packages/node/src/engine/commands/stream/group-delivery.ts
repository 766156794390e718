/** What XREADGROUP does to a group before it answers: new entries become pending, old ones count one delivery more. */
import { addCounters, StreamId, type EntryPlace } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { IdList } from "./id-list.ts";
import { closeGroup } from "./open-stream.ts";
import type { ReadOptions } from "./read-options.ts";
import { seeConsumer } from "./see-consumer.ts";
import { countRead } from "./stream-lag.ts";

/** The entries that a consumer gets of one stream. */
export interface Delivery {
  readonly keyIndex: number;
  readonly ids: IdList;
  /** Of the first, where they stand one behind the other in the stream and all are there; else null. */
  readonly first: EntryPlace | null;
}

const start = new StreamId();

/** New entries for a consumer of the group that is open; null when there are none. */
export function deliverNew(
  context: WriteContext,
  options: ReadOptions,
  keyIndex: number,
): Delivery | null {
  const { streams } = context.keyspace;
  const { group, range, head } = streams;
  if (head.lastId.compare(group.record.lastId) <= 0) return null;
  start.copyOf(group.record.lastId).increment();
  range.openForwards(start);
  if (!range.next()) return null;
  const first = range.place;
  const ids = new IdList();
  do ids.add(range.entry.id);
  while (ids.count < options.most && range.next());
  seeConsumer(context, keyIndex, options.group + 1);
  const consumer = group.consumer.number;
  for (let place = 0; place < ids.count; place += 1) {
    const id = ids.at(place);
    countRead(head, group.record, id);
    if (!options.isAcknowledged) group.deliver(id, consumer, context.nowMs, 1);
  }
  closeGroup(context, options.group);
  return { keyIndex, ids, first };
}

/** What the consumer has not acknowledged, behind `from`. */
export function deliverAgain(
  context: WriteContext,
  options: ReadOptions,
  keyIndex: number,
  from: StreamId,
): Delivery {
  const { streams } = context.keyspace;
  const { group } = streams;
  const ids = new IdList();
  seeConsumer(context, keyIndex, options.group + 1);
  const consumer = group.consumer.number;
  let isMore = from.increment();
  while (isMore && ids.count < options.most && group.seekOwned(consumer, from)) {
    from.copyOf(group.pendingId);
    ids.add(from);
    if (streams.has(from)) {
      group.deliver(from, consumer, context.nowMs, addCounters(group.pending.deliveries, 1));
    }
    isMore = from.increment();
  }
  closeGroup(context, options.group);
  return { keyIndex, ids, first: null };
}
