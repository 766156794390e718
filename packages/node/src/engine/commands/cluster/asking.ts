import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** ASKING: every node serves every key, so clients that speak to a cluster just go on. */
export const asking: EdgeCommand = {
  kind: "edge",
  name: "asking",
  summary: "Comes before a request that another node has sent here",
  differs: "is not needed, and always answered with `OK`: every node serves every key",
  complexity: "O(1)",
  since: "3.0.0",
  group: "cluster",
  arity: 1,
  needsLevel: BASE_LEVEL,
  flags: ["fast"],
  categories: ["fast", "connection"],
  keySpecs: [],
  arguments: [],
  run: ({ reply }) => reply.ok(),
};
