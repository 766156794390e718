import { StreamId } from "@ferrite/storage";
import { read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { addEffort } from "../effort.ts";
import { NOT_AN_INTEGER, refused, SYNTAX_ERROR } from "../error-texts.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { IdList } from "./id-list.ts";
import { noGroup, openGroup, openStreamToRead } from "./open-stream.ts";
import { parseRangeEnd, parseRangeStart } from "./parse-stream-id.ts";
import { replyId } from "./stream-id-text.ts";
import { pendingCost } from "./costs.ts";
import { integerAt } from "../arguments/integer.ts";

export const xpending: ReadCommand = read("xpending", "stream", {
  summary: "Returns the pending entries of a consumer group",
  complexity:
    "O(N) in the entries returned and, for the summary, the consumers; O(M) for M entries " +
    "scanned with `IDLE`",
  since: "5.0.0",
  syntax:
    "key group [filters: [IDLE min-idle-time:integer]@6.2.0 start end count:integer [consumer]]",
  history: [["6.2.0", "Added the `IDLE` option and exclusive ranges."]],
  tips: ["nondeterministic_output"],
  cost: pendingCost,
  run(context) {
    const { argv, reply } = context;
    const isSummary = argv.count === 3;
    if (!isSummary && (argv.count < 6 || argv.count > 9)) return reply.error(SYNTAX_ERROR);
    const filter = isSummary ? null : readFilter(context);
    if (!isSummary && filter === null) return;
    const ref = openStreamToRead(context, 1);
    if (ref === OTHER_TYPE) return;
    if (!openGroup(context, ref, 2)) reply.error(noGroup(context, 1, 2));
    else if (filter === null) replySummary(context);
    else replyPending(context, filter);
  },
});

const from = new StreamId();
const to = new StreamId();

/** Selects among the pending entries between `from` and `to`. */
interface Filter {
  readonly minIdleMs: number;
  readonly most: number;
  /** The index of the consumer argument, or 0. */
  readonly consumer: number;
}

/** The effort of visiting one pending entry, and one consumer. */
const PENDING_STEPS = 12;
const CONSUMER_STEPS = 64;

/** Returns null after an error reply. */
function readFilter(context: KeyContext): Filter | null {
  const { argv, reply } = context;
  const hasIdle = argv.isWord(3, "IDLE");
  const start = hasIdle ? 5 : 3;
  const minIdleMs = hasIdle ? integerAt(argv, 4) : 0;
  if (Number.isNaN(minIdleMs)) return refused(reply, NOT_AN_INTEGER);
  if (hasIdle && argv.count < 8) return refused(reply, SYNTAX_ERROR);
  const count = integerAt(argv, start + 2);
  if (Number.isNaN(count)) return refused(reply, NOT_AN_INTEGER);
  if (!parseRangeStart(context, start, from) || !parseRangeEnd(context, start + 1, to)) return null;
  const consumer = start + 3 < argv.count ? start + 3 : 0;
  return { minIdleMs, most: Math.max(count, 0), consumer };
}

function replySummary({ keyspace, reply }: KeyContext): void {
  const { group } = keyspace.streams;
  const { pending, consumers } = group.record;
  reply.array(4);
  reply.integer(pending.count);
  if (pending.count === 0) {
    reply.nullBulk();
    reply.nullBulk();
    reply.nullArray();
    return;
  }
  group.seekPending(from.toFirst());
  replyId(reply, group.pendingId);
  group.seekLastPending();
  replyId(reply, group.pendingId);
  const busy: number[] = [];
  addEffort(consumers.count * CONSUMER_STEPS);
  for (let rank = 0; rank < consumers.count; rank += 1) {
    group.consumerAt(rank);
    if (group.ownedCount(group.consumer.number) > 0) busy.push(rank);
  }
  reply.array(busy.length);
  for (const rank of busy) {
    const name = group.consumerAt(rank);
    reply.array(2);
    reply.bulkRange(name.buffer, name.start, name.end);
    reply.bulkText(String(group.ownedCount(group.consumer.number)));
  }
}

function replyPending(context: KeyContext, filter: Filter): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { group } = keyspace.streams;
  if (filter.consumer !== 0 && !group.findConsumer(new ArgumentRange().set(argv, filter.consumer)))
    return reply.array(0);
  const ids = collect(context, filter);
  reply.array(ids.count);
  for (let place = 0; place < ids.count; place += 1) {
    const id = ids.at(place);
    group.findPending(id);
    const { consumer, deliveredAtMs, deliveries, isReleased } = group.pending;
    const name = group.nameOf(consumer);
    reply.array(4);
    replyId(reply, id);
    reply.bulkRange(name.buffer, name.start, name.end);
    reply.integer(isReleased ? -1 : Math.max(nowMs - deliveredAtMs, 0));
    reply.integer(deliveries);
  }
}

function collect({ keyspace, nowMs }: KeyContext, filter: Filter): IdList {
  const { group } = keyspace.streams;
  const ids = new IdList();
  const owner = filter.consumer === 0 ? 0 : group.consumer.number;
  let isThere = owner === 0 ? group.seekPending(from) : group.seekOwned(owner, from);
  while (isThere && ids.count < filter.most && group.pendingId.compare(to) <= 0) {
    addEffort(PENDING_STEPS);
    const idleMs = group.pending.idleMs(nowMs);
    if (filter.minIdleMs === 0 || idleMs >= filter.minIdleMs) ids.add(group.pendingId);
    isThere = owner === 0 ? group.nextPending() : group.nextOwned(owner);
  }
  return ids;
}
