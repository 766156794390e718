/** Writes the value of a key as Redis does: what DUMP answers, and what stands in RDB files. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import { writeStream } from "./dumped-stream.ts";
import { writeVectorSet } from "./dumped-vector-set.ts";

/** The plainest form of each type, which every Redis from 5 on reads (streams: from 7.0 on). */
const STRING = 0;
const LIST = 1;
const SET = 2;
const HASH = 4;
const SORTED_SET = 5;
/** Redis 7.4. */
const EXPIRING_HASH = 24;

/** Whether such a value can be packed. A Redis reads all of them but vector sets, which have no graph here (`linked-vector-set.ts`). */
export function isDumpable(type: ValueType): boolean {
  return type <= ValueType.Stream || type === ValueType.VectorSet;
}

/** Type and value, of an entry that lives at `nowMs`. Only where `isDumpable`. */
export function writeDumpedValue(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  nowMs: number,
  output: ValueOutput,
): void {
  const type = keyspace.type(ref);
  if (type === ValueType.String) {
    const start = keyspace.valueStart(ref);
    output.byte(STRING);
    output.string(keyspace.valueBuffer(ref), start, start + keyspace.valueLength(ref));
  } else if (type === ValueType.List) {
    writeList(keyspace, ref, output);
  } else if (type === ValueType.Set) {
    writeSet(keyspace, ref, output);
  } else if (type === ValueType.SortedSet) {
    writeSortedSet(keyspace, ref, output);
  } else if (type === ValueType.Hash) {
    writeHash(keyspace, ref, nowMs, output);
  } else if (type === ValueType.Stream) {
    writeStream(keyspace, ref, output);
  } else {
    keyspace.vectorSets.open(ref);
    writeVectorSet(keyspace.vectorSets, output);
  }
}

function writeList({ lists }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const length = lists.length(ref);
  output.byte(LIST);
  output.length(length);
  lists.read(ref, 0, length, {
    bulkRange: (buffer, start, end) => output.string(buffer, start, end),
  });
}

function writeSet({ sets }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const set = sets.open(ref);
  output.byte(SET);
  output.length(set.length);
  while (set.next()) output.string(set.buffer, set.start, set.end);
}

function writeSortedSet({ sortedSets }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  const length = sortedSets.length(ref);
  const members = sortedSets.walk(ref, 0, length, false);
  output.byte(SORTED_SET);
  output.length(length);
  while (members.next()) {
    output.string(members.buffer, members.start, members.end);
    output.double(members.score);
  }
}

function writeHash(
  { hashes }: KeyspaceApi,
  ref: EntryRef,
  nowMs: number,
  output: ValueOutput,
): void {
  hashes.open(ref, nowMs);
  const deadlines = hashes.haveDeadlines ? deadlinesOf(hashes) : [];
  const earliestMs = deadlines.reduce(
    (least, at) => (at > 0 ? Math.min(least, at) : least),
    Infinity,
  );
  const isExpiring = earliestMs < Infinity;
  output.byte(isExpiring ? EXPIRING_HASH : HASH);
  if (isExpiring) {
    const time = Buffer.alloc(8);
    time.writeBigInt64LE(BigInt(earliestMs));
    output.raw(time);
  }
  output.length(hashes.length);
  hashes.begin();
  for (let rank = 0; hashes.next(); rank += 1) {
    // How much later than the first one, plus 1; 0 for never.
    if (isExpiring) output.length(deadlines[rank] === 0 ? 0 : deadlines[rank] - earliestMs + 1);
    output.string(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    output.string(hashes.buffer, hashes.valueStart, hashes.valueEnd);
  }
}

/** By the order of the fields. */
function deadlinesOf(hashes: KeyspaceApi["hashes"]): number[] {
  const names: Buffer[] = [];
  while (hashes.next()) {
    names.push(Buffer.from(hashes.buffer.subarray(hashes.fieldStart, hashes.fieldEnd)));
  }
  return names.map((name) => (hashes.find(name, 0, name.length) ? hashes.deadlineMs : 0));
}
