import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand, EdgeContext } from "../../command.ts";
import { memoryFigures } from "./memory-figures.ts";

/** MEMORY STATS */
export const memoryStats: EdgeCommand = {
  kind: "edge",
  name: "memory|stats",
  summary: "Returns a breakdown of memory usage",
  differs: "returns only the fields that apply to Ferrite; `INFO memory` has more",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run: runStats,
};

function runStats({ reply, server }: EdgeContext): void {
  const { used, peak, resident, dataset, clients } = memoryFigures(server);
  const keys = server.replica.keyspace.size;
  const integers: readonly (readonly [string, number])[] = [
    ["peak.allocated", peak],
    ["total.allocated", used],
    ["clients.normal", clients],
    ["overhead.total", Math.max(0, used - dataset)],
    ["keys.count", keys],
    ["keys.bytes-per-key", keys === 0 ? 0 : Math.round(dataset / keys)],
    ["dataset.bytes", dataset],
    ["fragmentation.bytes", resident - used],
  ];
  const doubles: readonly (readonly [string, number])[] = [
    ["dataset.percentage", (dataset * 100) / used],
    ["peak.percentage", (used * 100) / peak],
    ["fragmentation", resident / used],
  ];
  reply.map(integers.length + doubles.length);
  for (const [name, value] of integers) {
    reply.bulkText(name);
    reply.integer(value);
  }
  for (const [name, value] of doubles) {
    reply.bulkText(name);
    reply.double(value);
  }
}
