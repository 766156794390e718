/** XGROUP and its subcommands. */
import { StreamId } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { arg, container, KEY, keyAt, oneOf, optional, read, word, write } from "../builders.ts";
import type { ContainerCommand, ReadCommand, WriteCommand } from "../command.ts";
import { basicCost, costPerArgument, SEEK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { replyHelp } from "../registry/help.ts";
import { subcommandSyntaxText } from "../registry/refusal.ts";
import { consumerRemovalCost } from "./costs.ts";
import {
  entriesReadOf,
  openExistingGroup,
  openStreamOfGroup,
  readGroupOptions,
} from "./group-arguments.ts";
import { closeGroup, openGroup } from "./open-stream.ts";
import { parseId, readEdge } from "./parse-stream-id.ts";
import { touchConsumer } from "./group-changes.ts";

/** XGROUP CREATE key groupname <id | $> [MKSTREAM] [ENTRIESREAD entries_read] */
const xgroupCreate: WriteCommand = write("xgroup|create", "stream", {
  summary: "Creates a consumer group",
  complexity: "O(1)",
  since: "5.0.0",
  arity: -5,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(2, "RW", "insert")],
  arguments: [
    KEY,
    arg("group", "string"),
    oneOf("id-selector", arg("id", "string"), word("$", "new-id")),
    optional(word("MKSTREAM")),
    { ...optional(arg("entriesread", "integer", "ENTRIESREAD")), displayText: "entries-read" },
  ],
  history: [["7.0.0", "Added the `ENTRIESREAD` option."]],
  cost: costPerArgument(SEEK_NS),
  run(context) {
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
  },
});

const ARGUMENTS_MAX = 8;

const id = new StreamId();

/** XGROUP SETID key groupname <id | $> [ENTRIESREAD entries_read] */
const xgroupSetid: WriteCommand = write("xgroup|setid", "stream", {
  summary: "Sets the last-delivered ID of a consumer group",
  complexity: "O(1)",
  since: "5.0.0",
  arity: -5,
  flags: ["write"],
  keySpecs: [keyAt(2, "RW", "update")],
  arguments: [
    KEY,
    arg("group", "string"),
    oneOf("id-selector", arg("id", "string"), word("$", "new-id")),
    { ...optional(arg("entriesread", "integer", "ENTRIESREAD")), displayText: "entries-read" },
  ],
  history: [["7.0.0", "Added the `ENTRIESREAD` option."]],
  cost: costPerArgument(SEEK_NS),
  run(context) {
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
  },
});

/** XGROUP DESTROY key groupname */
const xgroupDestroy: WriteCommand = write("xgroup|destroy", "stream", {
  summary: "Removes a consumer group",
  complexity: "O(N) where N is the number of pending entries of the group",
  since: "5.0.0",
  arity: 4,
  flags: ["write"],
  keySpecs: [keyAt(2, "RW", "delete")],
  arguments: [KEY, arg("group", "string")],
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = openStreamOfGroup(context, false);
    if (ref === OTHER_TYPE) return;
    const isThere = openGroup(context, ref, 3);
    if (isThere) {
      keyspace.streams.group.destroy(new ArgumentRange().set(argv, 3));
      keyspace.streams.close();
      context.happened(2, KeyEvent.Stream, "xgroup-destroy");
    }
    reply.integer(isThere ? 1 : 0);
  },
});

/** XGROUP CREATECONSUMER key groupname consumername */
const xgroupCreateconsumer: WriteCommand = write("xgroup|createconsumer", "stream", {
  summary: "Creates a consumer in a group",
  complexity: "O(1)",
  since: "6.2.0",
  arity: 5,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(2, "RW", "insert")],
  arguments: [KEY, arg("group", "string"), arg("consumer", "string")],
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    if (!openExistingGroup(context)) return;
    const { group } = keyspace.streams;
    const name = new ArgumentRange().set(argv, 4);
    const isThere = group.findConsumer(name);
    if (!isThere) {
      touchConsumer(context, 2, 4, false);
      closeGroup(context, 3);
    }
    reply.integer(isThere ? 0 : 1);
  },
});

/** XGROUP DELCONSUMER key groupname consumername */
const xgroupDelconsumer: WriteCommand = write("xgroup|delconsumer", "stream", {
  summary: "Removes a consumer with its pending entries",
  complexity: "O(1)",
  since: "5.0.0",
  arity: 5,
  flags: ["write"],
  keySpecs: [keyAt(2, "RW", "delete")],
  arguments: [KEY, arg("group", "string"), arg("consumer", "string")],
  cost: consumerRemovalCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    if (!openExistingGroup(context)) return;
    const { group } = keyspace.streams;
    const name = new ArgumentRange().set(argv, 4);
    let pending = 0;
    if (group.findConsumer(name)) {
      pending = group.ownedCount(group.consumer.number);
      group.deleteConsumer(name);
      closeGroup(context, 3);
      context.happened(2, KeyEvent.Stream, "xgroup-delconsumer");
    }
    reply.integer(pending);
  },
});

/** XGROUP HELP */
const xgroupHelp: ReadCommand = read("xgroup|help", "stream", {
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  arity: 2,
  flags: ["loading", "stale"],
  cost: basicCost,
  run(context) {
    replyHelp(context, "XGROUP", [
      "CREATE <key> <groupname> <id|$> [option]",
      "    Create a new consumer group. Options are:",
      "    * MKSTREAM",
      "      Create the empty stream if it does not exist.",
      "    * ENTRIESREAD entries_read",
      "      Set the group's entries_read counter (internal use).",
      "CREATECONSUMER <key> <groupname> <consumer>",
      "    Create a new consumer in the specified group.",
      "DELCONSUMER <key> <groupname> <consumer>",
      "    Remove the specified consumer.",
      "DESTROY <key> <groupname>",
      "    Remove the specified group.",
      "SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
      "    Set the current group ID and entries_read counter.",
    ]);
  },
});

/** XGROUP CREATE | CREATECONSUMER | DELCONSUMER | DESTROY | HELP | SETID */
export const xgroup: ContainerCommand = container("xgroup", "stream", {
  summary: "A container for commands that manage consumer groups",
  complexity: "Depends on the subcommand",
  since: "5.0.0",
  arity: -2,
  subcommands: [
    xgroupCreate,
    xgroupCreateconsumer,
    xgroupDelconsumer,
    xgroupDestroy,
    xgroupHelp,
    xgroupSetid,
  ],
});
