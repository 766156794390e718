/**
 * The changes that XREADGROUP makes to a group: new entries become pending, and redelivered ones get a higher delivery
 * count.
 */
import { StreamId, type EntryPlace, type Counter } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { oneMoreDelivery, deliver, noteProgress, touchConsumer } from "./group-changes.ts";
import { IdList } from "./id-list.ts";
import { closeGroup } from "./open-stream.ts";
import type { ReadOptions } from "./read-options.ts";
import { countRead } from "./stream-lag.ts";
import { replyDelivered, replyEntry, replyForwards } from "./reply-entry.ts";

/** The entries of one stream that are delivered to a consumer. */
export interface Delivery {
  readonly keyIndex: number;
  readonly ids: IdList;
  /** The position of the first entry if the entries are consecutive and all exist; otherwise null. */
  readonly first: EntryPlace | null;
  /** With CLAIM: the entries that were claimed. They come before `ids` in the reply. */
  readonly claimed?: Claimed;
}

interface Claimed {
  readonly ids: IdList;
  /** The state of each entry before it was claimed. */
  readonly before: readonly { readonly idleMs: number; readonly deliveries: Counter }[];
  /** No other entry becomes idle sooner, unless XCLAIM backdates it. */
  readonly nextIdleInMs: number;
}

const start = new StreamId();

function takesMore({ most, allowance }: ReadOptions, ids: IdList): boolean {
  return ids.count < most && allowance?.isSpent !== true;
}

/** Delivers new entries to a consumer of the open group. Returns null if there are none. */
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
  do {
    ids.add(range.entry.id);
    options.allowance?.take(range.entry);
  } while (takesMore(options, ids) && range.next());
  touchConsumer(context, keyIndex, options.group + 1, !options.isAcknowledged);
  const target = { key: keyIndex, group: options.group };
  for (let place = 0; place < ids.count; place += 1) {
    const id = ids.at(place);
    countRead(head, group.record, id, context.featureLevel);
    if (!options.isAcknowledged) deliver(context, target, id, context.nowMs, 1);
  }
  noteProgress(context, keyIndex, options.group);
  closeGroup(context, options.group, "xreadgroup", keyIndex);
  return { keyIndex, ids, first };
}

/** Redelivers the consumer's pending entries after `from`. */
export function deliverAgain(
  context: WriteContext,
  options: ReadOptions,
  keyIndex: number,
  from: StreamId,
): Delivery {
  const { streams } = context.keyspace;
  const { group } = streams;
  const ids = new IdList();
  touchConsumer(context, keyIndex, options.group + 1, false);
  const consumer = group.consumer.number;
  let isMore = from.increment();
  while (isMore && takesMore(options, ids) && group.seekOwned(consumer, from)) {
    from.copyOf(group.pendingId);
    ids.add(from);
    const isThere = streams.has(from);
    options.allowance?.take(isThere ? streams.range.entry : null);
    if (isThere) {
      const deliveries = oneMoreDelivery(context, group.pending.deliveries);
      deliver(context, { key: keyIndex, group: options.group }, from, context.nowMs, deliveries);
    }
    isMore = from.increment();
  }
  closeGroup(context, options.group, "xreadgroup", keyIndex);
  return { keyIndex, ids, first: null };
}

/** Claims the pending entries that have been idle for `minIdleMs`, released ones and then the longest idle first. Deleted entries stay pending, as in Redis. */
function claimIdle(
  context: WriteContext,
  options: ReadOptions,
  keyIndex: number,
  minIdleMs: number,
): Claimed {
  const { keyspace, nowMs } = context;
  const { streams } = keyspace;
  const { group, head } = streams;
  const candidates = new IdList();
  const idleTimes: number[] = [];
  let nextIdleInMs = minIdleMs;
  for (let isThere = group.seekPending(head.firstId); isThere; isThere = group.nextPending()) {
    const idleMs = Math.floor(nowMs) - group.pending.deliveredAtMs;
    if (idleMs < minIdleMs && !group.pending.isReleased) {
      nextIdleInMs = Math.min(nextIdleInMs, minIdleMs - idleMs);
    } else {
      candidates.add(group.pendingId);
      idleTimes.push(idleMs);
    }
  }
  const ids = new IdList();
  const before = [];
  for (const index of [...idleTimes.keys()].toSorted(
    (one, other) => idleTimes[other] - idleTimes[one],
  )) {
    if (!takesMore(options, ids)) break;
    const id = candidates.at(index);
    if (!streams.has(id)) continue;
    options.allowance?.take(streams.range.entry);
    if (ids.count === 0) touchConsumer(context, keyIndex, options.group + 1);
    group.findPending(id);
    const { deliveries, reportedAtMs } = group.pending;
    ids.add(id);
    before.push({ idleMs: Math.floor(nowMs) - reportedAtMs, deliveries });
    const target = { key: keyIndex, group: options.group };
    deliver(context, target, id, nowMs, oneMoreDelivery(context, deliveries));
  }
  if (ids.count > 0) closeGroup(context, options.group, "xreadgroup", keyIndex);
  return { ids, before, nextIdleInMs };
}

/** Replies with the delivered entries of the open stream. With CLAIM, all but a consumer's history also have an idle time and a delivery count. */
export function replyDelivery(
  { keyspace, reply }: WriteContext,
  options: ReadOptions,
  { ids, first, claimed }: Delivery,
): void {
  if (first !== null && options.claimIdleMs === null)
    return replyForwards(reply, keyspace, first, ids.count);
  const { streams } = keyspace;
  const replyWithTimes = (idleMs: number, deliveries: Counter): void => {
    replyEntry(reply, streams.range.entry, 2);
    reply.integer(idleMs);
    reply.integer(deliveries);
  };
  reply.array((claimed?.ids.count ?? 0) + ids.count);
  claimed?.before.forEach(({ idleMs, deliveries }, index) => {
    streams.has(claimed.ids.at(index));
    replyWithTimes(idleMs, deliveries);
  });
  if (first !== null) streams.range.openAt(first);
  for (let index = 0; index < ids.count; index += 1) {
    if (first === null) replyDelivered(reply, keyspace, ids.at(index));
    else if (streams.range.next()) replyWithTimes(0, 0);
  }
}

/** Delivers to a consumer of the open group what `>` selects: entries to claim, and with `mayRead` new ones. */
export function deliverAvailable(
  context: WriteContext,
  options: ReadOptions,
  keyIndex: number,
  mayRead: boolean,
): { readonly delivery: Delivery | null; readonly nextIdleInMs: number } {
  const { claimIdleMs } = options;
  const claimed = claimIdleMs === null ? null : claimIdle(context, options, keyIndex, claimIdleMs);
  const rest = claimed === null ? options : { ...options, most: options.most - claimed.ids.count };
  const delivery =
    mayRead && rest.most > 0 && options.allowance?.isSpent !== true
      ? deliverNew(context, rest, keyIndex)
      : null;
  const nextIdleInMs = claimed?.nextIdleInMs ?? Infinity;
  if (claimed === null || claimed.ids.count === 0) return { delivery, nextIdleInMs };
  return {
    delivery: { keyIndex, ids: new IdList(), first: null, ...delivery, claimed },
    nextIdleInMs,
  };
}
