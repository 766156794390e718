/** The commands that both servers have. */
import { createCommandTable } from "@ferrite/node/simulation";

/** Matches the `since` version of a command that redis-server 7.0 lacks. */
export const LATER_THAN_REDIS_7_0: RegExp = /^(7\.[1-9]|[89]\.)/;

/** Full names, containers and their sub-commands. Ferrite's own commands and those of modules are unknown to Redis. */
export function sharedCommandNames(): string[] {
  return createCommandTable()
    .commands.flatMap((command) =>
      command.kind === "container" ? [command, ...command.subcommands] : [command],
    )
    .filter(
      ({ group, since }) =>
        group !== "ferrite" && group !== "probabilistic" && !LATER_THAN_REDIS_7_0.test(since),
    )
    .map(({ name }) => name);
}
