import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import { memoryFigures } from "./memory-figures.ts";

/** MEMORY MALLOC-STATS */
export const memoryMallocStats: EdgeCommand = {
  kind: "edge",
  name: "memory|malloc-stats",
  summary: "Returns memory allocation statistics",
  differs:
    "reports the sizes of the keyspace blocks and of the V8 heap, which holds everything else",
  complexity: "O(N) where N is the number of connections",
  since: "4.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run: runMallocStats,
};

function runMallocStats({ reply, server }: EdgeContext): void {
  const { used, peak, resident, clients } = memoryFigures(server);
  const { keyspace } = server.replica;
  const lines = [
    ["heap and buffers", used],
    ["heap and buffers, the most so far", peak],
    ["resident", resident],
    ["blocks of keys and values", keyspace.usedBytes],
    ["of those in use", keyspace.dataBytes],
    ["requests and replies of clients", clients],
  ] as const;
  reply.verbatim("txt", lines.map(([name, bytes]) => `${name}: ${bytes}\n`).join(""));
}
