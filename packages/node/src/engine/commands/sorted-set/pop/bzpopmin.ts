import type { WriteCommand } from "../../command.ts";
import { APPLICATIONS_LEVEL } from "../../../feature-level.ts";
import { popMemberOrWait, waitsForMember } from "./pop-member.ts";
import { seekCost } from "../../costs.ts";
import { keyRange } from "../../key-specs.ts";

/** BZPOPMIN key [key ...] timeout */
export const bzpopmin: WriteCommand = {
  kind: "write",
  name: "bzpopmin",
  summary:
    "Removes and returns the member with the lowest score of the first non-empty sorted set, " +
    "blocking until one is available",
  complexity: "O(log(N)) where N is the number of members",
  since: "5.0.0",
  group: "sorted-set",
  arity: -3,
  flags: ["write", "noscript", "blocking", "fast"],
  categories: ["write", "sortedset", "fast", "blocking"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "timeout", type: "double" },
  ],
  history: [["6.0.0", "The timeout can be fractional."]],
  needsLevel: APPLICATIONS_LEVEL,
  cost: seekCost,
  run: (context) => popMemberOrWait(context, "lowest"),
  waits: waitsForMember("lowest"),
};
