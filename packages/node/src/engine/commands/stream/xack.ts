import { StreamId } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, WriteCommand } from "../command.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { closeGroup, openGroup, openStreamToRead } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XACK key group id [id ...] */
export const xack: WriteCommand = {
  kind: "write",
  name: "xack",
  summary: "Acknowledges entries, removing them from the pending list of a consumer group",
  complexity: "O(1) for each ID",
  since: "5.0.0",
  group: "stream",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "fast"],
  categories: ["write", "stream", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [
    KEY,
    { name: "group", type: "string" },
    { name: "id", type: "string", flags: ["multiple"] },
  ],
  cost: costPerArgument(SEEK_NS),
  run: runXack,
};

const id = new StreamId();

function runXack(context: KeyContext): void {
  const { argv, keyspace, reply } = context;
  const ref = openStreamToRead(context, 1);
  if (ref === OTHER_TYPE) return;
  if (!openGroup(context, ref, 2)) {
    reply.integer(0);
    return;
  }
  // All or nothing: a wrong id at the end must not leave half of it done.
  for (let index = 3; index < argv.count; index += 1) {
    if (!parseId(context, index, id)) return;
  }
  let acknowledged = 0;
  for (let index = 3; index < argv.count; index += 1) {
    parseId(context, index, id);
    if (keyspace.streams.group.acknowledge(id)) acknowledged += 1;
  }
  if (acknowledged > 0) closeGroup(context, 2);
  reply.integer(acknowledged);
}
