/** The commands that test for keys of any type and delete them. */
import { BASE_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { KEY, keyAt, keyRange } from "../key-specs.ts";
import { findKeyUntouched } from "../lookup.ts";
import { typeName } from "../value-types.ts";

/** Removes the keys from argument 1 on and replies with their number. DEL and UNLINK are the same, because freeing a block is cheap. */
function removeKeys(context: WriteContext): void {
  const { argv, keyspace, nowMs } = context;
  let removed = 0;
  for (let index = 1; index < argv.count; index++) {
    if (!keyspace.remove(argv.buffer, argv.starts[index], argv.ends[index], nowMs)) continue;
    removed++;
    context.changed(index, KeyEvent.Generic, "del");
  }
  context.reply.integer(removed);
}

/** EXISTS key [key ...] */
export const exists: ReadCommand = {
  kind: "read",
  name: "exists",
  summary: "Returns how many of the given keys exist",
  complexity: "O(N) where N is the number of keys given",
  since: "1.0.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  history: [["3.0.3", "Accepts multiple keys."]],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: runExists,
};

/** A key named twice counts twice. */
function runExists(context: KeyContext): void {
  let count = 0;
  for (let index = 1; index < context.argv.count; index++) {
    if (findKeyUntouched(context, index) !== 0) count++;
  }
  context.reply.integer(count);
}

/** TYPE key */
export const type: ReadCommand = {
  kind: "read",
  name: "type",
  summary: "Returns the type of the value stored at a key",
  complexity: "O(1)",
  since: "1.0.0",
  group: "generic",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyAt(1, "RO")],
  arguments: [KEY],
  cost: basicCost,
  run: runType,
};

function runType(context: KeyContext): void {
  const ref = findKeyUntouched(context, 1);
  context.reply.simple(ref === 0 ? "none" : typeName(context.keyspace.type(ref)));
}

/** TOUCH key [key ...] */
export const touch: ReadCommand = {
  kind: "read",
  name: "touch",
  summary: "Updates the last access time of keys and returns how many exist",
  complexity: "O(N) where N is the number of keys given",
  since: "3.2.1",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["keyspace", "read", "fast"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: runTouch,
};

/** Marks the keys as used on the node that was asked, whatever CLIENT NO-TOUCH says: idle times are each node's own. */
function runTouch(context: KeyContext): void {
  const { keyspace, nowMs } = context;
  let count = 0;
  for (let index = 1; index < context.argv.count; index++) {
    const ref = findKeyUntouched(context, index);
    if (ref === 0) continue;
    keyspace.touch(ref, nowMs);
    count++;
  }
  context.reply.integer(count);
}

/** DEL key [key ...] */
export const del: WriteCommand = {
  kind: "write",
  name: "del",
  summary: "Deletes keys",
  complexity: "O(N) where N is the number of keys, and O(M) more for each collection of M elements",
  since: "1.0.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["write"],
  categories: ["keyspace", "write", "slow"],
  keySpecs: [keyRange(1, -1, "RM", "delete")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: removeKeys,
};

/** UNLINK key [key ...] */
export const unlink: WriteCommand = {
  kind: "write",
  name: "unlink",
  summary: "Deletes keys and reclaims their memory incrementally",
  complexity: "O(1) for each key, plus O(N) to reclaim its memory",
  since: "4.0.0",
  group: "generic",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["write", "fast"],
  categories: ["keyspace", "write", "fast"],
  keySpecs: [keyRange(1, -1, "RM", "delete")],
  arguments: [{ name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] }],
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: removeKeys,
};
