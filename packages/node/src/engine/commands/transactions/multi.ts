import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { TransactionCommand } from "../command.ts";

export const multi: TransactionCommand = {
  kind: "transaction",
  name: "multi",
  summary: "Starts a transaction",
  complexity: "O(1)",
  since: "1.2.0",
  group: "transactions",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  categories: ["fast", "transaction"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
};
