/** `ferrite safe-mode skip` and `retry`: the two ways out of safe mode. */
import type { CommandPosition } from "@ferrite/node/backup";
import { dataDirectoryOwner } from "@ferrite/node/machine";
import { Command } from "commander";
import { positionText, readPlace } from "../backup/recover-command.ts";
import { CliError } from "../errors.ts";
import { readSettings, addSettingOptions } from "../start/given-settings.ts";
import type { World } from "../world.ts";

const OUTCOME_TIMEOUT_MS = 30_000;

const ACTIONS = [
  ["skip", "skip the command on all members, unless one of them may have applied it"],
  ["retry", "run the command again on this node"],
] as const;

const NOTES = `
A node that has died twice in the same command starts in safe mode. Its log, /readyz and \`ferrite doctor\` show the
command's position. Run these commands on that node's machine, as root or as the user that runs the node.

Examples:
  $ ferrite safe-mode skip 48211.3 --config /etc/ferrite/ferrite.conf
  $ ferrite safe-mode retry 48211.3 --dir /var/lib/ferrite`;

export function safeModeCommand(world: World): Command {
  const command = new Command("safe-mode")
    .description("skip or retry a command that keeps crashing the nodes")
    .addHelpText("after", NOTES);
  for (const [action, description] of ACTIONS) {
    const subcommand = command
      .command(action)
      .description(description)
      .argument("<position>", "the command's position in the log, such as 48211.3", readPlace)
      .option("--config <file>", "the node's configuration file, in redis.conf syntax");
    addSettingOptions(subcommand);
    subcommand.action(
      async (place: CommandPosition, options: Readonly<Record<string, unknown>>) => {
        const { dataDir } = readSettings(world, options).config;
        const { readSafeModeNotice, requestInSafeMode } = await import("@ferrite/node");
        const notice = await readSafeModeNotice(dataDir);
        if (notice === null || dataDirectoryOwner(dataDir) === null) {
          throw new CliError("refused", `no node is running in safe mode in ${dataDir}`);
        }
        world.print(notice);
        const refusal = await requestInSafeMode(dataDir, { action, place }, OUTCOME_TIMEOUT_MS);
        if (refusal !== null) throw new CliError("refused", refusal);
        world.print(
          action === "skip"
            ? `all members agreed to skip ${positionText(place)} and are resuming`
            : `the node is running ${positionText(place)} again`,
        );
      },
    );
  }
  return command;
}
