import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { Digest } from "../digest.ts";
import { canRead, OLDEST_SERVERS, REDIS_8_12 } from "../../rdb/file-writer.ts";
import { EXPIRING_SET } from "../../rdb/value-reader.ts";
import type { DumpOptions, ValueTypeSpec } from "../value-type-spec.ts";

const RDB_SET = 2;

export const setType: ValueTypeSpec = {
  name: "set",
  redisType: 2,
  encoding: ({ sets }, ref) => sets.encodingName(ref),
  length: ({ sets }, ref) => sets.open(ref, 0).length,
  sizeInScripts: ({ sets }, ref) => sets.open(ref, 0).length,
  digest: digestSet,
  rdb: {
    forms: { [RDB_SET]: OLDEST_SERVERS, [EXPIRING_SET]: REDIS_8_12 },
    dump: writeSet,
    newExporter: null,
  },
  nouns: ["set", "sets"],
};

function digestSet({ sets }: KeyspaceApi, ref: EntryRef, digest: Digest, nowMs: number): void {
  const set = sets.open(ref, nowMs);
  while (set.next()) digest.add(set.buffer.subarray(set.start, set.end));
}

function writeSet(
  { sets }: KeyspaceApi,
  ref: EntryRef,
  output: ValueOutput,
  { nowMs, target, onOmitted }: DumpOptions,
): void {
  let earliestMs = Infinity;
  for (const set = sets.open(ref, nowMs); set.isExpiring && set.next();)
    earliestMs = Math.min(earliestMs, set.currentDeadlineMs || Infinity);
  const hasDeadlines = earliestMs < Infinity && canRead(target, REDIS_8_12);
  if (earliestMs < Infinity && !hasDeadlines) onOmitted?.("memberExpiry");
  const set = sets.open(ref, nowMs);
  output.byte(hasDeadlines ? EXPIRING_SET : RDB_SET);
  if (hasDeadlines) output.int64(earliestMs);
  output.length(set.length);
  while (set.next()) {
    // As for a hash, Redis stores the offset from the earliest expiry plus 1, or 0 for no expiry.
    if (hasDeadlines)
      output.length(set.currentDeadlineMs && set.currentDeadlineMs - earliestMs + 1);
    output.string(set.buffer, set.start, set.end);
  }
}
