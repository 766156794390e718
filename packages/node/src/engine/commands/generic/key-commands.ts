/** The commands that test for keys of any type and delete them. */
import { keyAt, keyRange, read, write, type SharedFacts } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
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

const KEY_COUNT = {
  group: "generic",
  complexity: "O(N) where N is the number of keys given",
  flags: ["fast"],
  keySpecs: [keyRange(1, -1, "RO")],
  syntax: "key...",
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
} satisfies SharedFacts;

export const exists: ReadCommand = read("exists", KEY_COUNT, {
  summary: "Returns how many of the given keys exist",
  since: "1.0.0",
  history: [["3.0.3", "Accepts multiple keys."]],
  cost: basicCost,
  /** A key named twice counts twice. */
  run(context) {
    let count = 0;
    for (let index = 1; index < context.argv.count; index++) {
      if (findKeyUntouched(context, index) !== 0) count++;
    }
    context.reply.integer(count);
  },
});

export const type: ReadCommand = read("type", "generic", {
  summary: "Returns the type of the value stored at a key",
  since: "1.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const ref = findKeyUntouched(context, 1);
    context.reply.simple(ref === 0 ? "none" : typeName(context.keyspace.type(ref)));
  },
});

export const touch: ReadCommand = read("touch", KEY_COUNT, {
  summary: "Updates the last access time of keys and returns how many exist",
  since: "3.2.1",
  cost: basicCost,
  /** Access times are local, so this updates only the client's node. It ignores CLIENT NO-TOUCH. */
  run(context) {
    const { keyspace, nowMs } = context;
    let count = 0;
    for (let index = 1; index < context.argv.count; index++) {
      const ref = findKeyUntouched(context, index);
      if (ref === 0) continue;
      keyspace.touch(ref, nowMs);
      count++;
    }
    context.reply.integer(count);
  },
});

export const del: WriteCommand = write("del", "generic", {
  summary: "Deletes keys",
  complexity: "O(N) where N is the number of keys, and O(M) more for each collection of M elements",
  since: "1.0.0",
  keySpecs: [keyRange(1, -1, "RM", "delete")],
  syntax: "key...",
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: removeKeys,
});

export const unlink: WriteCommand = write("unlink", "generic", {
  summary: "Deletes keys and reclaims their memory incrementally",
  complexity: "O(1) for each key, plus O(N) to reclaim its memory",
  since: "4.0.0",
  flags: ["fast"],
  keySpecs: [keyRange(1, -1, "RM", "delete")],
  syntax: "key...",
  tips: ["request_policy:multi_shard", "response_policy:agg_sum"],
  cost: basicCost,
  run: removeKeys,
});
