/** XLEN, XRANGE and XREVRANGE. */
import { keyAt, read } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, KeyContext } from "../command.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { streamRangeCost } from "./costs.ts";
import { openStreamToRead } from "./open-stream.ts";
import { StreamId } from "@ferrite/storage";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { parseRangeEnd, parseRangeStart } from "./parse-stream-id.ts";
import { replyBackwards, replyForwards } from "./reply-entry.ts";

export const xlen: ReadCommand = read("xlen", "stream", {
  summary: "Returns the number of entries of a stream",
  since: "5.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const ref = openStreamToRead(context, 1);
    if (ref === OTHER_TYPE) return;
    context.reply.integer(ref === 0 ? 0 : context.keyspace.streams.head.length);
  },
});

export const xrange: ReadCommand = read("xrange", "stream", {
  summary: "Returns the entries between two IDs",
  complexity: "O(N) where N is the number of entries returned",
  since: "5.0.0",
  syntax: "key start end [COUNT count:integer]",
  history: [["6.2.0", "Added exclusive ranges with `(`."]],
  cost: streamRangeCost(2, 3),
  run: (context) => runRange(context, false),
});

export const xrevrange: ReadCommand = read("xrevrange", "stream", {
  summary: "Returns the entries between two IDs, the latest first",
  complexity: "O(N) where N is the number of entries returned",
  since: "5.0.0",
  syntax: "key end start [COUNT count:integer]",
  history: [["6.2.0", "Added exclusive ranges with `(`."]],
  cost: streamRangeCost(3, 2),
  run: (context) => runRange(context, true),
});

const from = new StreamId();
const to = new StreamId();

function runRange(context: KeyContext, isBackwards: boolean): void {
  const { keyspace, reply } = context;
  if (!parseRangeStart(context, isBackwards ? 3 : 2, from)) return;
  if (!parseRangeEnd(context, isBackwards ? 2 : 3, to)) return;
  const most = readCount(context);
  if (typeof most === "string") return reply.error(most);
  const ref = openStreamToRead(context, 1);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) reply.array(0);
  else if (most === 0) reply.nullArray();
  else {
    const count = keyspace.streams.range.count(from, to, most);
    if (isBackwards) replyBackwards(reply, keyspace, to, count);
    else replyForwards(reply, keyspace, from, count);
  }
}

/** Returns an error text for invalid options. */
function readCount({ argv }: KeyContext): number | string {
  let most = Infinity;
  for (let index = 4; index < argv.count; index += 2) {
    if (!argv.isWord(index, "COUNT") || index + 1 === argv.count) return SYNTAX_ERROR;
    const count = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
    if (count === null) return NOT_AN_INTEGER;
    // A negative count is treated as 0, as in Redis.
    most = Math.max(Number(count), 0);
  }
  return most;
}
