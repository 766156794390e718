import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { TransactionCommand } from "../command.ts";

export const exec: TransactionCommand = {
  kind: "transaction",
  name: "exec",
  summary: "Runs the queued commands atomically, unless a watched key has changed",
  differs:
    "asynchronous commands cannot be queued (`AUTH`, `CONFIG SET`, user and membership " +
    "changes); a transaction is limited to 64 MiB",
  complexity: "Depends on the queued commands",
  since: "1.2.0",
  group: "transactions",
  arity: 1,
  flags: ["noscript", "loading", "stale", "skip_slowlog"],
  categories: ["slow", "transaction"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
};
