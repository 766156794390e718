/** MODULE and its subcommands. */
import { BASE_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand, EdgeCommand, EdgeContext } from "../command.ts";
import { replyHelp } from "../registry/help.ts";

/** MODULE LOAD and LOADEX. Clients know the error word by word, so the reason stands where it sends them. */
function refuseModule({ reply, server }: EdgeContext): void {
  server.explainModules();
  reply.error("ERR Error loading the extension. Please check the server logs.");
}

/** redisvl reads a schema from FT.INFO from search 2.8.10 on, and would use features that Ferrite lacks with version 8. */
const BUILT_IN_MODULES: readonly (readonly [name: string, version: number])[] = [
  ["search", 21_005],
  ["ReJSON", 20_803],
];

/** MODULE LIST */
const moduleList: EdgeCommand = {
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

/** MODULE LOAD */
const moduleLoad: EdgeCommand = {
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

/** MODULE LOADEX */
const moduleLoadex: EdgeCommand = {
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

/** MODULE UNLOAD */
const moduleUnload: EdgeCommand = {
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

const LINES: readonly string[] = ["LIST", "    Return a list of loaded modules."];

/** MODULE HELP: Redis' text without the sub-commands that are refused. */
const moduleHelp: EdgeCommand = {
  kind: "edge",
  name: "module|help",
  summary: "Returns help text for the subcommands",
  complexity: "O(1)",
  since: "5.0.0",
  group: "server",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["loading", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  run: (context) => replyHelp(context, "MODULE", LINES),
};

/** MODULE HELP | LIST | LOAD | LOADEX | UNLOAD */
export const module: ContainerCommand = {
  kind: "container",
  name: "module",
  summary: "A container for commands about modules",
  complexity: "Depends on the subcommand",
  since: "4.0.0",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [moduleHelp, moduleList, moduleLoad, moduleLoadex, moduleUnload],
};
