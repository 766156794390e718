import { StreamId, ValueType } from "@ferrite/storage";
import { write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { groupQueue } from "../wait-queues.ts";
import {
  deliverAgain,
  deliverAvailable,
  replyDelivery,
  deliverNew,
  type Delivery,
} from "./group-delivery.ts";
import { noGroup, openGroup, openStream, openStreamToRead, closeGroup } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import {
  LIMITS_SYNTAX,
  portionOf,
  readOptions,
  readTimeoutMsOf,
  type ReadOptions,
} from "./read-options.ts";
import { replyKeys } from "./reply-entry.ts";
import { groupReadCost } from "./costs.ts";
import { noteAttempt, touchConsumer } from "./group-changes.ts";
import { collectionAt } from "../blocking-pops.ts";

/** The most entries that are counted to decide how many consumers to wake. The others are woken after these are served. */
const COUNTED_ENTRIES_MAX = 1000;

const start = new StreamId();
const last = new StreamId().toLast();

// Serves a blocked XREADGROUP with the new or released entries of one stream.

/** Implements `WaitingWrite.stock`. */
function newEntriesFor(context: WriteContext, index: number, enough: number): number {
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

function serveConsumer(context: WriteContext, index: number): void {
  const { reply } = context;
  const options = readOptions(context, true)!;
  const isStream = collectionAt(context, index, ValueType.Stream) !== 0;
  if (!isStream || !openGroup(context, openStream(context, index), options.group)) {
    // The errors are those of a new request.
    if (openStream(context, index) === OTHER_TYPE) return;
    return reply.error(`${noGroup(context, index, options.group)} in XREADGROUP with GROUP option`);
  }
  options.allowance?.beginStream(context.argv.length(index));
  const delivery =
    options.claimIdleMs !== null && countReleased(context, 1) > 0
      ? deliverAvailable(context, options, index, true).delivery
      : deliverNew(context, options, index);
  if (delivery === null) {
    touchConsumer(context, index, options.group + 1);
    closeGroup(context, options.group, "xreadgroup", index);
  }
  replyKeys(context, [{ keyIndex: index }], () => {
    if (delivery === null) reply.array(0);
    else replyDelivery(context, options, delivery);
  });
}

export const xreadgroup: WriteCommand = write("xreadgroup", "stream", {
  summary: "Returns new or pending entries for a consumer in a group, optionally blocking",
  differs: "`CLAIM` scans all pending entries of the group",
  complexity: "O(M) for M entries returned; XADD costs O(N) for N clients blocked on the stream",
  since: "5.0.0",
  flags: ["blocking", "movablekeys"],
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom: 4 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 2 },
    },
  ],
  syntax:
    `GROUP <group-block: group consumer> [COUNT count:integer] ${LIMITS_SYNTAX} [BLOCK milliseconds:integer] ` +
    "[CLAIM min-idle-time:integer] [NOACK] STREAMS <streams: key... id...>",
  cost: groupReadCost,
  run: runXreadgroup,
  waits: {
    timeoutMsOf: (argv, featureLevel) => readTimeoutMsOf(argv, true, featureLevel),
    stock: newEntriesFor,
    portionOf,
    serve: serveConsumer,
  },
});

function meaninglessIdText(id: string): string {
  return `ERR The ${id} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The ${id} ID would just return an empty result set.`;
}

/** A client that blocks with CLAIM checks for idle entries at most this often, because each check is a Raft log entry. */
const CLAIM_INTERVAL_MS_MIN = 100;

const from = new StreamId();

function runXreadgroup(context: WriteContext): void {
  const options = readOptions(context, true);
  if (options === null) return;
  for (let place = 0; place < options.streams; place += 1) {
    if (!check(context, options, options.keysFrom + place)) return;
  }
  // A single stream is still open from its check.
  const isOfSeveral = options.streams > 1;
  const line = options.blockMs === null ? undefined : context.line;
  const queue = line === undefined ? "" : groupQueue(context.argv.latin1(options.group));
  const deliveries: Delivery[] = [];
  let nextIdleInMs = Infinity;
  for (let place = 0; place < options.streams; place += 1) {
    const keyIndex = options.keysFrom + place;
    options.allowance?.beginStream(context.argv.length(keyIndex));
    if (options.allowance?.isSpent === true) break;
    if (isOfSeveral) openGroup(context, openStream(context, keyIndex), options.group);
    if (!isNew(context, options, keyIndex)) {
      deliveries.push(deliverAgain(context, options, keyIndex, from));
      continue;
    }
    const hasChanged = noteAttempt(context, keyIndex, options.group + 1);
    const mayRead = line?.isTaken(keyIndex, queue) !== true;
    const found = deliverAvailable(context, options, keyIndex, mayRead);
    // A delivery has closed the group already.
    if (found.delivery !== null) deliveries.push(found.delivery);
    else if (hasChanged) closeGroup(context, options.group, "xreadgroup", keyIndex);
    nextIdleInMs = Math.min(nextIdleInMs, found.nextIdleInMs);
  }
  if (deliveries.length === 0 && line !== undefined) {
    const retryAfterMs = Math.max(nextIdleInMs, CLAIM_INTERVAL_MS_MIN);
    line.join({ first: options.keysFrom, count: options.streams, queue, retryAfterMs });
    return;
  }
  replyKeys(context, deliveries, (delivery) => {
    if (isOfSeveral) openStream(context, delivery.keyIndex);
    replyDelivery(context, options, delivery);
  });
}

/** Validates one stream, group and ID. It runs for all streams before any of them changes. */
function check(context: WriteContext, options: ReadOptions, keyIndex: number): boolean {
  const { argv, reply } = context;
  const ref = openStreamToRead(context, keyIndex);
  if (ref === OTHER_TYPE) return false;
  if (!openGroup(context, ref, options.group)) {
    const text = noGroup(context, keyIndex, options.group);
    reply.error(`${text} in XREADGROUP with GROUP option`);
    return false;
  }
  const index = keyIndex + options.streams;
  if (
    argv.isWord(index, "$") ||
    (argv.isWord(index, "+") && !context.olderRedis?.lacksLastEntryId)
  ) {
    reply.error(meaninglessIdText(argv.latin1(index)));
    return false;
  }
  return argv.isWord(index, ">") || parseId(context, index, from);
}

/** Whether the request asks for new entries. If not, it asks for the consumer's pending entries after `from`. */
function isNew(context: WriteContext, options: ReadOptions, keyIndex: number): boolean {
  const index = keyIndex + options.streams;
  if (context.argv.isWord(index, ">")) return true;
  parseId(context, index, from);
  // Redis represents `>` as the maximum ID, so that ID has the same meaning.
  return from.isLast;
}
