import { StreamId, ValueType, type KeyspaceApi } from "@ferrite/storage";
import { read } from "../builders.ts";
import type { AwaitedRead, KeyContext, ReadCommand } from "../command.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { STREAM_QUEUE } from "../wait-queues.ts";
import { openStream, openStreamToRead } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { LIMITS_SYNTAX, readOptions, readTimeoutMsOf, type ReadOptions } from "./read-options.ts";
import { replyForwards, replyKeys } from "./reply-entry.ts";
import { streamReadCost } from "./costs.ts";
import { hasRedis8Options } from "../../replay/level-rules.ts";
import { encodeRequest } from "../../resp/multibulk.ts";
import { collectionAt } from "../blocking-pops.ts";
import { idText } from "./stream-id-text.ts";

/** The special ID for the stream's last entry, resolved when the read is served. */
const LAST_ENTRY = "+";

const from = new StreamId();
const last = new StreamId().toLast();

// Serves a blocked XREAD. The reply contains only the stream that has grown.

/** The request that reads the stream `key` after `id`. */
function awaitedStream(
  key: Buffer,
  id: StreamId | typeof LAST_ENTRY,
  { most, allowance }: ReadOptions,
): AwaitedRead {
  const count = most === Infinity ? [] : ["COUNT", String(most)];
  if (allowance !== null && allowance.bytesMax < Infinity)
    count.push("MAXSIZE", String(allowance.bytesMax));
  const text = id === LAST_ENTRY ? id : idText(id);
  const request = encodeRequest(["XREAD", ...count, "STREAMS", key, text]);
  return { key: key.toString("latin1"), request };
}

/**
 * Replies to a request from `awaitedStream` once the stream has a later entry, or for `+` any entry.
 * Returns whether it replied.
 */
function serveBlockedRead(context: KeyContext): boolean {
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
  const count = countFrom(context, options, keyIndex);
  if (count === 0) return false;
  replyKeys(context, [{ keyIndex }], () => replyForwards(reply, keyspace, from, count));
  return true;
}

/** The number of entries of the open stream, from `from` on, that the request gets. */
function countFrom(
  { argv, keyspace }: KeyContext,
  { most, allowance }: ReadOptions,
  keyIndex: number,
): number {
  const { range } = keyspace.streams;
  if (allowance === null) return range.count(from, last, most);
  allowance.beginStream(argv.length(keyIndex));
  let count = 0;
  for (range.openForwards(from); count < most && !allowance.isSpent && range.next(); count++)
    allowance.take(range.entry);
  return count;
}

/** Sets `id` to the ID just before the last entry of the open stream. Returns false if the stream is empty. */
function readBeforeLastEntry({ streams }: KeyspaceApi, id: StreamId): boolean {
  if (streams.head.length === 0) return false;
  streams.range.openBackwards(last);
  streams.range.previous();
  id.copyOf(streams.range.entry.id);
  return id.decrement();
}

export const xread: ReadCommand = read("xread", "stream", {
  summary:
    "Returns the stream entries after the given IDs, optionally blocking until there are some",
  complexity: "",
  since: "5.0.0",
  flags: ["blocking", "movablekeys"],
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom: 1 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 2 },
    },
  ],
  syntax: `[COUNT count:integer] ${LIMITS_SYNTAX} [BLOCK milliseconds:integer] STREAMS <streams: key... id...>`,
  cost: streamReadCost,
  run(context) {
    const { keyspace, reply } = context;
    const options = readOptions(context, false);
    if (options === null) return;
    const found: Found[] = [];
    for (let place = 0; place < options.streams; place += 1) {
      const keyIndex = options.keysFrom + place;
      const ref = openStreamToRead(context, keyIndex);
      // The ID is validated even if the stream is missing.
      if (ref === OTHER_TYPE || !readFrom(context, options, keyIndex, ref !== 0)) return;
      // `increment` fails at the maximum ID, which no entry can follow.
      const isMore = ref !== 0 && from.increment();
      const count = isMore ? countFrom(context, options, keyIndex) : 0;
      if (count > 0) found.push({ keyIndex, count });
    }
    if (found.length === 0 && options.blockMs !== null && context.line !== undefined) {
      context.line.join({ first: options.keysFrom, count: options.streams, queue: STREAM_QUEUE });
      return;
    }
    replyKeys(context, found, ({ keyIndex, count }) => {
      openStream(context, keyIndex);
      readFrom(context, options, keyIndex, true);
      from.increment();
      replyForwards(reply, keyspace, from, count);
    });
  },
  waits: {
    timeoutMsOf: (argv) => readTimeoutMsOf(argv, false),
    awaited: awaitedStreams,
    serve: serveBlockedRead,
  },
});

const ONLY_IN_GROUPS =
  "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

interface Found {
  readonly keyIndex: number;
  readonly count: number;
}

/** Resolves `$` at the time when the client blocks. */
function awaitedStreams(context: KeyContext): readonly AwaitedRead[] {
  const options = readOptions(context, false);
  if (options === null) return [];
  return Array.from({ length: options.streams }, (_, place) => {
    const keyIndex = options.keysFrom + place;
    readFrom(context, options, keyIndex, openStream(context, keyIndex) !== 0);
    const id = context.argv.isWord(keyIndex + options.streams, LAST_ENTRY) ? LAST_ENTRY : from;
    return awaitedStream(context.argv.bytes(keyIndex), id, options);
  });
}

/** Sets `from` to the ID after which the stream is read. Returns false after an error reply. */
function readFrom(
  context: KeyContext,
  { streams }: ReadOptions,
  keyIndex: number,
  isThere: boolean,
): boolean {
  const { argv, keyspace, reply } = context;
  const index = keyIndex + streams;
  if (argv.isWord(index, ">")) {
    reply.error(ONLY_IN_GROUPS);
    return false;
  }
  if (argv.isWord(index, "$")) {
    if (isThere) from.copyOf(keyspace.streams.head.lastId);
    else from.toFirst();
    return true;
  }
  const knowsLastEntry = context.isInScript !== true || hasRedis8Options(context.featureLevel!);
  if (knowsLastEntry && argv.isWord(index, LAST_ENTRY)) {
    if (!isThere || !readBeforeLastEntry(keyspace, from)) from.toLast();
    return true;
  }
  return parseId(context, index, from);
}
