import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { refuseModule } from "./refuse-module.ts";

/** MODULE LOADEX */
export const moduleLoadex: EdgeCommand = {
  kind: "edge",
  name: "module|loadex",
  summary: "Loads a module with its settings",
  differs: "always returns an error, because Ferrite does not load modules",
  complexity: "O(1)",
  since: "7.0.0",
  group: "server",
  arity: -3,
  needsLevel: BASE_LEVEL,
  flags: ["admin", "noscript", "no_async_loading"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
  arguments: [
    { name: "path", type: "string" },
    {
      name: "configs",
      type: "block",
      token: "CONFIG",
      flags: ["optional", "multiple", "multiple_token"],
      arguments: [
        { name: "name", type: "string" },
        { name: "value", type: "string" },
      ],
    },
    {
      name: "args",
      type: "block",
      token: "ARGS",
      flags: ["optional", "multiple"],
      arguments: [{ name: "arg", type: "string" }],
    },
  ],
  run: refuseModule,
};
