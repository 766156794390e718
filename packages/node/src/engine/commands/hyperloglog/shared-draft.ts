/** The one draft that commands change HyperLogLogs in. It holds nothing between two commands. */
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { resizeValue } from "../string/value.ts";
import { HyperLogLogDraft } from "./draft.ts";

const shared = new HyperLogLogDraft();

/** A copy of the value of `ref`, or an empty one for 0. Null when it is too long to be whole. */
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

/** Makes the draft the value of `ref`, or for 0 of a new key, which is argument `index`. An expiry stays. */
export function storeDraft(context: KeyContext, index: number, ref: EntryRef): void {
  const entry = resizeValue(context, index, ref, shared.length);
  const { keyspace } = context;
  shared.bytes.copy(keyspace.valueBuffer(entry), keyspace.valueStart(entry), 0, shared.length);
}
