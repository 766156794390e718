import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../../command.ts";
import { findOfType, OTHER_TYPE } from "../../lookup.ts";
import { multiPopRequest } from "./multi-pop-request.ts";
import { popMembers } from "./pop-members.ts";
import { multiPopCost, SEEK_NS } from "../../costs.ts";
import { countedKeys } from "../../key-specs.ts";

/** ZMPOP numkeys key [key ...] <MIN | MAX> [COUNT count] */
export const zmpop: WriteCommand = {
  kind: "write",
  name: "zmpop",
  summary: "Removes and returns the lowest or highest members of the first non-empty sorted set",
  complexity: "O(K) + O(M*log(N)) for K keys and M members popped from a sorted set of N",
  since: "7.0.0",
  group: "sorted-set",
  arity: -4,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "movablekeys"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [countedKeys(1, "RW", "access", "delete")],
  arguments: [
    { name: "numkeys", type: "integer" },
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    {
      name: "where",
      type: "oneof",
      arguments: [
        { name: "min", type: "pure-token", token: "MIN" },
        { name: "max", type: "pure-token", token: "MAX" },
      ],
    },
    { name: "count", type: "integer", token: "COUNT", flags: ["optional"] },
  ],
  cost: multiPopCost(1, SEEK_NS),
  run: runZmpop,
};

function runZmpop(context: WriteContext): void {
  const { argv, reply } = context;
  const request = multiPopRequest(argv, 1);
  if (typeof request === "string") {
    reply.error(request);
    return;
  }
  for (let index = 2; index < 2 + request.keys; index++) {
    const ref = findOfType(context, index, ValueType.SortedSet);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) continue;
    reply.array(2);
    reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
    popMembers(context, index, ref, { ...request, form: "pairs" });
    return;
  }
  reply.nullArray();
}
