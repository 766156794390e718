import type { WriteCommand } from "../command.ts";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { popPairOrWait, waitsForPair } from "./pop-pair.ts";
import { basicCost } from "../costs.ts";
import { keyRange } from "../key-specs.ts";

/** BLPOP key [key ...] timeout */
export const blpop: WriteCommand = {
  kind: "write",
  name: "blpop",
  summary:
    "Removes and returns the first element of the first non-empty list, blocking until one is " +
    "available",
  complexity: "O(N) where N is the number of keys",
  since: "2.0.0",
  group: "list",
  arity: -3,
  flags: ["write", "noscript", "blocking"],
  categories: ["write", "list", "slow", "blocking"],
  keySpecs: [keyRange(1, -2, "RW", "access", "delete")],
  arguments: [
    { name: "key", type: "key", keySpecIndex: 0, flags: ["multiple"] },
    { name: "timeout", type: "double" },
  ],
  history: [["6.0.0", "The timeout can be fractional."]],
  needsLevel: APPLICATIONS_LEVEL,
  cost: basicCost,
  run: (context) => popPairOrWait(context, "start"),
  waits: waitsForPair("start"),
};
