/** The commands that both servers have. */
import { createCommandTable } from "@ferrite/node/simulation";

/** The command groups that Redis has only in modules, if at all. */
const OTHER_GROUPS: ReadonlySet<string> = new Set([
  "ferrite",
  "probabilistic",
  "json",
  "search",
  "vector-set",
]);
const ONLY_IN_VALKEY: ReadonlySet<string> = new Set([
  "client|capa",
  "cluster|migrateslots",
  "delifeq",
  "script|show",
]);

/** The versions after the one that the tests run. */
export const NEWER_VERSION: RegExp = /^8\.1\d\.0$/;

/** The full names of commands, containers and their subcommands. */
export function sharedCommandNames(): string[] {
  return createCommandTable()
    .commands.flatMap((command) =>
      command.kind === "container" ? [command, ...command.subcommands] : [command],
    )
    .filter(({ group, name }) => !OTHER_GROUPS.has(group) && !ONLY_IN_VALKEY.has(name))
    .filter(({ since }) => !NEWER_VERSION.test(since))
    .map(({ name }) => name);
}
