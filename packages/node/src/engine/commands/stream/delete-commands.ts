/** The commands that acknowledge, delete and trim the entries of a stream. */
import { StreamId } from "@ferrite/storage";
import { LEVEL_0_2 } from "../../feature-level.ts";
import { arg, block, KEY, keyAt, multiple, oneOf, optional, word, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { deletionCost, namedEntriesCost, trimCost } from "./costs.ts";
import { deleteEntries, IDS_ARGUMENT } from "./entry-deletion.ts";
import { closeGroup, openGroup, openStream, openStreamToRead } from "./open-stream.ts";
import { parseId } from "./parse-stream-id.ts";
import { POLICY_ARGUMENT, trimStream } from "./references.ts";
import { TrimOptions } from "./trim-options.ts";

/** XACK key group id [id ...] */
export const xack: WriteCommand = write("xack", "stream", {
  summary: "Acknowledges entries, removing them from the pending list of a consumer group",
  complexity: "O(1) for each ID",
  since: "5.0.0",
  arity: -4,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  arguments: [KEY, arg("group", "string"), multiple(arg("id", "string"))],
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = openStreamToRead(context, 1);
    if (ref === OTHER_TYPE) return;
    if (!openGroup(context, ref, 2)) {
      reply.integer(0);
      return;
    }
    // Validate all IDs first, so that an invalid one changes nothing.
    for (let index = 3; index < argv.count; index += 1) {
      if (!parseId(context, index, id)) return;
    }
    let acknowledged = 0;
    for (let index = 3; index < argv.count; index += 1) {
      if (argv.count > 4) parseId(context, index, id);
      if (keyspace.streams.group.acknowledge(id)) acknowledged += 1;
    }
    if (acknowledged > 0) {
      closeGroup(context, 2);
      context.effects?.addRequest();
    }
    reply.integer(acknowledged);
  },
});

const id = new StreamId();

/** XACKDEL key group [KEEPREF | DELREF | ACKED] IDS numids id [id ...] */
export const xackdel: WriteCommand = write("xackdel", "stream", {
  summary: "Acknowledges entries for a consumer group and deletes them from the stream",
  complexity: "O(1) for each ID, or O(G) for G consumer groups with `DELREF` or `ACKED`",
  since: "8.2.0",
  arity: -6,
  needsLevel: LEVEL_0_2,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "update", "delete")],
  arguments: [KEY, arg("group", "string"), POLICY_ARGUMENT, IDS_ARGUMENT],
  cost: deletionCost,
  run: (context) => deleteEntries(context, true),
});

/** XDEL key id [id ...] */
export const xdel: WriteCommand = write("xdel", "stream", {
  summary: "Deletes entries from a stream by ID and returns the number deleted",
  complexity: "O(1) for each ID",
  since: "5.0.0",
  arity: -3,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, multiple(arg("id", "string"))],
  cost: namedEntriesCost(2, false),
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = openStream(context, 1);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) {
      reply.integer(0);
      return;
    }
    // Validate all IDs first, so that an invalid one changes nothing.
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
  },
});

/** XDELEX key [KEEPREF | DELREF | ACKED] IDS numids id [id ...] */
export const xdelex: WriteCommand = write("xdelex", "stream", {
  summary: "Deletes stream entries, with a choice of how to treat references from consumer groups",
  complexity: "O(1) for each ID, or O(G) for G consumer groups with `DELREF` or `ACKED`",
  since: "8.2.0",
  arity: -5,
  needsLevel: LEVEL_0_2,
  flags: ["write", "fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [KEY, POLICY_ARGUMENT, IDS_ARGUMENT],
  cost: deletionCost,
  run: (context) => deleteEntries(context, false),
});

/** XTRIM key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED] */
export const xtrim: WriteCommand = write("xtrim", "stream", {
  summary: "Removes the oldest entries of a stream",
  complexity: "O(N) where N is the number of entries removed, with a small constant",
  since: "5.0.0",
  arity: -4,
  flags: ["write"],
  keySpecs: [keyAt(1, "RW", "delete")],
  arguments: [
    KEY,
    block(
      "trim",
      oneOf("strategy", word("MAXLEN"), { ...word("MINID"), since: "6.2.0" }),
      optional(oneOf("operator", word("=", "equal"), word("~", "approximately"))),
      arg("threshold", "string"),
      { ...optional(arg("count", "integer", "LIMIT")), since: "6.2.0" },
      POLICY_ARGUMENT,
    ),
  ],
  history: [
    ["6.2.0", "Added the `MINID` and `LIMIT` options."],
    ["8.2.0", "Added the `KEEPREF`, `DELREF` and `ACKED` options."],
  ],
  tips: ["nondeterministic_output"],
  cost: trimCost(false),
  run(context) {
    const { keyspace, reply } = context;
    const options = new TrimOptions(context, false);
    const problem = options.read();
    if (problem !== null) return reply.error(problem);
    const ref = openStream(context, 1);
    if (ref === OTHER_TYPE) return;
    const { streams } = keyspace;
    const trimmed =
      ref === 0 || options.trim === null ? 0 : trimStream(streams, options.trim, options.policy);
    // Close even if the count is 0: a row of already deleted entries may have been removed.
    if (ref !== 0) streams.close();
    if (trimmed > 0) context.changed(1, KeyEvent.Stream, "xtrim");
    reply.integer(trimmed);
  },
});
