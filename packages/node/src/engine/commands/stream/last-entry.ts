import { StreamId, type KeyspaceApi } from "@ferrite/storage";

const last = new StreamId().toLast();

/** Reads into `id` behind which id the last entry of the open stream comes alone; false when it has no entries. */
export function readBeforeLastEntry({ streams }: KeyspaceApi, id: StreamId): boolean {
  if (streams.head.length === 0) return false;
  streams.range.openBackwards(last);
  streams.range.previous();
  id.copyOf(streams.range.entry.id);
  return id.decrement();
}
