/** ASKING, READONLY and READWRITE, which cluster clients send. */
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";

/** ASKING */
export const asking: EdgeCommand = edge("asking", "cluster", {
  summary: "Signals that the next command follows an ASK redirect",
  differs:
    "has no effect and always returns `OK`, because slots move atomically and no `ASK` is ever sent",
  complexity: "O(1)",
  since: "3.0.0",
  arity: 1,
  flags: ["fast"],
  categories: ["connection"],
  run: ({ reply }) => reply.ok(),
});

/** READONLY */
export const readonly: EdgeCommand = edge("readonly", "cluster", {
  summary: "Allows reads from a replica",
  differs: "has no effect and always returns `OK`, because every node serves all keys of its shard",
  complexity: "O(1)",
  since: "3.0.0",
  arity: 1,
  flags: ["loading", "stale", "fast"],
  categories: ["connection"],
  run: ({ reply }) => reply.ok(),
});

/** READWRITE */
export const readwrite: EdgeCommand = edge("readwrite", "cluster", {
  summary: "Reverts READONLY for the connection",
  differs: "has no effect and always returns `OK`, because every node serves all keys of its shard",
  complexity: "O(1)",
  since: "3.0.0",
  arity: 1,
  flags: ["loading", "stale", "fast"],
  categories: ["connection"],
  run: ({ reply }) => reply.ok(),
});
