import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { TransactionCommand } from "../command.ts";

export const exec: TransactionCommand = {
  kind: "transaction",
  name: "exec",
  summary: "Runs what was queued, with nothing in between; nothing when a watched key has changed",
  differs:
    "what answers later can not be queued (`AUTH`, `CONFIG SET`, changes of users and members); a transaction may have 64 MiB",
  complexity: "As its commands",
  since: "1.2.0",
  group: "transactions",
  arity: 1,
  flags: ["noscript", "loading", "stale", "skip_slowlog"],
  categories: ["slow", "transaction"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
};
