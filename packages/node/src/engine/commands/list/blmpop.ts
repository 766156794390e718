import { ValueType } from "@ferrite/storage";
import type { WriteCommand, WriteContext } from "../command.ts";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { secondsArgument } from "../timeout.ts";
import { LIST_QUEUE } from "../waiting-line.ts";
import { popOrWait } from "../waiting-pops.ts";
import { multiPopOptions, type MultiPopOptions } from "./multi-pop-options.ts";
import { popSeveral } from "./pop-several.ts";
import { waitsForElements } from "./waits-for-elements.ts";
import { multiPopCost, WALK_NS } from "../costs.ts";
import { countedKeys } from "../key-specs.ts";

/** BLMPOP timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count] */
export const blmpop: WriteCommand = {
  kind: "write",
  name: "blmpop",
  summary:
    "Removes and returns elements from the first non-empty list, blocking until one is " +
    "available",
  complexity: "O(N+M) for N keys and M elements popped",
  since: "7.0.0",
  group: "list",
  arity: -5,
  flags: ["write", "blocking", "movablekeys"],
  categories: ["write", "list", "slow", "blocking"],
  keySpecs: [countedKeys(2, "RW", "access", "delete")],
  arguments: [
    { name: "timeout", type: "double" },
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    {
      name: "where",
      type: "oneof",
      arguments: [
        { name: "left", type: "pure-token", token: "LEFT" },
        { name: "right", type: "pure-token", token: "RIGHT" },
      ],
    },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  needsLevel: APPLICATIONS_LEVEL,
  cost: multiPopCost(2, WALK_NS),
  run: runBlmpop,
  waits: waitsForElements(
    () => 1,
    // They were right when the client began to wait.
    (context, index, ref) =>
      popSeveral(context, index, ref, multiPopOptions(context.argv, 2) as MultiPopOptions),
    (argv) => (multiPopOptions(argv, 2) as MultiPopOptions).side,
  ),
};

function runBlmpop(context: WriteContext): void {
  const { argv, reply } = context;
  const options = multiPopOptions(argv, 2);
  const timeout = typeof options === "string" ? options : secondsArgument(argv, 1);
  if (typeof options === "string" || typeof timeout === "string") {
    reply.error(String(timeout));
    return;
  }
  const place = { first: 3, count: options.keyCount, queue: LIST_QUEUE };
  popOrWait(context, ValueType.List, place, (_, index, ref) =>
    popSeveral(context, index, ref, options),
  );
}
