/** The commands that add, increment and remove the members of a sorted set. */
import { ValueType } from "@ferrite/storage";
import { keyAt, write } from "../builders.ts";
import type { WriteCommand } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { addMembers } from "./add-members.ts";

export const zadd: WriteCommand = write("zadd", "sorted-set", {
  summary: "Adds members to a sorted set or updates their scores",
  differs: "stores the score -0 as 0; Redis keeps the sign in large sorted sets",
  complexity: "O(log(N)) for each member, in a sorted set of N",
  since: "1.2.0",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "update")],
  syntax:
    "key [condition: NX | XX]@3.0.2 [comparison: GT | LT]@6.2.0 [CH(change)]@3.0.2 " +
    "[INCR(increment)]@3.0.2 <data: score:double member>...",
  history: [
    ["2.4.0", "Accepts multiple members."],
    ["3.0.2", "Added the `XX`, `NX`, `CH` and `INCR` options."],
    ["6.2.0", "Added the `GT` and `LT` options."],
  ],
  cost: seekCost,
  run: (context) => addMembers(context, false),
});

export const zincrby: WriteCommand = write("zincrby", "sorted-set", {
  summary: "Increments the score of a member",
  complexity: "O(log(N)) where N is the number of members of the sorted set",
  since: "1.2.0",
  flags: ["denyoom", "fast"],
  syntax: "key increment:integer member",
  cost: seekCost,
  run: (context) => addMembers(context, true),
});

export const zrem: WriteCommand = write("zrem", "sorted-set", {
  summary: "Removes members from a sorted set",
  complexity: "O(M*log(N)) for M members out of N",
  since: "1.2.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RW", "delete")],
  syntax: "key member...",
  history: [["2.4.0", "Accepts multiple members."]],
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const { sortedSets } = keyspace;
    let ref = findOfType(context, 1, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    let removed = 0;
    for (let index = 2; index < argv.count && ref !== 0; index++) {
      const score = sortedSets.find(ref, argv.buffer, argv.starts[index], argv.ends[index]);
      if (Number.isNaN(score)) continue;
      ref = sortedSets.removeFound(ref);
      removed++;
    }
    if (removed > 0) reportElementRemoval(context, 1, KeyEvent.SortedSet, "zrem", ref === 0);
    reply.integer(removed);
  },
});
