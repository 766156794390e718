/** Replaces a key's value by one whose construction may fail. See `KeyspaceApi.exchange`. */
import type { LiveEntries } from "./live-entries.ts";
import type { ByteRange, EntryRef } from "./ports.ts";

/** A copy of an entry that was temporarily removed from the index. */
interface TakenEntry {
  readonly typeByte: number;
  readonly accessClock: number;
  readonly expireAtMs: number;
  readonly value: Buffer;
}

export function exchangeValue(
  live: LiveEntries,
  ref: EntryRef,
  key: ByteRange,
  build: () => boolean,
): boolean {
  const { observer } = live;
  const old = ref === 0 ? null : takeOut(live, ref);
  let isKept = false;
  live.observer = null;
  try {
    isKept = build();
  } finally {
    if (!isKept) live.remove(key.buffer, key.start, key.end, 0);
    if (old !== null) putBack(live, old, key, isKept);
    live.observer = observer;
  }
  return isKept;
}

/** Removes an entry and returns a copy of it. Its pages are not freed. */
function takeOut(live: LiveEntries, ref: EntryRef): TakenEntry {
  const { entries } = live.store;
  const start = entries.valueStart(ref);
  const value = entries.valueBuffer(ref).subarray(start, start + entries.valueLength(ref));
  const taken = {
    typeByte: entries.typeByte(ref),
    accessClock: entries.accessClock(ref),
    expireAtMs: entries.expireAtMs(ref),
    value: Buffer.from(value),
  };
  live.forget(ref);
  return taken;
}

/** Recreates the entry, either to restore it or, if it was replaced, to delete it together with its pages. */
function putBack(live: LiveEntries, taken: TakenEntry, key: ByteRange, isReplaced: boolean): void {
  const { typeByte, accessClock, expireAtMs, value } = taken;
  const { buffer, start, end } = key;
  const made = live.make(typeByte, buffer, start, end, value.length, expireAtMs, 0);
  const { entries } = live.store;
  entries.writeValue(made, value, 0, value.length);
  entries.setAccessClock(made, accessClock);
  if (isReplaced) live.discard(made);
  else live.putInPlace(live.hasher.hash(buffer, start, end), 0, made);
}
