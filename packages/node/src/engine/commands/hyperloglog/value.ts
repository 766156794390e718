/** Validates and reads HyperLogLog values in the keyspace. */
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { NOT_A_STRING } from "../string/value.ts";
import { countDense, type RegisterUnion } from "./dense-registers.ts";
import {
  DENSE,
  DENSE_BYTES,
  ENCODING_AT,
  HEADER_BYTES,
  SPARSE,
  STALE,
  STALE_AT,
  ESTIMATE_AT,
} from "./layout.ts";
import { visitRuns } from "./sparse-runs.ts";

/** Returned after a WRONGTYPE reply. */
export const NOT_A_HYPERLOGLOG: EntryRef = NOT_A_STRING;

/** Passes on the result of a string lookup, or returns `NOT_A_HYPERLOGLOG` after an error reply. */
export function requireHyperLogLog(context: KeyContext, ref: EntryRef): EntryRef {
  if (ref === 0 || ref === NOT_A_STRING || isHyperLogLog(context, ref)) return ref;
  context.reply.error("WRONGTYPE Key is not a valid HyperLogLog string value.");
  return NOT_A_HYPERLOGLOG;
}

function isHyperLogLog({ keyspace }: KeyContext, ref: EntryRef): boolean {
  const length = keyspace.valueLength(ref);
  if (length < HEADER_BYTES) return false;
  const buffer = keyspace.valueBuffer(ref);
  const start = keyspace.valueStart(ref);
  const isNamed =
    buffer[start] === 0x48 &&
    buffer[start + 1] === 0x59 &&
    buffer[start + 2] === 0x4c &&
    buffer[start + 3] === 0x4c;
  const encoding = buffer[start + ENCODING_AT];
  return isNamed && (encoding === SPARSE || (encoding === DENSE && length === DENSE_BYTES));
}

export function isDense({ keyspace }: KeyContext, ref: EntryRef): boolean {
  return keyspace.valueBuffer(ref)[keyspace.valueStart(ref) + ENCODING_AT] === DENSE;
}

/** Returns the cached estimate, or null if it is stale. */
export function cachedEstimate({ keyspace }: KeyContext, ref: EntryRef): number | bigint | null {
  const buffer = keyspace.valueBuffer(ref);
  const start = keyspace.valueStart(ref);
  if ((buffer[start + STALE_AT] & STALE) !== 0) return null;
  let estimate = 0;
  for (let at = start + STALE_AT; at >= start + ESTIMATE_AT; at--) {
    estimate = estimate * 256 + buffer[at];
  }
  if (Number.isSafeInteger(estimate)) return estimate;
  const { byteOffset } = buffer;
  return new DataView(buffer.buffer, byteOffset + start + ESTIMATE_AT, 8).getBigInt64(0, true);
}

/** Adds the register values of `ref` to `histogram`. Returns false if the value is corrupt. */
export function countRegisters(
  { keyspace }: KeyContext,
  ref: EntryRef,
  histogram: Int32Array,
): boolean {
  const buffer = keyspace.valueBuffer(ref);
  const start = keyspace.valueStart(ref);
  if (buffer[start + ENCODING_AT] === DENSE) {
    countDense(histogram, buffer, start + HEADER_BYTES);
    return true;
  }
  const end = start + keyspace.valueLength(ref);
  return visitRuns(buffer, start + HEADER_BYTES, end, (value, _first, length) => {
    histogram[value] += length;
  });
}

/** Merges the registers of `ref` into `union`. Returns false if the value is corrupt. */
export function mergeRegisters(
  { keyspace }: KeyContext,
  ref: EntryRef,
  union: RegisterUnion,
): boolean {
  const buffer = keyspace.valueBuffer(ref);
  const start = keyspace.valueStart(ref);
  if (buffer[start + ENCODING_AT] === DENSE) {
    union.addDense(buffer, start + HEADER_BYTES);
    return true;
  }
  const end = start + keyspace.valueLength(ref);
  const highest = union.bytes;
  return visitRuns(buffer, start + HEADER_BYTES, end, (value, first, length) => {
    if (value === 0) return;
    for (let index = first; index < first + length; index++) {
      if (value > highest[index]) highest[index] = value;
    }
  });
}
