import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { TransactionCommand } from "../command.ts";

export const discard: TransactionCommand = {
  kind: "transaction",
  name: "discard",
  summary: "Discards the queued commands and unwatches all keys",
  complexity: "O(N) where N is the number of commands that were queued",
  since: "2.0.0",
  group: "transactions",
  arity: 1,
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  categories: ["fast", "transaction"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
};
