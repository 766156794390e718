/** `ferrite export`: writes the cluster's keys to an RDB file that Redis can load. */
import { Command } from "commander";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import { backupLocation } from "../backup/backup-location.ts";
import { Losses } from "../backup/losses.ts";
import { withSourceOptions, type SourceFlags } from "../backup/source-options.ts";
import { CliError } from "../errors.ts";
import { bytesText } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import type { Exported } from "./export-keys.ts";
import { redisVersion, WIDESPREAD_REDIS, type RedisVersion } from "./redis-version.ts";
import { searchIndexesText } from "../terminal/search-indexes-text.ts";

const FILE_DEFAULT = "dump.rdb";

const NOTES = `
The file is a consistent snapshot of all keys and includes every write acknowledged before the export. The cluster keeps
serving. The user needs permission to run FERRITE.BACKUP and to read all keys. To load the file, stop Redis, copy the
file to \`dir\`/\`dbfilename\`, make the Redis user its owner, and start Redis. Redis ignores it if \`appendonly yes\` is set.

Of a sharded cluster, the file has every key once, from one consistent snapshot of each shard. --backup takes
any file of the set, or its folder. It does not replay an archived log.

The file needs Redis 5 or later: 7.0 if it contains streams (8.8 after XNACK), 7.4 for expiring hash fields, 8.0 for vector sets and
JSON. The last line of output gives the version. For an older Redis, --for skips and counts the keys that it does not
support. Probabilistic structures (BF, CF, CMS, TOPK, TDIGEST) are always skipped and counted.

Examples:
  $ ferrite export dump.rdb
  $ ferrite export - | ssh new-server 'cat > /var/lib/redis/dump.rdb'
  $ ferrite export dump.rdb --for 7.0                      for an older Redis
  $ ferrite export dump.rdb --backup monday.backup         from a backup, without a cluster`;

interface ExportFlags extends ConnectionFlags, SourceFlags {
  readonly backup?: string;
  readonly for?: RedisVersion;
}

/** `finish` receives the exit status. */
export function exportCommand(world: World, finish: (code: number) => void): Command {
  return withConnection(
    withSourceOptions(
      new Command("export")
        .argument("[file]", "the RDB file to write, or - for standard output", FILE_DEFAULT)
        .option(
          "--for <version>",
          "the Redis version that must load the file, such as 7.0",
          redisVersion,
        )
        .option(
          "--backup <backup>",
          "export this backup, or a folder's newest one, instead of a running cluster",
        ),
    ),
  )
    .description("export the cluster's keys to a Redis RDB file")
    .addHelpText("after", NOTES)
    .action(async (target: string, flags: ExportFlags) => {
      if (flags.requireEncryption && flags.backup === undefined) {
        throw new CliError(
          "badArgument",
          "--require-encryption needs --backup: an RDB file is never encrypted",
        );
      }
      if (flags.fromCluster !== undefined && flags.backup === undefined) {
        throw new CliError("badArgument", "--from-cluster needs --backup with a folder");
      }
      const place = await backupLocation(world, target);
      if (place.kind === "stream" && world.isTerminal) {
        const fix = "redirect it to a file or program";
        throw new CliError(
          "badArgument",
          `an RDB file is binary and cannot be written to a terminal: ${fix}`,
        );
      }
      // Imported late, because it is slow to load.
      const { exportBackup, exportCluster } = await import("./export-keys.ts");
      const write = async (pieces: AsyncIterable<Buffer>): Promise<number> =>
        place.kind === "stream"
          ? world.writeBytes(pieces)
          : place.store.write(place.name ?? FILE_DEFAULT, pieces);
      const { backup, for: redis = null } = flags;
      const losses = new Losses();
      const exported =
        backup === undefined
          ? await exportCluster(world, { ...flags, redis, losses }, write)
          : await exportBackup(world, backup, { ...flags, redis, losses }, write);
      const path = place.kind === "stream" ? null : place.store.pathOf(place.name ?? FILE_DEFAULT);
      const line = flags.json
        ? JSON.stringify({ path, ...exported, lostKeys: losses.count || undefined })
        : await text(path, exported, redis);
      if (place.kind === "stream") world.complain(line);
      else world.print(line);
      finish(losses.report(world, "the file has all other keys"));
    });
}

async function text(
  path: string | null,
  exported: Exported,
  wanted: RedisVersion | null,
): Promise<string> {
  // It loads the value type registry, which other commands must not wait for.
  const { leftOutText } = await import("./export-keys.ts");
  const { keys, index, sizeBytes, redis, leftOutTypes, leftOutSearchIndexes } = exported;
  const count = keys === 1 ? "1 key" : `${keys} keys`;
  const leftOut = [
    ...(leftOutTypes === undefined ? [] : [leftOutText(leftOutTypes)]),
    ...(leftOutSearchIndexes === undefined ? [] : [searchIndexesText(leftOutSearchIndexes)]),
  ];
  const missing = leftOut.length === 0 ? "" : `; left out: ${leftOut.join(", ")}`;
  // Suggest `--for`, because older versions of Redis are widespread.
  const isNew = wanted === null && redisVersion(redis) > WIDESPREAD_REDIS;
  const older = isNew ? " (--for 7.0 writes one for an older Redis)" : "";
  const where = path ?? "standard output";
  return `${where}: ${count} at index ${index}, ${bytesText(sizeBytes)}, for Redis ${redis} and later${older}${missing}`;
}
