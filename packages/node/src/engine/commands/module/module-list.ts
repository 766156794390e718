import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** MODULE LIST */
export const moduleList: EdgeCommand = {
  kind: "edge",
  name: "module|list",
  summary: "Lists the loaded modules",
  differs: "the list is always empty",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output_order"],
  run: ({ reply }) => reply.array(0),
};
