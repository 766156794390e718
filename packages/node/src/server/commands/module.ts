/** MODULE and its subcommands. */
import { container } from "../../engine/commands/builders.ts";
import { edge, type EdgeContext } from "./edge-command.ts";
import { BUILT_IN_MODULES } from "./built-in-modules.ts";
import type { ContainerCommand, EdgeCommand } from "../../engine/commands/command.ts";
import { replyValue } from "./replies.ts";
import { helpCommand } from "../../engine/commands/registry/help.ts";

/**
 * Rejects MODULE LOAD and LOADEX. Clients match Redis's error text, so the reason goes to the log that the text refers
 * to.
 */
function refuseModule({ reply, server }: EdgeContext): void {
  server.explainModules();
  reply.error("ERR Error loading the extension. Please check the server logs.");
}

const moduleList: EdgeCommand = edge("module|list", "server", {
  summary: "Lists the loaded modules",
  differs:
    "lists `search`, `ReJSON` and `bf`, which are built in, so that clients detect their commands",
  since: "4.0.0",
  flags: ["admin", "noscript"],
  tips: ["nondeterministic_output_order"],
  run: ({ reply }) => {
    replyValue(
      reply,
      BUILT_IN_MODULES.map(([name, ver]) => ({ name, ver, path: "", args: [] })),
    );
  },
});

const moduleLoad: EdgeCommand = edge("module|load", "server", {
  summary: "Loads a module",
  differs: "always returns an error, because Ferrite does not load modules",
  since: "4.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
  syntax: "path [arg...]",
  run: refuseModule,
});

const moduleLoadex: EdgeCommand = edge("module|loadex", "server", {
  summary: "Loads a module with its settings",
  differs: "always returns an error, because Ferrite does not load modules",
  since: "7.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
  syntax: "path [<CONFIG <configs: name value>>...] [ARGS args...]",
  run: refuseModule,
});

const moduleUnload: EdgeCommand = edge("module|unload", "server", {
  summary: "Unloads a module",
  differs: "always returns an error, because Ferrite does not load modules",
  since: "4.0.0",
  flags: ["admin", "noscript", "no_async_loading"],
  syntax: "name",
  run: ({ reply }) => reply.error("ERR Error unloading module: no such module with that name"),
});

/** MODULE HELP: Redis' text without the sub-commands that are refused. */
const moduleHelp: EdgeCommand = helpCommand("module", { group: "server", since: "5.0.0" }, [
  "LIST",
  "    Return a list of loaded modules.",
]);

export const module: ContainerCommand = container("module", "server", {
  summary: "A container for commands about modules",
  since: "4.0.0",
  subcommands: [moduleHelp, moduleList, moduleLoad, moduleLoadex, moduleUnload],
});
