import { ValueType, type ListSide } from "@ferrite/storage";
import type { WaitingWrite } from "../command.ts";
import type { Argv } from "../../resp/argv.ts";
import { collectionAt, timeoutMsAt, type Pop } from "../blocking-pops.ts";

/**
 * Builds the blocking hooks of a list command. `timeoutAt` locates the timeout argument. `takenFrom` returns the end at
 * which undelivered elements are put back; it is absent for commands that move them to another list.
 */
export function waitsForElements(
  timeoutAt: (argv: Argv) => number,
  pop: Pop,
  takenFrom?: (argv: Argv) => ListSide,
): WaitingWrite {
  const giveBack = (argv: Argv, [key, ...elements]: readonly string[]): readonly string[] => [
    takenFrom!(argv) === "start" ? "LPUSH" : "RPUSH",
    key,
    ...elements.toReversed(),
  ];
  return {
    ...(takenFrom === undefined ? {} : { giveBack }),
    timeoutMsOf: (argv) => timeoutMsAt(argv, timeoutAt(argv)),
    stock: (context, index) => {
      const ref = collectionAt(context, index, ValueType.List);
      return ref === 0 ? 0 : context.keyspace.lists.length(ref);
    },
    serve: (context, index) => pop(context, index, collectionAt(context, index, ValueType.List)),
  };
}
