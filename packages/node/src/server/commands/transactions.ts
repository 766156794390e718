/** MULTI, EXEC, DISCARD, WATCH and UNWATCH. */
import { KEY, keyRange, multiple } from "../../engine/commands/builders.ts";
import { edge } from "./edge-command.ts";
import type {
  EdgeCommand,
  TransactionCommand,
  CommandSpec,
} from "../../engine/commands/command.ts";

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
};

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
};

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
};

export const watch: EdgeCommand = edge("watch", "transactions", {
  summary: "Watches keys and aborts the next transaction if any of them changes",
  complexity: "O(1) for each key",
  since: "2.2.0",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  keySpecs: [keyRange(1, -1, "RO")],
  arguments: [multiple(KEY)],
  // WATCH reads whether the keys exist, and earlier writes must not count as changes.
  isConfirmed: true,
  run({ argv, reply, client }) {
    for (let index = 1; index < argv.count; index++) {
      const refusal = client.transaction.watch(argv.bytes(index), client.database);
      if (refusal !== null) return reply.error(refusal);
    }
    return reply.ok();
  },
});

export const unwatch: EdgeCommand = edge("unwatch", "transactions", {
  summary: "Unwatches all keys",
  since: "2.2.0",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  run: ({ client, reply }) => {
    client.transaction.unwatch();
    reply.ok();
  },
});

export const transactionCommands: readonly CommandSpec[] = [discard, exec, multi, unwatch, watch];
