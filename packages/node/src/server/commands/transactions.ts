/** MULTI, EXEC, DISCARD, WATCH and UNWATCH. */
import { builderOf, keyRange } from "../../engine/commands/builders.ts";
import { edge } from "./edge-command.ts";
import type {
  EdgeCommand,
  TransactionCommand,
  CommandSpec,
} from "../../engine/commands/command.ts";

const control = builderOf<TransactionCommand>("transaction");

export const multi: TransactionCommand = control("multi", "transactions", {
  summary: "Starts a transaction",
  since: "1.2.0",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
});

export const exec: TransactionCommand = control("exec", "transactions", {
  summary: "Runs the queued commands atomically, unless a watched key has changed",
  differs:
    "asynchronous commands cannot be queued (`AUTH`, `CONFIG SET`, user and membership " +
    "changes); a transaction is limited to 64 MiB",
  complexity: "Depends on the queued commands",
  since: "1.2.0",
  flags: ["noscript", "loading", "stale", "skip_slowlog"],
});

export const discard: TransactionCommand = control("discard", "transactions", {
  summary: "Discards the queued commands and unwatches all keys",
  complexity: "O(N) where N is the number of commands that were queued",
  since: "2.0.0",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
});

export const watch: EdgeCommand = edge("watch", "transactions", {
  summary: "Watches keys and aborts the next transaction if any of them changes",
  complexity: "O(1) for each key",
  since: "2.2.0",
  flags: ["noscript", "loading", "stale", "fast", "allow_busy"],
  keySpecs: [keyRange(1, -1, "RO")],
  syntax: "key...",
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
