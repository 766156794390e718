/** Replaces a key's value by one whose construction may fail. See `Keyspace.exchange`. */
import type { LiveEntries } from "./live-entries.ts";
import type { ByteRange, EntryRef } from "./ports.ts";

export function exchangeValue(
  live: LiveEntries,
  ref: EntryRef,
  key: ByteRange,
  build: () => boolean,
): boolean {
  const { observer } = live;
  const putBack = ref === 0 ? null : takeOut(live, ref, key);
  let isKept = false;
  live.observer = null;
  try {
    isKept = build();
  } finally {
    if (!isKept) live.remove(key.buffer, key.start, key.end, 0);
    putBack?.(isKept);
    live.observer = observer;
  }
  return isKept;
}

/**
 * Removes an entry without freeing its pages. The returned function recreates it, either to restore it or, if it was replaced, to
 * delete it together with its pages.
 */
function takeOut(live: LiveEntries, ref: EntryRef, key: ByteRange): (isReplaced: boolean) => void {
  const { entries } = live.store;
  const value = Buffer.from(entries.valueBytes(ref));
  const { typeByte, accessClock, expireAtMs } = entries.fieldsOf(ref, entries.expireAtMs(ref));
  live.forget(ref);
  return (isReplaced) => {
    const { buffer, start, end } = key;
    const made = live.make(typeByte, buffer, start, end, value.length, expireAtMs, 0);
    live.store.entries.writeValue(made, value, 0, value.length);
    live.store.entries.setAccessClock(made, accessClock);
    if (isReplaced) live.discard(made);
    else live.putInPlace(live.hasher.hash(buffer, start, end), 0, made);
  };
}
