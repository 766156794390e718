/** `ferrite restore`: creates the data directory of a new cluster from a backup. */
import { SETTINGS } from "@ferrite/node/config";
import { Command } from "commander";
import { wholeNumber } from "../connection/connection-options.ts";
import { readSettings, addSettingOptions } from "../start/given-settings.ts";
import { shortPath } from "../terminal/paths.ts";
import { readTime } from "../terminal/time-option.ts";
import type { World, Finish } from "../world.ts";
import { Losses } from "./losses.ts";
import { SOURCE_HELP, withSourceOptions, type SourceFlags } from "./backup-location.ts";
import { badArgument } from "../errors.ts";

const NOTES = `
This command reads the same settings as \`ferrite start\` and writes the data directory for that node. The node starts as
a new single-node cluster with a new ID, so members of the old cluster cannot join or disturb it. Add further nodes,
with empty data directories, using \`ferrite member add\`.

If values on disk are corrupt in the backup, their keys are named, all others are restored, and the exit status is 1.

A sharded cluster is restored once for each shard. In a folder, shard-id selects that shard's file.

To bring keys back into a running cluster, use \`ferrite undo\`.

Examples:
  $ ferrite restore ferrite.backup --dir /var/lib/ferrite --node-name n1
  $ ferrite restore ferrite.backup --config /etc/ferrite/ferrite.conf
  $ ferrite restore /backups/ --to-time 2026-03-01T06:30:00Z --dir /var/lib/ferrite
  $ ssh store cat ferrite.backup | ferrite restore - --dir data`;

interface RestoreFlags extends SourceFlags, Readonly<Record<string, unknown>> {
  readonly shardId?: string;
  readonly toTime?: number;
  readonly toIndex?: number;
}

export function restoreCommand(world: World, finish: Finish): Command {
  const command = withSourceOptions(new Command("restore"))
    .argument("<backup>", SOURCE_HELP)
    .description("create the data directory of a new cluster from a backup")
    .option("--config <file>", "the node's configuration file, in redis.conf syntax")
    .option(
      "--to-time <time>",
      "replay the archived log up to this time, such as 2026-03-01T06:30:00Z",
      readTime,
    )
    .option(
      "--to-index <index>",
      "replay the archived log up to this index",
      wholeNumber(Number.MAX_SAFE_INTEGER),
    );
  return addSettingOptions(command)
    .addHelpText("after", NOTES)
    .action(async (path: string, options: RestoreFlags) =>
      finish(await restore(world, path, options)),
    );
}

/** Returns the exit status. */
async function restore(world: World, path: string, options: RestoreFlags): Promise<number> {
  // The flag only selects a file, so it must not demand the other settings that a shard needs to start.
  const { shardId: shardFlag, ...settings } = options;
  const { config, warnings } = readSettings(world, settings);
  const shardId = shardFlag === undefined ? config.shardId : readShardId(shardFlag);
  for (const warning of warnings) world.complain(`ferrite: ${warning}`);
  const { toIndex: index = null, toTime: timeMs = null } = options;
  if (index !== null && timeMs !== null) {
    throw badArgument("--to-time and --to-index cannot be used together");
  }
  const to = index === null && timeMs === null ? null : { index, timeMs };
  const { checkEmpty, createCluster, OfflineSegments } = await import("@ferrite/node/backup");
  const { loadRestored } = await import("./restore-source.ts");
  const { toStartupError, offlineLogger } = await import("./backup-problem.ts");
  // The data directory has the space for the segments, which the directory for temporary files may lack.
  const segments = new OfflineSegments(config.dataDir);
  try {
    checkEmpty(config.dataDir);
    const losses = new Losses();
    const source = { path, to, flags: options, shardId, segments, onlyVerifies: false, losses };
    const { machine, header } = await loadRestored(world, source);
    if (header.isEncryptedAtRest === true && !config.atRestEncryption && !options.allowPlaintext) {
      throw badArgument(
        "the backup is of a cluster that is encrypted at rest, but the data directory would be " +
          "plaintext: pass the node's at-rest settings with --config, or pass --allow-plaintext",
      );
    }
    const logger = offlineLogger(world, config);
    const { clusterId } = await createCluster(machine, { config, logger, segments });
    const directory = shortPath(world.workingDirectory, config.dataDir);
    const users = machine.users.record().users.length;
    world.print(
      `${directory}: ${machine.keyspace.size} keys and ${users} users as of ${new Date(machine.timeMs).toISOString()}, ` +
        `index ${machine.appliedIndex}, as the new cluster ${clusterId}`,
    );
    if (header.shard !== undefined) {
      const taken = new Date(header.createdMs).toISOString();
      world.print(
        `this is shard ${shardId} of the backup of ${taken}, which has the shards ${header.shard.ids.join(", ")}`,
      );
    }
    world.print(
      `start ${config.nodeName} on this directory, then add the other nodes: ferrite member ` +
        "add NAME",
    );
    return losses.report(world, `${directory} has all other data`);
  } catch (error) {
    throw toStartupError(error, config);
  } finally {
    segments.close();
  }
}

/** @throws CliError */
function readShardId(text: string): number {
  const { kind } = SETTINGS.shardId;
  const parsed = kind.parse(text);
  if (parsed.ok) return parsed.value;
  throw badArgument(`--shard-id ${text} is not the ID of a shard`);
}
