/** XRANGE and XREVRANGE: the same but for the order, of the arguments too. */
import { StreamId } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStreamToRead } from "./open-stream.ts";
import { parseRangeEnd, parseRangeStart } from "./parse-stream-id.ts";
import { replyBackwards, replyForwards } from "./reply-entry.ts";

const from = new StreamId();
const to = new StreamId();

export function runRange(context: KeyContext, isBackwards: boolean): void {
  const { keyspace, reply } = context;
  if (!parseRangeStart(context, isBackwards ? 3 : 2, from)) return;
  if (!parseRangeEnd(context, isBackwards ? 2 : 3, to)) return;
  const most = readCount(context);
  if (typeof most === "string") {
    reply.error(most);
    return;
  }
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

/** An error text when it is wrong. */
function readCount({ argv }: KeyContext): number | string {
  let most = Infinity;
  for (let index = 4; index < argv.count; index += 2) {
    if (!argv.isWord(index, "COUNT") || index + 1 === argv.count) return SYNTAX_ERROR;
    const count = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
    if (count === null) return NOT_AN_INTEGER;
    // Not given, in Redis: the same as all.
    most = Math.max(Number(count), 0);
  }
  return most;
}
