import { ValueType } from "@ferrite/storage";
import { COLLECTIONS_LEVEL } from "../../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../../lookup.ts";
import { parseRangeRequest, walkRange } from "./range-request.ts";
import { storeMembers } from "../store-members.ts";
import { rangeStoreCost } from "./costs.ts";
import { keyAt } from "../../key-specs.ts";

/** ZRANGESTORE dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count] */
export const zrangestore: WriteCommand = {
  kind: "write",
  name: "zrangestore",
  summary: "Stores a range of a sorted set in another key",
  complexity: "O(log(N)+M) for M members out of N",
  since: "6.2.0",
  group: "sorted-set",
  arity: -5,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["write", "denyoom"],
  categories: ["write", "sortedset", "slow"],
  keySpecs: [keyAt(1, "OW", "update"), keyAt(2, "RO", "access")],
  arguments: [
    { name: "dst", type: "key", keySpecIndex: 0 },
    { name: "src", type: "key", keySpecIndex: 1 },
    { name: "min", type: "string" },
    { name: "max", type: "string" },
    {
      name: "sortby",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "byscore", type: "pure-token", token: "BYSCORE" },
        { name: "bylex", type: "pure-token", token: "BYLEX" },
      ],
    },
    { name: "rev", type: "pure-token", token: "REV", flags: ["optional"] },
    {
      name: "offset_count",
      type: "block",
      token: "LIMIT",
      flags: ["optional"],
      arguments: [
        { name: "offset", type: "integer" },
        { name: "count", type: "integer" },
      ],
    },
  ],
  grows: "byCopies",
  cost: rangeStoreCost,
  run: runZrangestore,
};

function runZrangestore(context: WriteContext): void {
  const { argv, keyspace, reply } = context;
  const request = parseRangeRequest(argv, 2, { isStored: true });
  if (typeof request === "string") {
    reply.error(request);
    return;
  }
  const ref = findOfTypeToRead(context, 2, ValueType.SortedSet);
  if (ref === OTHER_TYPE) return;
  const members = keyspace.sets.memberList();
  if (ref !== 0) {
    const { walk } = walkRange(keyspace, ref, request);
    while (walk.next()) members.add(walk, walk.score);
  }
  storeMembers(context, 1, "zrangestore", members);
}
