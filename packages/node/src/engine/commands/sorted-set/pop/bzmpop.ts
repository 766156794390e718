import { ValueType, type EntryRef } from "@ferrite/storage";
import type { WriteCommand, WriteContext } from "../../command.ts";
import { APPLICATIONS_LEVEL } from "../../../feature-level.ts";
import { secondsArgument } from "../../timeout.ts";
import { SORTED_SET_QUEUE } from "../../waiting-line.ts";
import { popOrWait } from "../../waiting-pops.ts";
import { multiPopRequest, type MultiPopRequest } from "./multi-pop-request.ts";
import { popMembers } from "./pop-members.ts";
import { waitsForMembers } from "./waits-for-members.ts";
import { multiPopCost, SEEK_NS } from "../../costs.ts";
import { countedKeys } from "../../key-specs.ts";

/** BZMPOP timeout numkeys key [key ...] <MIN | MAX> [COUNT count] */
export const bzmpop: WriteCommand = {
  kind: "write",
  name: "bzmpop",
  summary:
    "Removes and returns the lowest or highest members of the first non-empty sorted set, " +
    "blocking until one is available",
  complexity: "O(K) + O(M*log(N)) for K keys and M members popped from a sorted set of N",
  since: "7.0.0",
  group: "sorted-set",
  arity: -5,
  flags: ["write", "blocking", "movablekeys"],
  categories: ["write", "sortedset", "slow", "blocking"],
  keySpecs: [countedKeys(2, "RW", "access", "delete")],
  arguments: [
    { name: "timeout", type: "double" },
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
  needsLevel: APPLICATIONS_LEVEL,
  cost: multiPopCost(2, SEEK_NS),
  run: runBzmpop,
  waits: waitsForMembers(
    () => 1,
    // The request was right when the client began to wait.
    (context, index, ref) =>
      popSeveral(context, index, ref, multiPopRequest(context.argv, 2) as MultiPopRequest),
  ),
};

function runBzmpop(context: WriteContext): void {
  const { argv, reply } = context;
  const request = multiPopRequest(argv, 2);
  const timeout = typeof request === "string" ? request : secondsArgument(argv, 1);
  if (typeof request === "string" || typeof timeout === "string") {
    reply.error(String(timeout));
    return;
  }
  const place = { first: 3, count: request.keys, queue: SORTED_SET_QUEUE };
  popOrWait(context, ValueType.SortedSet, place, (_, index, ref) =>
    popSeveral(context, index, ref, request),
  );
}

function popSeveral(
  context: WriteContext,
  index: number,
  ref: EntryRef,
  request: MultiPopRequest,
): void {
  const { argv, reply } = context;
  reply.array(2);
  reply.bulkRange(argv.buffer, argv.starts[index], argv.ends[index]);
  popMembers(context, index, ref, { ...request, form: "pairs" });
}
