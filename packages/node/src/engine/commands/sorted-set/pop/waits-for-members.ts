import { ValueType } from "@ferrite/storage";
import type { WaitingWrite } from "../../command.ts";
import type { Argv } from "../../../resp/argv.ts";
import { secondsArgument } from "../../timeout.ts";
import { collectionAt, type Pop } from "../../waiting-pops.ts";

/** How a command waits for members of sorted sets; `timeoutAt` is the argument that says how long. */
export function waitsForMembers(timeoutAt: (argv: Argv) => number, pop: Pop): WaitingWrite {
  return {
    timeoutMsOf: (argv) => {
      const timeout = secondsArgument(argv, timeoutAt(argv));
      return typeof timeout === "string" ? null : timeout;
    },
    stock: (context, index) => {
      const ref = collectionAt(context, index, ValueType.SortedSet);
      return ref === 0 ? 0 : context.keyspace.sortedSets.length(ref);
    },
    serve: (context, index) =>
      pop(context, index, collectionAt(context, index, ValueType.SortedSet)),
    giveBack: (_argv, [key, ...members]) => {
      // A score that was written since the pop is the newer one.
      const words = ["ZADD", key, "NX"];
      for (let at = 0; at < members.length; at += 2) words.push(members[at + 1], members[at]);
      return words;
    },
  };
}
