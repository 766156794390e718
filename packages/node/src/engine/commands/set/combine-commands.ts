/** The union, intersection and difference of sets. */
import type { ByteRange, MemberList, SetReader } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { parseInteger } from "../arguments/integer.ts";
import { BulkRow } from "../bulk-row.ts";
import { combinationCost } from "../combination-costs.ts";
import {
  arg,
  countedKeys,
  KEY,
  keyAt,
  keyRange,
  multiple,
  optional,
  read,
  write,
} from "../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { intersect, subtract, unite, walkAll } from "./set-operations.ts";

const row = new BulkRow();

/** Replies with the members that `find` passes to `take`. `find` returns false if it has replied with an error. */
function replyFound(
  { reply }: KeyContext,
  find: (take: (member: SetReader) => void) => boolean,
): void {
  let count = 0;
  const begin = reply.beginSet();
  row.begin(reply);
  const isFound = find((member) => {
    row.add(member.buffer, member.start, member.end);
    count++;
  });
  row.end();
  if (isFound) reply.endSet(begin, count);
}

const destination = new ArgumentRange();

/**
 * Replaces the key of argument 1 by the set of members that `find` passes to `take`, and replies with its size. `event`
 * is the keyspace event. `find` returns false if it has replied with an error.
 */
function storeMembers(
  context: WriteContext,
  event: string,
  find: (take: (member: ByteRange) => void) => boolean,
): void {
  const { argv, keyspace, nowMs, reply } = context;
  const members = keyspace.sets.memberList();
  if (!find((member) => void members.add(member))) return;
  const key = destination.set(argv, 1);
  if (members.count > 0) {
    if (!keyspace.sets.build(key, members, nowMs)) addEach(context, key, members);
    context.changed(1, KeyEvent.Set, event);
  } else if (keyspace.remove(key.buffer, key.start, key.end, nowMs)) {
    context.changed(1, KeyEvent.Generic, "del");
  }
  reply.integer(members.count);
}

function addEach({ keyspace, nowMs }: WriteContext, key: ByteRange, members: MemberList): void {
  keyspace.sets.edit(key, 0, nowMs);
  for (let place = keyspace.sets.addFirst(members); place < members.count; place++) {
    keyspace.sets.add(members.seek(place));
  }
}

/** SUNION key [key ...] */
export const sunion: ReadCommand = read("sunion", "set", {
  summary: "Returns the union of sets",
  complexity: "O(N) where N is the number of members of all sets",
  since: "1.0.0",
  arity: -2,
  flags: ["readonly"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [multiple(KEY)],
  tips: ["nondeterministic_output_order"],
  cost: combinationCost("union", "set"),
  run(context) {
    replyFound(context, (take) => unite(context, 1, take));
  },
});

/** SUNIONSTORE destination key [key ...] */
export const sunionstore: WriteCommand = write("sunionstore", "set", {
  summary: "Stores the union of sets",
  complexity: "O(N) where N is the number of members of all sets",
  since: "1.0.0",
  arity: -3,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyRange(2, -1, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("union", "storedSet"),
  run(context) {
    storeMembers(context, "sunionstore", (take) => walkAll(context, 2, take));
  },
});

/** SINTER key [key ...] */
export const sinter: ReadCommand = read("sinter", "set", {
  summary: "Returns the intersection of sets",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "1.0.0",
  arity: -2,
  flags: ["readonly"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [multiple(KEY)],
  tips: ["nondeterministic_output_order"],
  cost: combinationCost("intersection", "set"),
  run(context) {
    replyFound(context, (take) => intersect(context, 1, context.argv.count, take));
  },
});

/** SINTERSTORE destination key [key ...] */
export const sinterstore: WriteCommand = write("sinterstore", "set", {
  summary: "Stores the intersection of sets",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "1.0.0",
  arity: -3,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "RW", "update"), keyRange(2, -1, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("intersection", "storedSet"),
  run(context) {
    storeMembers(context, "sinterstore", (take) => intersect(context, 2, context.argv.count, take));
  },
});

/** SINTERCARD numkeys key [key ...] [LIMIT limit] */
export const sintercard: ReadCommand = read("sintercard", "set", {
  summary: "Returns the size of the intersection of sets, up to a limit",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "7.0.0",
  arity: -3,
  flags: ["readonly", "movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  arguments: [arg("numkeys", "integer"), multiple(KEY), optional(arg("limit", "integer", "LIMIT"))],
  cost: combinationCost("intersection", "count"),
  run(context) {
    const { argv, reply } = context;
    const keys = parseInteger(argv.buffer, argv.starts[1], argv.ends[1]);
    if (keys === null || keys < 1) {
      reply.error("ERR numkeys should be greater than 0");
      return;
    }
    if (keys > argv.count - 2) {
      reply.error("ERR Number of keys can't be greater than number of args");
      return;
    }
    const behind = 2 + Number(keys);
    const limit = readLimit(context, behind);
    if (typeof limit === "string") {
      reply.error(limit);
      return;
    }
    let count = 0;
    const isDone = intersect(context, 2, behind, () => {
      count++;
      return count < limit;
    });
    if (isDone) reply.integer(count);
  },
});

/** Returns the last LIMIT (0 means unlimited), or an error text. */
function readLimit({ argv }: KeyContext, first: number): number | string {
  let limit = Infinity;
  for (let index = first; index < argv.count; index += 2) {
    const value = index + 1;
    if (!argv.isWord(index, "LIMIT") || value === argv.count) return SYNTAX_ERROR;
    const wanted = parseInteger(argv.buffer, argv.starts[value], argv.ends[value]);
    if (wanted === null || wanted < 0) return "ERR LIMIT can't be negative";
    limit = Number(wanted) || Infinity;
  }
  return limit;
}

/** SDIFF key [key ...] */
export const sdiff: ReadCommand = read("sdiff", "set", {
  summary: "Returns the difference of sets",
  complexity: "O(N) where N is the number of members of all sets",
  since: "1.0.0",
  arity: -2,
  flags: ["readonly"],
  keySpecs: [keyRange(1, -1, "RO", "access")],
  arguments: [multiple(KEY)],
  tips: ["nondeterministic_output_order"],
  cost: combinationCost("difference", "set"),
  run(context) {
    replyFound(context, (take) => subtract(context, 1, take));
  },
});

/** SDIFFSTORE destination key [key ...] */
export const sdiffstore: WriteCommand = write("sdiffstore", "set", {
  summary: "Stores the difference of sets",
  complexity: "O(N) where N is the number of members of all sets",
  since: "1.0.0",
  arity: -3,
  flags: ["write", "denyoom"],
  keySpecs: [keyAt(1, "OW", "update"), keyRange(2, -1, "RO", "access")],
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "key", type: "key", keySpecIndex: 1, flags: ["multiple"] },
  ],
  grows: "byCopies",
  cost: combinationCost("difference", "storedSet"),
  run(context) {
    storeMembers(context, "sdiffstore", (take) => subtract(context, 2, take));
  },
});
