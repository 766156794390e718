/** The single draft that all HyperLogLog writes reuse. It carries no state between commands. */
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { resizeValue } from "../string/value.ts";
import { HyperLogLogDraft } from "./draft.ts";

const shared = new HyperLogLogDraft();

/** Loads the value of `ref`, or an empty HyperLogLog for 0. Returns null if the value is too long to be valid. */
export function takeDraft({ keyspace }: KeyContext, ref: EntryRef): HyperLogLogDraft | null {
  shared.sparseBytesMax = keyspace.limits.hllSparseBytesMax;
  if (ref === 0) {
    shared.begin();
    return shared;
  }
  const start = keyspace.valueStart(ref);
  const end = start + keyspace.valueLength(ref);
  return shared.load(keyspace.valueBuffer(ref), start, end) ? shared : null;
}

/** Stores the draft in `ref`, keeping its expiry. If `ref` is 0, creates the key at argument `index`. */
export function storeDraft(context: KeyContext, index: number, ref: EntryRef): void {
  const entry = resizeValue(context, index, ref, shared.length);
  const { keyspace } = context;
  shared.bytes.copy(keyspace.valueBuffer(entry), keyspace.valueStart(entry), 0, shared.length);
}
