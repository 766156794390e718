import { StreamId } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { groupQueue } from "../waiting-line.ts";
import { deliverAgain, deliverNew, type Delivery } from "./group-delivery.ts";
import { noGroup, openGroup, openStream, openStreamToRead } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { portionOf, readOptions, readTimeoutMsOf, type ReadOptions } from "./read-options.ts";
import { replyDelivered, replyForwards } from "./reply-entry.ts";
import { replyKeys } from "./reply-streams.ts";
import { newEntriesFor, serveConsumer } from "./waiting-consumer.ts";
import { groupReadCost } from "./costs.ts";

/** XREADGROUP GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key [key ...] id [id ...] */
export const xreadgroup: WriteCommand = {
  kind: "write",
  name: "xreadgroup",
  summary: "Returns new or pending entries for a consumer in a group, optionally blocking",
  complexity: "O(M) for M entries returned; XADD costs O(N) for N clients blocked on the stream",
  since: "5.0.0",
  group: "stream",
  arity: -7,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "blocking", "movablekeys"],
  categories: ["write", "stream", "slow", "blocking"],
  keySpecs: [
    {
      flags: ["RO", "access"],
      beginSearch: { kind: "keyword", keyword: "STREAMS", startFrom: 4 },
      findKeys: { kind: "range", lastKey: -1, keyStep: 1, limit: 2 },
    },
  ],
  arguments: [
    {
      name: "group_consumer",
      type: "block",
      token: "GROUP",
      arguments: [
        { name: "group", type: "string" },
        { name: "consumer", type: "string" },
      ],
    },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
    { name: "milliseconds", type: "integer", token: "BLOCK", flags: ["optional"] },
    { name: "noack", type: "pure-token", token: "NOACK", flags: ["optional"] },
    {
      name: "streams",
      type: "block",
      token: "STREAMS",
      arguments: [
        { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
        { name: "id", type: "string", flags: ["multiple"] },
      ],
    },
  ],
  cost: groupReadCost,
  run: runXreadgroup,
  waits: {
    timeoutMsOf: (argv) => readTimeoutMsOf(argv, true),
    stock: newEntriesFor,
    portionOf,
    serve: serveConsumer,
  },
};

const NO_LAST_ID =
  "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.";

const from = new StreamId();

function runXreadgroup(context: WriteContext): void {
  const { keyspace, reply } = context;
  const options = readOptions(context, true);
  if (options === null) return;
  for (let place = 0; place < options.streams; place += 1) {
    if (!check(context, options, options.keysFrom + place)) return;
  }
  // A single one stays open from its check on.
  const isOfSeveral = options.streams > 1;
  const line = options.blockMs === null ? undefined : context.line;
  const queue = line === undefined ? "" : groupQueue(context.argv.latin1(options.group));
  const deliveries: Delivery[] = [];
  for (let place = 0; place < options.streams; place += 1) {
    const keyIndex = options.keysFrom + place;
    const wantsNew = isNew(context, options, keyIndex);
    if (wantsNew && line?.isTaken(keyIndex, queue) === true) continue;
    if (isOfSeveral) openGroup(context, openStream(context, keyIndex), options.group);
    const delivery = wantsNew
      ? deliverNew(context, options, keyIndex)
      : deliverAgain(context, options, keyIndex, from);
    if (delivery !== null) deliveries.push(delivery);
  }
  if (deliveries.length === 0 && line !== undefined) {
    line.join({ first: options.keysFrom, count: options.streams, queue });
    return;
  }
  replyKeys(context, deliveries, ({ keyIndex, ids, first }) => {
    if (isOfSeveral) openStream(context, keyIndex);
    if (first !== null) {
      replyForwards(reply, keyspace, first, ids.count);
      return;
    }
    reply.array(ids.count);
    for (let place = 0; place < ids.count; place += 1) {
      replyDelivered(reply, keyspace, ids.at(place));
    }
  });
}

/** Whether stream, group and id are right, before anything is done for any of them. */
function check(context: WriteContext, options: ReadOptions, keyIndex: number): boolean {
  const { argv, reply } = context;
  const ref = openStreamToRead(context, keyIndex);
  if (ref === OTHER_TYPE) return false;
  if (!openGroup(context, ref, options.group)) {
    const text = noGroup(context, keyIndex, options.group);
    reply.error(`${text} in XREADGROUP with GROUP option`);
    return false;
  }
  const index = keyIndex + options.streams;
  if (argv.isWord(index, "$")) {
    reply.error(NO_LAST_ID);
    return false;
  }
  return argv.isWord(index, ">") || parseId(context, index, from);
}

/** Whether new entries are wanted; else `from` is the id behind which the consumer's own ones are. */
function isNew(context: WriteContext, options: ReadOptions, keyIndex: number): boolean {
  const index = keyIndex + options.streams;
  if (context.argv.isWord(index, ">")) return true;
  parseId(context, index, from);
  // Redis takes the last of all ids for this sign.
  return from.isLast;
}
