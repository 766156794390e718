/** XGROUP and its subcommands. */
import { StreamId, UNKNOWN_READ, type EntryRef, type Counter } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { container, keyAt, read, write } from "../builders.ts";
import type {
  ContainerCommand,
  ReadCommand,
  WriteCommand,
  KeyContext,
  WriteContext,
} from "../command.ts";
import { basicCost, costPerArgument, SEEK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { replyHelp } from "../registry/help.ts";
import { subcommandSyntaxText } from "../registry/refusal.ts";
import { consumerRemovalCost } from "./costs.ts";
import { closeGroup, openGroup, noGroupOfKey, openStream } from "./open-stream.ts";
import { parseId, readEdge } from "./parse-stream-id.ts";
import { touchConsumer } from "./group-changes.ts";
import { NOT_AN_INTEGER, refused } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { makeStream } from "./open-stream.ts";

const NO_KEY =
  "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.";
const FIRST_OPTION = 5;

interface GroupOptions {
  makesStream: boolean;
  entriesRead: Counter;
}

/** Returns null after an error reply. */
function readGroupOptions(context: KeyContext, takesMakeStream: boolean): GroupOptions | null {
  const { argv, reply } = context;
  const options: GroupOptions = { makesStream: false, entriesRead: UNKNOWN_READ };
  for (let index = FIRST_OPTION; index < argv.count; index += 1) {
    if (takesMakeStream && argv.isWord(index, "MKSTREAM")) {
      options.makesStream = true;
    } else if (argv.isWord(index, "ENTRIESREAD") && index + 1 < argv.count) {
      index += 1;
      const count = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (count === null) return refused(reply, NOT_AN_INTEGER);
      if (count < UNKNOWN_READ)
        return refused(reply, "ERR value for ENTRIESREAD must be positive or -1");
      options.entriesRead = count;
    } else return refused(reply, subcommandSyntaxText(argv, "XGROUP"));
  }
  return options;
}

/** Opens the stream, which must exist unless `makesStream` is set. Returns OTHER_TYPE after an error reply. */
function openStreamOfGroup(context: KeyContext, makesStream: boolean): EntryRef {
  const ref = openStream(context, 2);
  if (ref !== 0 || makesStream) return ref;
  context.reply.error(NO_KEY);
  return OTHER_TYPE;
}

/** Opens the stream and the group, which must exist. Returns false after an error reply. */
function openExistingGroup(context: KeyContext): boolean {
  const ref = openStreamOfGroup(context, false);
  if (ref === OTHER_TYPE) return false;
  if (openGroup(context, ref, 3)) return true;
  context.reply.error(noGroupOfKey(context, 2, 3));
  return false;
}

/** A group cannot have read more entries than the open stream ever had. */
function entriesReadOf(
  { keyspace, olderRedis }: WriteContext,
  { entriesRead }: GroupOptions,
): Counter {
  const { added } = keyspace.streams.head;
  return !olderRedis?.acceptsAnyEntriesRead && entriesRead > added ? added : entriesRead;
}

const FACTS = { group: "stream", since: "5.0.0", cost: costPerArgument(SEEK_NS) } as const;

const xgroupCreate: WriteCommand = write("xgroup|create", FACTS, {
  summary: "Creates a consumer group",
  flags: ["denyoom"],
  keySpecs: [keyAt(2, "RW", "insert")],
  syntax:
    "key group <id-selector: id | $(new-id)> [MKSTREAM] " +
    "[ENTRIESREAD entriesread(entries-read):integer]",
  history: [["7.0.0", "Added the `ENTRIESREAD` option."]],
  run(context) {
    const { argv, keyspace, reply } = context;
    const options = readGroupOptions(context, true);
    if (options === null) return;
    const ref = openStreamOfGroup(context, options.makesStream);
    if (ref === OTHER_TYPE) return;
    if (argv.count > ARGUMENTS_MAX)
      return reply.error(subcommandSyntaxText(context.argv, "XGROUP"));
    const { streams } = keyspace;
    if (!argv.isWord(4, "$")) {
      if (!parseId(context, 4, id)) return;
    } else if (ref === 0) id.toFirst();
    else id.copyOf(streams.head.lastId);

    if (ref === 0) makeStream(context, 2);
    if (openGroup(context, streams.head.ref, 3))
      return reply.error("BUSYGROUP Consumer Group name already exists");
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

const xgroupSetid: WriteCommand = write("xgroup|setid", FACTS, {
  summary: "Sets the last-delivered ID of a consumer group",
  keySpecs: [keyAt(2, "RW", "update")],
  syntax: "key group <id-selector: id | $(new-id)> [ENTRIESREAD entriesread(entries-read):integer]",
  history: [["7.0.0", "Added the `ENTRIESREAD` option."]],
  run(context) {
    const { argv, keyspace, reply } = context;
    const options = readGroupOptions(context, false);
    if (options === null || !openExistingGroup(context)) return;
    if (argv.count !== 5 && argv.count !== 7)
      return reply.error(subcommandSyntaxText(context.argv, "XGROUP"));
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

const xgroupDestroy: WriteCommand = write("xgroup|destroy", FACTS, {
  summary: "Removes a consumer group",
  complexity: "O(N) where N is the number of pending entries of the group",
  keySpecs: [keyAt(2, "RW", "delete")],
  syntax: "key group",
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

const xgroupCreateconsumer: WriteCommand = write("xgroup|createconsumer", FACTS, {
  summary: "Creates a consumer in a group",
  since: "6.2.0",
  flags: ["denyoom"],
  keySpecs: [keyAt(2, "RW", "insert")],
  syntax: "key group consumer",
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

const xgroupDelconsumer: WriteCommand = write("xgroup|delconsumer", FACTS, {
  summary: "Removes a consumer with its pending entries",
  keySpecs: [keyAt(2, "RW", "delete")],
  syntax: "key group consumer",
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

const xgroupHelp: ReadCommand = read("xgroup|help", "stream", {
  summary: "Returns help text for the subcommands",
  since: "5.0.0",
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

export const xgroup: ContainerCommand = container("xgroup", "stream", {
  summary: "A container for commands that manage consumer groups",
  since: "5.0.0",
  subcommands: [
    xgroupCreate,
    xgroupCreateconsumer,
    xgroupDelconsumer,
    xgroupDestroy,
    xgroupHelp,
    xgroupSetid,
  ],
});
