/** Serves a blocked XREAD. The reply contains only the stream that has grown. */
import { StreamId, ValueType, type KeyspaceApi } from "@ferrite/storage";
import { encodeRequest } from "../../resp/multibulk.ts";
import type { AwaitedRead, KeyContext } from "../command.ts";
import { collectionAt } from "../blocking-pops.ts";
import { openStream } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { readOptions } from "./read-options.ts";
import { replyForwards } from "./reply-entry.ts";
import { replyKeys } from "./reply-streams.ts";

const HALF_BYTES = 8;
/** The special ID for the stream's last entry, resolved when the read is served. */
export const LAST_ENTRY = "+";

const from = new StreamId();
const last = new StreamId().toLast();

/** The request that reads the stream `key` after `id`. */
export function awaitedStream(
  key: Buffer,
  id: StreamId | typeof LAST_ENTRY,
  most: number,
): AwaitedRead {
  const count = most === Infinity ? [] : ["COUNT", String(most)];
  const request = encodeRequest(["XREAD", ...count, "STREAMS", key, textOf(id)]);
  return { key: key.toString("latin1"), request };
}

function textOf(id: StreamId | typeof LAST_ENTRY): string {
  if (id === LAST_ENTRY) return id;
  const { buffer } = id;
  return `${buffer.readBigUInt64BE(0)}-${buffer.readBigUInt64BE(HALF_BYTES)}`;
}

/**
 * Replies to a request from `awaitedStream` once the stream has a later entry, or for `+` any entry.
 * Returns whether it replied.
 */
export function serveBlockedRead(context: KeyContext): boolean {
  const { keyspace, reply } = context;
  const options = readOptions(context, false)!;
  const keyIndex = options.keysFrom;
  if (collectionAt(context, keyIndex, ValueType.Stream) === 0) return false;
  openStream(context, keyIndex);
  if (context.argv.isWord(keyIndex + 1, LAST_ENTRY)) {
    if (!readBeforeLastEntry(keyspace, from)) return false;
  } else {
    parseId(context, keyIndex + 1, from);
    if (keyspace.streams.head.lastId.compare(from) <= 0) return false;
  }
  from.increment();
  const count = keyspace.streams.range.count(from, last, options.most);
  if (count === 0) return false;
  replyKeys(context, [{ keyIndex }], () => replyForwards(reply, keyspace, from, count));
  return true;
}

/** Sets `id` to the ID just before the last entry of the open stream. Returns false if the stream is empty. */
export function readBeforeLastEntry({ streams }: KeyspaceApi, id: StreamId): boolean {
  if (streams.head.length === 0) return false;
  streams.range.openBackwards(last);
  streams.range.previous();
  id.copyOf(streams.range.entry.id);
  return id.decrement();
}
