/** Lets the entry pool count the references to a received frame, so that its buffer is reused when the log has released its entries. */
import { entryBytes } from "../../../engine/state-machine/batch.ts";
import type { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import type { LinkPayload } from "./payload-codec.ts";

/**
 * Returns the payload to deliver. The entries of a frame share one buffer, so those that the pool cannot count are copied out of it.
 * If they are most of the frame, it is left to the garbage collector instead.
 */
export function adoptEntries(payload: LinkPayload, pool: EntryPool): LinkPayload {
  if (payload.kind === "forward") pool.adopt(payload.batch);
  if (payload.kind !== "raft" || payload.message.kind !== "append") return payload;
  const { message } = payload;
  let pooledBytes = 0;
  let otherBytes = 0;
  for (const { data } of message.entries) {
    if (pool.mayAdopt(data)) pooledBytes += data.length;
    else otherBytes += data.length;
  }
  if (pooledBytes <= otherBytes) return payload;
  const entries = message.entries.map((entry) => {
    if (!pool.mayAdopt(entry.data)) return { ...entry, data: copyOf(entry.data) };
    pool.adopt(entry.data);
    return entry;
  });
  return { kind: "raft", message: { ...message, entries } };
}

function copyOf(data: Uint8Array): Buffer {
  const copy = entryBytes(data.length);
  copy.set(data);
  return copy;
}
