import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { refuseModule } from "./refuse-module.ts";

/** MODULE LOAD */
export const moduleLoad: EdgeCommand = {
  kind: "edge",
  name: "module|load",
  summary: "Loads a module",
  differs: "always returns an error, because Ferrite does not load modules",
  complexity: "O(1)",
  since: "4.0.0",
  group: "server",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [
    { name: "path", type: "string" },
    { name: "arg", type: "string", flags: ["optional", "multiple"] },
  ],
  run: refuseModule,
};
