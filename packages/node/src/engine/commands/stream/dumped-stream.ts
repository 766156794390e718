/**
 * Serializes a stream in Redis's RDB format (see `engine/rdb/stream-reader.ts`): listpacks of entries, each keyed by its
 * first ID, then the consumer groups, and then the idempotent IDs. A higher type number adds parts to the layout.
 */
import { StreamId, type EntryRef, type KeyspaceApi, type Streams } from "@ferrite/storage";
import { ListpackOutput } from "../../rdb/packed-rows.ts";
import {
  STREAM_5_0,
  STREAM_7_0,
  STREAM_7_2,
  STREAM_8_6,
  STREAM_8_8,
} from "../../rdb/stream-reader.ts";
import { canRead, OLDEST_SERVERS, type RdbTarget } from "../../rdb/file-writer.ts";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { DumpOptions, RdbSpec } from "../value-type-spec.ts";

const FIRST_ID = new StreamId();

export const STREAM_FORMS: RdbSpec["forms"] = {
  [STREAM_5_0]: OLDEST_SERVERS,
  [STREAM_7_0]: { ...OLDEST_SERVERS, redis: 700 },
  [STREAM_7_2]: { ...OLDEST_SERVERS, redis: 702 },
  [STREAM_8_6]: { redis: 806 },
  [STREAM_8_8]: { redis: 808 },
};
const ENTRIES_MAX = 100;
const HAS_OWN_FIELDS = 0;
const NO_NAME = { buffer: Buffer.alloc(0), start: 0, end: 0 };

export function writeStream(
  { streams }: KeyspaceApi,
  ref: EntryRef,
  output: ValueOutput,
  { target, idempotentIdsAtMs, onOmitted }: DumpOptions,
): void {
  streams.open(ref);
  const { head, idempotentIds } = streams;
  const producers = idempotentIdsAtMs === null ? [] : idempotentIds.producers(idempotentIdsAtMs);
  const isIdempotent =
    producers.length > 0 || (idempotentIdsAtMs !== null && idempotentIds.hasOwnLimits);
  const hasReleased = hasReleasedEntries(streams);
  const neededForm = hasReleased ? STREAM_8_8 : isIdempotent ? STREAM_8_6 : STREAM_7_0;
  const form =
    target.version === Infinity && canRead(target, STREAM_FORMS[neededForm])
      ? neededForm
      : newestForm(target);
  if (form < STREAM_8_8 && hasReleased) onOmitted?.("releasedEntries");
  if (form < STREAM_8_6 && producers.length > 0) onOmitted?.("idempotentIds");
  output.byte(form);
  output.length(Math.ceil(head.length / ENTRIES_MAX));
  streams.range.openForwards(new StreamId());
  for (let written = 0; written < head.length; written += ENTRIES_MAX) {
    writeNode(streams, Math.min(ENTRIES_MAX, head.length - written), output);
  }
  output.length(head.length);
  writeId(head.lastId, output);
  if (form >= STREAM_7_0) {
    writeId(head.firstId, output);
    writeId(head.maxDeletedId, output);
    output.length(BigInt.asUintN(64, BigInt(head.added)));
  }
  output.length(head.groups.count);
  for (let rank = 0; rank < head.groups.count; rank += 1) writeGroup(streams, rank, form, output);
  if (form < STREAM_8_6) return;
  const { durationSeconds, idsPerProducerMax, added, duplicates } = idempotentIds.summary();
  for (const number of [durationSeconds, idsPerProducerMax, producers.length])
    output.length(number);
  for (const { name, ids } of producers) {
    output.string(name);
    output.length(ids.length);
    for (const { id, entryId } of ids) {
      output.string(id);
      writeId({ buffer: entryId }, output);
    }
  }
  for (const counter of [added, duplicates])
    output.length(idempotentIdsAtMs === null ? 0 : counter);
}

function newestForm(target: RdbTarget): number {
  return Object.keys(STREAM_FORMS)
    .map(Number)
    .findLast((form) => canRead(target, STREAM_FORMS[form]))!;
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

function writeId(id: Pick<StreamId, "buffer">, output: ValueOutput): void {
  output.length(id.buffer.readBigUInt64BE(0));
  output.length(id.buffer.readBigUInt64BE(8));
}

function writeGroup({ group }: Streams, rank: number, form: number, output: ValueOutput): void {
  const { buffer, start, end } = group.openAt(rank);
  output.string(buffer, start, end);
  const { record } = group;
  writeId(record.lastId, output);
  if (form >= STREAM_7_0) output.length(BigInt.asUintN(64, BigInt(record.entriesRead)));
  output.length(record.pending.count);
  const released: (readonly [sequence: number, id: Buffer])[] = [];
  for (let isThere = group.seekPending(FIRST_ID); isThere; isThere = group.nextPending()) {
    output.raw(group.pendingId.buffer);
    if (group.pending.isReleased)
      released.push([group.pending.deliveredAtMs, Buffer.from(group.pendingId.buffer)]);
    output.int64(group.pending.reportedAtMs);
    output.length(BigInt.asUintN(64, BigInt(group.pending.deliveries)));
  }
  const releasedIds = released.toSorted(([one], [other]) => one - other).map(([, id]) => id);
  writeConsumers(group, form, form < STREAM_8_8 ? releasedIds : [], output);
  if (form < STREAM_8_8) return;
  output.length(releasedIds.length);
  for (const id of releasedIds) output.raw(id);
}

/**
 * Before Redis 8.8, every pending entry has an owner. `ownerless` entries therefore go to the consumer with the empty
 * name, from which any other can claim them at once.
 */
function writeConsumers(
  group: Streams["group"],
  form: number,
  ownerless: readonly Buffer[],
  output: ValueOutput,
): void {
  const addsOwner = ownerless.length > 0 && !group.findConsumer(NO_NAME);
  const { count } = group.record.consumers;
  output.length(count + Number(addsOwner));
  for (let rank = addsOwner ? -1 : 0; rank < count; rank += 1) {
    const { buffer, start, end } = rank < 0 ? NO_NAME : group.consumerAt(rank);
    output.string(buffer, start, end);
    const { number, seenAtMs, activeAtMs } = group.consumer;
    output.int64(rank < 0 ? 0 : seenAtMs);
    if (form >= STREAM_7_2) output.int64(rank < 0 ? -1 : activeAtMs);
    const adopted = start === end ? ownerless : [];
    output.length((rank < 0 ? 0 : group.ownedCount(number)) + adopted.length);
    if (rank >= 0) group.forEachOwnedId(number, (id) => output.raw(id.buffer));
    for (const id of adopted) output.raw(id);
  }
}
