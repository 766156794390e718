/** The commands that acknowledge, delete and trim the entries of a stream. */
import { StreamId } from "@ferrite/storage";
import { LEVEL_0_2 } from "../../feature-level.ts";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { costPerArgument, SEEK_NS } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { OTHER_TYPE } from "../lookup.ts";
import { deletionCost, namedEntriesCost, trimCost } from "./costs.ts";
import {
  IDS_ARGUMENT,
  POLICY_ARGUMENT,
  trimStream,
  isReferenced,
  policyAt,
  removeReferences,
  type ReferencePolicy,
} from "./references.ts";
import { closeGroup, openGroup, openStream, openStreamToRead } from "./open-stream.ts";
import { parseId, areIds } from "./parse-stream-id.ts";
import { TrimOptions, TRIM_ARGUMENTS } from "./trim-options.ts";
import type { Argv } from "../../resp/argv.ts";
import { integerAt } from "../arguments/integer.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";

const NOT_FOUND = -1;
const DELETED = 1;
const STILL_REFERENCED = 2;

interface Options {
  policy: ReferencePolicy | null;
  first: number;
  count: number;
}

const id = new StreamId();

/** With `acknowledges`, argument 2 is a group, and only entries that are pending in it are deleted. */
function deleteEntries(context: WriteContext, acknowledges: boolean): void {
  const { argv, keyspace, reply } = context;
  const { streams } = keyspace;
  const ref = openStream(context, 1);
  if (ref === OTHER_TYPE) return;
  const options = readOptions(argv, acknowledges ? 3 : 2);
  if (typeof options === "string") return reply.error(options);
  const { policy, first, count } = options;
  if (acknowledges ? !openGroup(context, ref, 2) : ref === 0) {
    reply.array(count);
    for (let left = count; left > 0; left -= 1) reply.integer(NOT_FOUND);
    return;
  }
  if (!areIds(context, first, first + count, id)) return;
  const lengthBefore = streams.head.length;
  reply.array(count);
  for (let index = first; index < first + count; index += 1) {
    parseId(context, index, id);
    reply.integer(deleteEntry(context, policy, acknowledges));
  }
  streams.close();
  context.effects?.addRequest();
  if (streams.head.length < lengthBefore) context.changed(1, KeyEvent.Stream, "xdel");
}

function deleteEntry(
  context: WriteContext,
  policy: ReferencePolicy | null,
  acknowledges: boolean,
): number {
  const { streams } = context.keyspace;
  if (acknowledges) {
    // The previous entry may have left another group open.
    openGroup(context, streams.head.ref, 2);
    if (!streams.group.acknowledge(id)) return NOT_FOUND;
    closeGroup(context, 2, "xack");
  }
  if (policy === "ACKED" && isReferenced(streams, id)) return STILL_REFERENCED;
  if (policy === "DELREF" && removeReferences(streams, id))
    context.happened(1, KeyEvent.Silent, "xack");
  return streams.rows.delete(id) || acknowledges ? DELETED : NOT_FOUND;
}

function readOptions(argv: Argv, from: number): Options | string {
  const options: Options = { policy: null, first: 0, count: 0 };
  for (let index = from; index < argv.count; index += 1) {
    if (argv.isWord(index, "IDS") && index + 1 < argv.count) {
      options.first = index + 2;
      options.count = integerAt(argv, index + 1);
      if (!(options.count > 0)) return "ERR Number of IDs must be a positive integer";
      index += 1 + options.count;
      if (index >= argv.count)
        return "ERR The `numids` parameter must match the number of arguments";
    } else {
      if (options.policy !== null) return SYNTAX_ERROR;
      options.policy = policyAt(argv, index);
      if (options.policy === null) return SYNTAX_ERROR;
    }
  }
  return options;
}

export const xack: WriteCommand = write("xack", "stream", {
  summary: "Acknowledges entries, removing them from the pending list of a consumer group",
  complexity: "O(1) for each ID",
  since: "5.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax: "key group id...",
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = openStreamToRead(context, 1);
    if (ref === OTHER_TYPE) return;
    if (!openGroup(context, ref, 2)) return reply.integer(0);
    if (!areIds(context, 3, argv.count, id)) return;
    let acknowledged = 0;
    for (let index = 3; index < argv.count; index += 1) {
      if (argv.count > 4) parseId(context, index, id);
      if (keyspace.streams.group.acknowledge(id)) acknowledged += 1;
    }
    if (acknowledged > 0) {
      closeGroup(context, 2, "xack");
      context.effects?.addRequest();
    }
    reply.integer(acknowledged);
  },
});

const DELETION = {
  group: "stream",
  complexity: "O(1) for each ID, or O(G) for G consumer groups with `DELREF` or `ACKED`",
  since: "8.2.0",
  needsLevel: LEVEL_0_2,
  flags: ["fast"],
  cost: deletionCost,
} satisfies SharedFacts;

export const xackdel: WriteCommand = write("xackdel", DELETION, {
  summary: "Acknowledges entries for a consumer group and deletes them from the stream",
  keySpecs: [keyAt(1, "RW", "update", "delete")],
  syntax: `key group ${POLICY_ARGUMENT} ${IDS_ARGUMENT}`,
  run: (context) => deleteEntries(context, true),
});

export const xdel: WriteCommand = write("xdel", "stream", {
  summary: "Deletes entries from a stream by ID and returns the number deleted",
  complexity: "O(1) for each ID",
  since: "5.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key id...",
  cost: namedEntriesCost(2, false),
  run(context) {
    const { argv, keyspace, reply } = context;
    const ref = openStream(context, 1);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.integer(0);
    if (!areIds(context, 2, argv.count, id)) return;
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

export const xdelex: WriteCommand = write("xdelex", DELETION, {
  summary: "Deletes stream entries, with a choice of how to treat references from consumer groups",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: `key ${POLICY_ARGUMENT} ${IDS_ARGUMENT}`,
  run: (context) => deleteEntries(context, false),
});

export const xtrim: WriteCommand = write("xtrim", "stream", {
  summary: "Removes the oldest entries of a stream",
  complexity: "O(N) where N is the number of entries removed, with a small constant",
  since: "5.0.0",
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: `key <trim: ${TRIM_ARGUMENTS} ${POLICY_ARGUMENT}>`,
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
