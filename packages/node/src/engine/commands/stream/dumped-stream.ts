/**
 * Serializes a stream in the RDB format of Redis 7.0 (see `engine/rdb/stream-reader.ts`): listpacks of entries, each
 * keyed by its first ID, and then the consumer groups. Only a stream with released entries needs the format of Redis 8.8.
 */
import { StreamId, type EntryRef, type KeyspaceApi, type Streams } from "@ferrite/storage";
import { ListpackOutput } from "../../rdb/listpack-output.ts";
import { STREAM_8_8 } from "../../rdb/stream-reader.ts";
import type { ValueOutput } from "../../rdb/value-output.ts";

const FIRST_ID = new StreamId();

export const RDB_STREAM = 19;
const ENTRIES_MAX = 100;
const HAS_OWN_FIELDS = 0;

export function writeStream({ streams }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  streams.open(ref);
  const { head } = streams;
  const is88 = hasReleasedEntries(streams);
  output.byte(is88 ? STREAM_8_8 : RDB_STREAM);
  output.length(Math.ceil(head.length / ENTRIES_MAX));
  streams.range.openForwards(new StreamId());
  for (let written = 0; written < head.length; written += ENTRIES_MAX) {
    writeNode(streams, Math.min(ENTRIES_MAX, head.length - written), output);
  }
  output.length(head.length);
  writeId(head.lastId, output);
  writeId(head.firstId, output);
  writeId(head.maxDeletedId, output);
  output.length(BigInt.asUintN(64, BigInt(head.added)));
  output.length(head.groups.count);
  for (let rank = 0; rank < head.groups.count; rank += 1) writeGroup(streams, rank, is88, output);
  if (!is88) return;
  // The settings of idempotent writes, no producers, and two counters.
  const { durationSeconds, idsPerProducerMax } = streams.idempotentIds.summary();
  for (const number of [durationSeconds, idsPerProducerMax, 0, 0, 0]) output.length(number);
}

function hasReleasedEntries({ head, group }: Streams): boolean {
  for (let rank = 0; rank < head.groups.count; rank += 1) {
    group.openAt(rank);
    if (group.releasedCount > 0) return true;
  }
  return false;
}

/** The listpack's master entry has no fields, so each entry carries its own. */
function writeNode({ range }: Streams, count: number, output: ValueOutput): void {
  const row = new ListpackOutput();
  const first = new StreamId();
  for (const number of [count, 0, 0, 0]) row.integer(number);
  for (let place = 0; place < count; place += 1) {
    range.next();
    const { entry } = range;
    if (place === 0) first.copyOf(entry.id);
    row.integer(HAS_OWN_FIELDS);
    row.integer(above(entry.id, first, 0));
    row.integer(above(entry.id, first, 8));
    const { fieldCount } = entry;
    row.integer(fieldCount);
    for (let field = 0; field < fieldCount; field += 1) {
      entry.nextField();
      row.string(entry.buffer, entry.fieldStart, entry.fieldEnd);
      row.string(entry.valueBuffer, entry.valueStart, entry.valueEnd);
    }
    // The entry's lp-count: flags, two ID halves, the field count, and the fields and values.
    row.integer(4 + 2 * fieldCount);
  }
  output.length(first.end);
  output.raw(first.buffer);
  const packed = row.finish();
  output.length(packed.length);
  output.raw(packed);
}

/** The difference between the 64-bit halves at offset `at` of an ID and of `base`. It wraps around, as in Redis. */
function above({ buffer }: StreamId, { buffer: base }: StreamId, at: number): number | bigint {
  return buffer.readUInt32BE(at) === base.readUInt32BE(at)
    ? buffer.readUInt32BE(at + 4) - base.readUInt32BE(at + 4)
    : BigInt.asIntN(64, buffer.readBigUInt64BE(at) - base.readBigUInt64BE(at));
}

function writeId(id: StreamId, output: ValueOutput): void {
  output.length(id.buffer.readBigUInt64BE(0));
  output.length(id.buffer.readBigUInt64BE(8));
}

function writeGroup({ group }: Streams, rank: number, is88: boolean, output: ValueOutput): void {
  const { buffer, start, end } = group.openAt(rank);
  output.string(buffer, start, end);
  const { record } = group;
  writeId(record.lastId, output);
  output.length(BigInt.asUintN(64, BigInt(record.entriesRead)));
  output.length(record.pending.count);
  const released: (readonly [sequence: number, id: Buffer])[] = [];
  for (let isThere = group.seekPending(FIRST_ID); isThere; isThere = group.nextPending()) {
    output.raw(group.pendingId.buffer);
    if (group.pending.isReleased)
      released.push([group.pending.deliveredAtMs, Buffer.from(group.pendingId.buffer)]);
    writeTime(group.pending.reportedAtMs, output);
    output.length(BigInt.asUintN(64, BigInt(group.pending.deliveries)));
  }
  output.length(record.consumers.count);
  for (let each = 0; each < record.consumers.count; each += 1)
    writeConsumer(group, each, is88, output);
  if (!is88) return;
  output.length(released.length);
  for (const [, id] of released.toSorted(([one], [other]) => one - other)) output.raw(id);
}

function writeConsumer(
  group: Streams["group"],
  rank: number,
  is88: boolean,
  output: ValueOutput,
): void {
  const { buffer, start, end } = group.consumerAt(rank);
  output.string(buffer, start, end);
  const { number, seenAtMs, activeAtMs } = group.consumer;
  writeTime(seenAtMs, output);
  if (is88) writeTime(activeAtMs, output);
  output.length(group.ownedCount(number));
  group.forEachOwnedId(number, (id) => output.raw(id.buffer));
}

function writeTime(ms: number, output: ValueOutput): void {
  output.signed(ms | 0, 4);
  output.signed(Math.floor(ms / 2 ** 32), 4);
}
