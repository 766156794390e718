import { BASE_LEVEL } from "../../../feature-level.ts";
import type { EdgeCommand } from "../../command.ts";

/** MEMORY PURGE: there is no allocator that would have to be asked. */
export const memoryPurge: EdgeCommand = {
  kind: "edge",
  name: "memory|purge",
  summary: "Releases free memory to the operating system",
  differs: "has no effect; a node runs garbage collection automatically after two idle seconds",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  run: ({ reply }) => reply.ok(),
};
