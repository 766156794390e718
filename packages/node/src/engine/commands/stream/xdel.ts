import { StreamId } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStream } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { namedEntriesCost } from "./costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XDEL key id [id ...] */
export const xdel: WriteCommand = {
  kind: "write",
  name: "xdel",
  summary: "Deletes entries from a stream by ID and returns the number deleted",
  complexity: "O(1) for each ID",
  since: "5.0.0",
  group: "stream",
  arity: -3,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "stream", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, { name: "id", type: "string", flags: ["multiple"] }],
  cost: namedEntriesCost(2, false),
  run: runXdel,
};

const id = new StreamId();

function runXdel(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const ref = openStream(context, 1);
  if (ref === OTHER_TYPE) return;
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  // All or nothing: a wrong id at the end must not leave half of it done.
  for (let index = 2; index < argv.count; index += 1) {
    if (!parseId(context, index, id)) return;
  }
  let deleted = 0;
  for (let index = 2; index < argv.count; index += 1) {
    parseId(context, index, id);
    if (keyspace.streams.rows.delete(id)) deleted += 1;
  }
  if (deleted > 0) {
    keyspace.streams.close();
    context.changed(1, KeyEvent.Stream, "xdel");
  }
  reply.integer(deleted);
}
