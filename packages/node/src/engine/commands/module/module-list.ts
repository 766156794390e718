import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";

/** redisvl reads a schema from FT.INFO from search 2.8.10 on, and would use features that Ferrite lacks with version 8. */
const BUILT_IN_MODULES: readonly (readonly [name: string, version: number])[] = [
  ["search", 21_005],
  ["ReJSON", 20_803],
];

/** MODULE LIST */
export const moduleList: EdgeCommand = {
  kind: "edge",
  name: "module|list",
  summary: "Lists the loaded modules",
  differs: "lists `search` and `ReJSON`, which are built in, so that clients detect their commands",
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
  run: ({ reply }) => {
    reply.array(BUILT_IN_MODULES.length);
    for (const [name, version] of BUILT_IN_MODULES) {
      reply.map(4);
      reply.bulkText("name");
      reply.bulkText(name);
      reply.bulkText("ver");
      reply.integer(version);
      reply.bulkText("path");
      reply.bulkText("");
      reply.bulkText("args");
      reply.array(0);
    }
  },
};
