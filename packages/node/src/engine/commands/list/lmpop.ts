import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { multiPopOptions } from "./multi-pop-options.ts";
import { popSeveral } from "./pop-several.ts";
import { multiPopCost, WALK_NS } from "../costs.ts";
import { countedKeys } from "../key-specs.ts";

/** LMPOP numkeys key [key ...] <LEFT | RIGHT> [COUNT count] */
export const lmpop: WriteCommand = {
  kind: "write",
  name: "lmpop",
  summary: "Removes and returns elements from the first non-empty list",
  complexity: "O(N+M) for N keys and M elements popped",
  since: "7.0.0",
  group: "list",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "movablekeys"],
  categories: ["write", "list", "slow"],
  keySpecs: [countedKeys(1, "RW", "access", "delete")],
  arguments: [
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
  cost: multiPopCost(1, WALK_NS),
  run: runLmpop,
};

function runLmpop(context: WriteContext): void {
  const { argv, reply } = context;
  const options = multiPopOptions(argv, 1);
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  for (let index = 2; index < 2 + options.keyCount; index++) {
    const ref = findOfType(context, index, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) continue;
    popSeveral(context, index, ref, options);
    return;
  }
  reply.nullArray();
}
