import type { WriteCommand } from "../../command.ts";
import { APPLICATIONS_LEVEL } from "../../../feature-level.ts";
import { popMemberOrWait, waitsForMember } from "./pop-member.ts";

/** BZPOPMAX key [key ...] timeout */
export const bzpopmax: WriteCommand = {
  kind: "write",
  name: "bzpopmax",
  summary:
    "Takes the member with the highest score of the first sorted set that has any, or waits for one",
  complexity: "O(log(N)) in the members",
  since: "5.0.0",
  group: "sorted-set",
  arity: -3,
  flags: ["write", "noscript", "blocking", "fast"],
  categories: ["write", "sortedset", "fast", "blocking"],
  keySpecs: [
    {
      flags: ["RW", "access", "delete"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "range", lastKey: -2, keyStep: 1, limit: 0 },
    },
  ],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "timeout", type: "double" },
  ],
  history: [["6.0.0", "The timeout may have a fraction."]],
  needsLevel: APPLICATIONS_LEVEL,
  run: (context) => popMemberOrWait(context, "highest"),
  waits: waitsForMember("highest"),
};
