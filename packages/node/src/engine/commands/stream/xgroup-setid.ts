import { StreamId } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { openExistingGroup, readGroupOptions, entriesReadOf } from "./group-arguments.ts";
import { closeGroup } from "./open-stream.ts";
import { parseId, readEdge } from "./parse-stream-id.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** XGROUP SETID key groupname <id | $> [ENTRIESREAD entries_read] */
export const xgroupSetid: WriteCommand = {
  kind: "write",
  name: "xgroup|setid",
  summary: "Sets the last-delivered ID of a consumer group",
  complexity: "O(1)",
  since: "5.0.0",
  group: "stream",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write"],
  categories: ["write", "stream", "slow"],
  keySpecs: [keyAt(2, "RW", "update")],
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
    { name: "entries_read", type: "integer", token: "ENTRIESREAD", flags: ["optional"] },
  ],
  history: [["7.0.0", "Added the `ENTRIESREAD` option."]],
  cost: costPerArgument(SEEK_NS),
  run: runXgroupSetid,
};

const id = new StreamId();

function runXgroupSetid(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const options = readGroupOptions(context, false);
  if (options === null || !openExistingGroup(context)) return;
  if (argv.count !== 5 && argv.count !== 7) {
    reply.error(subcommandSyntaxText(context.argv, "XGROUP"));
    return;
  }
  const { head, group } = keyspace.streams;
  if (argv.isWord(4, "$")) id.copyOf(head.lastId);
  else if (!readEdge(argv.buffer, argv.starts[4], argv.ends[4], id) && !parseId(context, 4, id)) {
    return;
  }
  group.record.lastId.copyOf(id);
  group.record.entriesRead = entriesReadOf(context, options);
  closeGroup(context, 3);
  context.happened(2, KeyEvent.Stream, "xgroup-setid");
  reply.ok();
}
