import { StreamId } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { openStreamOfGroup, readGroupOptions, entriesReadOf } from "./group-arguments.ts";
import { closeGroup, openGroup } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XGROUP CREATE key groupname <id | $> [MKSTREAM] [ENTRIESREAD entries_read] */
export const xgroupCreate: WriteCommand = {
  kind: "write",
  name: "xgroup|create",
  summary: "Creates a consumer group",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "stream", "slow"],
  keySpecs: [keyAt(2, "RW", "insert")],
  arguments: [
    KEY,
    { name: "groupname", type: "string" },
    {
      name: "id",
      type: "oneof",
      arguments: [
        { name: "id", type: "string" },
        { name: "new_id", type: "pure-token", token: "$" },
      ],
    },
    { name: "mkstream", type: "pure-token", token: "MKSTREAM", flags: ["optional"] },
    { name: "entries_read", type: "integer", token: "ENTRIESREAD", flags: ["optional"] },
  ],
  history: [["7.0.0", "Added the `ENTRIESREAD` option."]],
  cost: costPerArgument(SEEK_NS),
  run: runXgroupCreate,
};

const ARGUMENTS_MAX = 8;

const id = new StreamId();

function runXgroupCreate(context: WriteContext): void {
  const { argv, keyspace, nowMs, reply } = context;
  const options = readGroupOptions(context, true);
  if (options === null) return;
  const ref = openStreamOfGroup(context, options.makesStream);
  if (ref === OTHER_TYPE) return;
  if (argv.count > ARGUMENTS_MAX) {
    reply.error(subcommandSyntaxText(context.argv, "XGROUP"));
    return;
  }
  const { streams } = keyspace;
  if (!argv.isWord(4, "$")) {
    if (!parseId(context, 4, id)) return;
  } else if (ref === 0) id.toFirst();
  else id.copyOf(streams.head.lastId);

  if (ref === 0) streams.make(new ArgumentRange().set(argv, 2), nowMs);
  if (openGroup(context, streams.head.ref, 3)) {
    reply.error("BUSYGROUP Consumer Group name already exists");
    return;
  }
  const { record } = streams.group;
  record.clear();
  record.lastId.copyOf(id);
  record.entriesRead = entriesReadOf(context, options);
  closeGroup(context, 3);
  if (ref === 0) context.changed(2, KeyEvent.Stream, "xgroup-create");
  else context.happened(2, KeyEvent.Stream, "xgroup-create");
  reply.ok();
}
