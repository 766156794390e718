import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** MODULE UNLOAD */
export const moduleUnload: EdgeCommand = {
  kind: "edge",
  name: "module|unload",
  summary: "Unloads a module",
  differs: "always returns an error, because Ferrite does not load modules",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [{ name: "name", type: "string" }],
  run: ({ reply }) => reply.error("ERR Error unloading module: no such module with that name"),
};
