import { StreamId, type Counter } from "@ferrite/storage";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { NO_SUCH_KEY, NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStream } from "./open-stream.ts";
import { INVALID_ID, parseId, readId } from "./parse-stream-id.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";

export const xsetid: WriteCommand = write("xsetid", "stream", {
  summary: "Sets the last ID of a stream, for replication",
  since: "5.0.0",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax:
    "key last-id [ENTRIESADDED entries-added:integer]@7.0.0 [MAXDELETEDID max-deleted-id]@7.0.0",
  history: [["7.0.0", "Added the `ENTRIESADDED` and `MAXDELETEDID` options."]],
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { keyspace, reply } = context;
    if (!parseId(context, 2, id)) return;
    const added = readOptions(context);
    if (typeof added === "string") return reply.error(added);
    const ref = openStream(context, 1);
    if (ref === OTHER_TYPE) return;
    const problem = ref === 0 ? NO_SUCH_KEY : checkStream(context, added);
    if (problem !== null) return reply.error(problem);
    const { head } = keyspace.streams;
    head.lastId.copyOf(id);
    if (added !== null) head.added = added;
    if (!maxDeleted.isFirst) head.maxDeletedId.copyOf(maxDeleted);
    keyspace.streams.close();
    context.happened(1, KeyEvent.Stream, "xsetid");
    reply.ok();
  },
});

const id = new StreamId();
const maxDeleted = new StreamId();
const top = new StreamId();

/** Returns ENTRIESADDED (null if it is absent), or an error text. Sets `maxDeleted`. */
function readOptions({ argv }: WriteContext): Counter | null | string {
  let added: Counter | null = null;
  maxDeleted.toFirst();
  for (let index = 3; index < argv.count; index += 2) {
    if (index + 1 === argv.count) return SYNTAX_ERROR;
    const start = argv.starts[index + 1];
    const end = argv.ends[index + 1];
    if (argv.isWord(index, "ENTRIESADDED")) {
      added = parseInteger(argv.buffer, start, end);
      if (added === null) return NOT_AN_INTEGER;
      if (added < 0) return "ERR entries_added must be positive";
    } else if (argv.isWord(index, "MAXDELETEDID")) {
      if (!readId(argv.buffer, start, end, maxDeleted)) return INVALID_ID;
      if (id.compare(maxDeleted) < 0) return tooSmall("provided max_deleted_entry_id");
    } else {
      return SYNTAX_ERROR;
    }
  }
  return added;
}

/** Returns an error text or null. */
function checkStream({ keyspace, olderRedis }: WriteContext, added: Counter | null): string | null {
  const { streams } = keyspace;
  const { head } = streams;
  if (!olderRedis?.ignoresDeletedIds && id.compare(head.maxDeletedId) < 0) {
    return "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id";
  }
  if (!streams.readLastId(top)) return null;
  if (id.compare(top) < 0) return tooSmall("target stream top item");
  return added !== null && added < head.length
    ? "ERR The entries_added specified in XSETID is smaller than the target stream length"
    : null;
}

function tooSmall(than: string): string {
  return `ERR The ID specified in XSETID is smaller than the ${than}`;
}
