import { StreamId } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { addEffort } from "../effort.ts";
import { NOT_AN_INTEGER } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { openStreamOfInfo } from "./info-stream.ts";
import { replyEntry, replyForwards } from "./reply-entry.ts";
import { replyGroupInFull } from "./reply-group.ts";
import { replyId } from "./stream-id-text.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";
import { streamInfoCost } from "./costs.ts";
import { REDIS_8_6 } from "../../resp/redis-versions.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XINFO STREAM key [FULL [COUNT count]] */
export const xinfoStream: ReadCommand = {
  kind: "read",
  name: "xinfo|stream",
  summary: "Returns information about a stream",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly"],
  categories: ["read", "stream", "slow"],
  keySpecs: [keyAt(2, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "full",
      type: "block",
      token: "FULL",
      flags: ["optional"],
      arguments: [{ name: "count", type: "integer", token: "COUNT", flags: ["optional"] }],
    },
  ],
  history: [
    ["6.0.0", "Added the `FULL` option."],
    [
      "7.0.0",
      "Added the `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, " +
        "`entries-read` and `lag` fields.",
    ],
  ],
  cost: streamInfoCost,
  run: runXinfoStream,
};

const COUNT_DEFAULT = 10;

const first = new StreamId();

/** To count one of the nodes that Redis would have. */
const NODE_STEPS = 12;

function runXinfoStream(context: KeyContext): void {
  const { argv, reply } = context;
  if (!openStreamOfInfo(context)) return;
  if (argv.count === 3) {
    replyHead(context, 10);
    replyEdges(context);
    return;
  }
  const most = readCount(context);
  if (typeof most === "string") {
    reply.error(most);
    return;
  }
  replyHead(context, 9);
  replyAll(context, most);
}

/** `FULL [COUNT count]`: an error text when it is something else. */
function readCount(context: KeyContext): number | string {
  const { argv } = context;
  const isPlain = argv.count === 4;
  const isFull = argv.isWord(3, "FULL") && (isPlain || argv.count === 6);
  if (!isFull || (!isPlain && !argv.isWord(4, "COUNT"))) {
    return subcommandSyntaxText(context.argv, "XINFO");
  }
  if (isPlain) return COUNT_DEFAULT;
  const count = parseInteger(argv.buffer, argv.starts[5], argv.ends[5]);
  if (count === null) return NOT_AN_INTEGER;
  if (count < 0) return COUNT_DEFAULT;
  return count === 0 ? Infinity : Number(count);
}

/** `fields`: how many the whole reply has in Redis 7.0. */
function replyHead(context: KeyContext, fields: number): void {
  const { keyspace, reply } = context;
  const { streams } = keyspace;
  const { head } = streams;
  const later = reply.redisVersion >= REDIS_8_6 ? idempotencyFields(context) : [];
  reply.map(fields + later.length);
  reply.bulkText("length");
  reply.integer(head.length);
  reply.bulkText("radix-tree-keys");
  reply.integer(head.sizes.count);
  reply.bulkText("radix-tree-nodes");
  addEffort(head.sizes.count * NODE_STEPS);
  reply.integer(streams.countRadixNodes());
  reply.bulkText("last-generated-id");
  replyId(reply, head.lastId);
  reply.bulkText("max-deleted-entry-id");
  replyId(reply, head.maxDeletedId);
  reply.bulkText("entries-added");
  reply.integer(head.added);
  reply.bulkText("recorded-first-entry-id");
  replyId(reply, head.firstId);
  for (const [name, value] of later) {
    reply.bulkText(name);
    reply.integer(value);
  }
}

function idempotencyFields({
  keyspace,
  nowMs,
}: KeyContext): readonly (readonly [string, number])[] {
  const { idempotentIds } = keyspace.streams;
  const summary = idempotentIds.summary();
  const tracked = idempotentIds.tracked(nowMs);
  return [
    ["idmp-duration", summary.durationSeconds],
    ["idmp-maxsize", summary.idsPerProducerMax],
    ["pids-tracked", tracked.producers],
    ["iids-tracked", tracked.ids],
    ["iids-added", summary.added],
    ["iids-duplicates", summary.duplicates],
  ];
}

function replyEdges({ keyspace, reply }: KeyContext): void {
  const { head, range } = keyspace.streams;
  reply.bulkText("groups");
  reply.integer(head.groups.count);
  reply.bulkText("first-entry");
  if (head.length === 0) {
    reply.nullBulk();
  } else {
    range.openForwards(first);
    range.next();
    replyEntry(reply, range.entry);
  }
  reply.bulkText("last-entry");
  if (head.length === 0) {
    reply.nullBulk();
  } else {
    range.openBackwards(head.lastId);
    range.previous();
    replyEntry(reply, range.entry);
  }
}

function replyAll(context: KeyContext, most: number): void {
  const { keyspace, reply } = context;
  const { head } = keyspace.streams;
  reply.bulkText("entries");
  replyForwards(reply, keyspace, first, Math.min(head.length, most));
  reply.bulkText("groups");
  reply.array(head.groups.count);
  for (let rank = 0; rank < head.groups.count; rank += 1) replyGroupInFull(context, rank, most);
}
