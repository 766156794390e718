import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { Digest } from "../digest.ts";
import { canRead, OLDEST_SERVERS, VALKEY_9 } from "../../rdb/file-writer.ts";
import { VALKEY_EXPIRING_HASH } from "../../rdb/value-reader.ts";
import type { DumpOptions, ValueTypeSpec } from "../value-type-spec.ts";

const RDB_HASH = 4;
const RDB_EXPIRING_HASH = 24;

export const hashType: ValueTypeSpec = {
  name: "hash",
  redisType: 4,
  encoding: ({ hashes }, ref) => hashes.encodingName(ref),
  length: ({ hashes }, ref) => {
    // Expired fields count until they are removed.
    hashes.open(ref, 0);
    return hashes.length;
  },
  sizeInScripts: () => 0,
  digest: digestHash,
  rdb: {
    forms: {
      [RDB_HASH]: OLDEST_SERVERS,
      [RDB_EXPIRING_HASH]: { redis: 704 },
      [VALKEY_EXPIRING_HASH]: VALKEY_9,
    },
    dump: writeHash,
    newExporter: null,
  },
  nouns: ["hash with expiring fields", "hashes with expiring fields"],
};

function digestHash({ hashes }: KeyspaceApi, ref: EntryRef, digest: Digest, nowMs: number): void {
  hashes.open(ref, nowMs);
  hashes.begin();
  while (hashes.next()) {
    const pair = digest.part();
    pair.append(hashes.buffer.subarray(hashes.fieldStart, hashes.fieldEnd));
    pair.append(hashes.buffer.subarray(hashes.valueStart, hashes.valueEnd));
    digest.add(pair.bytes);
  }
}

function writeHash(
  { hashes }: KeyspaceApi,
  ref: EntryRef,
  output: ValueOutput,
  { nowMs, target }: DumpOptions,
): void {
  hashes.open(ref, nowMs);
  let earliestMs = Infinity;
  while (hashes.isExpiring && hashes.next())
    earliestMs = Math.min(earliestMs, hashes.currentDeadlineMs || Infinity);
  const isExpiring = earliestMs < Infinity;
  const expiringForm = canRead(target, VALKEY_9) ? VALKEY_EXPIRING_HASH : RDB_EXPIRING_HASH;
  const form = isExpiring ? expiringForm : RDB_HASH;
  output.byte(form);
  if (form === RDB_EXPIRING_HASH) output.int64(earliestMs);
  output.length(hashes.length);
  hashes.begin();
  while (hashes.next()) {
    const deadlineMs = hashes.currentDeadlineMs;
    // Redis stores the offset from the earliest expiry plus 1, or 0 for no expiry.
    if (form === RDB_EXPIRING_HASH)
      output.length(deadlineMs === 0 ? 0 : deadlineMs - earliestMs + 1);
    output.string(hashes.buffer, hashes.fieldStart, hashes.fieldEnd);
    output.string(hashes.buffer, hashes.valueStart, hashes.valueEnd);
    if (form === VALKEY_EXPIRING_HASH) output.int64(deadlineMs === 0 ? -1 : deadlineMs);
  }
}
