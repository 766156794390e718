/** Writes entries to a reply: the ID, then alternating fields and values. */
import type { EntryPlace, KeyspaceApi, RowReader, StreamId } from "@ferrite/storage";
import { SilentReply, type Reply } from "../../resp/reply.ts";
import { replyId } from "./stream-id-text.ts";
import type { KeyContext } from "../command.ts";

/** Writes the outer reply of XREAD and XREADGROUP: each stream's key with its entries. */
export function replyKeys<Found extends { readonly keyIndex: number }>(
  { argv, reply }: KeyContext,
  found: readonly Found[],
  replyFound: (found: Found) => void,
): void {
  if (found.length === 0) return reply.nullArray();
  const isMap = reply.protocol === 3;
  if (isMap) reply.map(found.length);
  else reply.array(found.length);
  for (const each of found) {
    if (!isMap) reply.array(2);
    reply.bulkRange(argv.buffer, argv.starts[each.keyIndex], argv.ends[each.keyIndex]);
    replyFound(each);
  }
}

/** The caller adds `extraItems` after the fields. */
export function replyEntry(reply: Reply, entry: RowReader, extraItems = 0): void {
  // Skip a discarded reply, because a write can name a very large entry many times.
  if (reply.hasOverflowed || reply instanceof SilentReply) return;
  reply.array(2 + extraItems);
  replyId(reply, entry.id);
  reply.array(2 * entry.fieldCount);
  for (let left = entry.fieldCount; left > 0; left -= 1) {
    entry.nextField();
    reply.bulkRange(entry.buffer, entry.fieldStart, entry.fieldEnd);
    reply.bulkRange(entry.valueBuffer, entry.valueStart, entry.valueEnd);
  }
}

/** Replies with `count` entries of the open stream, from an ID or a position on. That many must exist. */
export function replyForwards(
  reply: Reply,
  { streams }: KeyspaceApi,
  from: StreamId | EntryPlace,
  count: number,
): void {
  // The caller has just read the entries at a position, so skipping them changes nothing for cold rows.
  if ("rank" in from && reply instanceof SilentReply) return;
  reply.array(count);
  if ("rank" in from) streams.range.openAt(from);
  else if (count > 0) streams.range.openForwards(from);
  for (let left = count; left > 0; left -= 1) {
    streams.range.next();
    replyEntry(reply, streams.range.entry);
  }
}

/** The last `count` entries up to `to`, the newest first. */
export function replyBackwards(
  reply: Reply,
  { streams }: KeyspaceApi,
  to: StreamId,
  count: number,
): void {
  reply.array(count);
  if (count > 0) streams.range.openBackwards(to);
  for (let left = count; left > 0; left -= 1) {
    streams.range.previous();
    replyEntry(reply, streams.range.entry);
  }
}

/** Replies with an entry of the open stream. A deleted entry has null in place of its fields. */
export function replyDelivered(reply: Reply, { streams }: KeyspaceApi, id: StreamId): void {
  if (streams.has(id)) return replyEntry(reply, streams.range.entry);
  reply.array(2);
  replyId(reply, id);
  reply.nullArray();
}
