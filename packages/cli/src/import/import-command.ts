/** `ferrite import`: copies keys from an RDB file or a running Redis. */
import { Command, Option } from "commander";
import {
  wholeNumber,
  withConnection,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { CliError } from "../errors.ts";
import { stopSignal } from "../stop-signal.ts";
import { SIGNAL_EXIT_CODES, type World } from "../world.ts";
import { checkFile, copyFile } from "./copy-file.ts";
import { DatabaseSessions } from "./database-sessions.ts";
import type { ImportReport } from "./import-report.ts";
import type { OnConflict } from "./key-request.ts";
import { copyRedis } from "./live/copy-redis.ts";
import { sourceConnection, withSource, type SourceFlags } from "./live/source-options.ts";
import { findRdbFile } from "./rdb-file.ts";

interface ImportFlags extends ConnectionFlags, SourceFlags {
  readonly onConflict: OnConflict;
  readonly dryRun: boolean;
  readonly follow: boolean;
  readonly scan: boolean;
  readonly names: number;
}

/** The import succeeded, but something other than expired keys was left out. */
const INCOMPLETE_EXIT_CODE = 2;
const NAMES_DEFAULT = 10;
const NAMES_MAX = 1_000_000;

const NOTES = `
A file is read twice, so a truncated or corrupt file is rejected before anything is written. Standard input (-) can be
read only once; if it is corrupt, the command reports how many keys were already written.

A running Redis (--from) is copied by replication: first a snapshot, then the writes made since. With --follow,
replication continues until Ctrl-C. To cut over, stop the writers, press Ctrl-C and point the clients at Ferrite. Managed
services often do not allow replicas: --scan copies their keys one by one, and may miss concurrent writes.

Any node of a sharded cluster can be named; each key goes to its shard. Keys in databases other than 0 are refused.

The exit status is 0 if all unexpired keys were imported, 2 if some were left out (they are counted and listed), and 1
if the import failed. An import can be repeated: a key that already has the same value is not a conflict.

Examples:
  $ ferrite import dump.rdb --dry-run
  $ ferrite import dump.rdb
  $ ssh old-server cat /var/lib/redis/dump.rdb | ferrite import -
  $ ferrite import --from redis://old-server --follow`;

/** `finish` receives the exit status. */
export function importCommand(world: World, finish: (code: number) => void): Command {
  const command = new Command("import")
    .argument("[file]", "a Redis RDB file; - is standard input")
    .addOption(
      new Option(
        "--on-conflict <what>",
        "what to do with keys that have a different value in the cluster",
      )
        .choices(["skip", "replace"])
        .default("skip"),
    )
    .option("--dry-run", "read the file and report what would happen, without writing", false)
    .option("--follow", "with --from: keep replicating writes until Ctrl-C", false)
    .option(
      "--scan",
      "with --from: copy key by key, for a Redis that does not allow replicas",
      false,
    )
    .option(
      "--names <count>",
      "how many left-out keys to list for each reason",
      wholeNumber(NAMES_MAX, 0),
      NAMES_DEFAULT,
    );
  return withConnection(withSource(command))
    .description("import keys from an RDB file or a running Redis")
    .addHelpText("after", NOTES)
    .action(async (path: string | undefined, flags: ImportFlags) => {
      const report = await runImport(world, path, flags);
      if (flags.json) world.print(JSON.stringify(report));
      else for (const line of report.lines(flags.dryRun)) world.print(line);
      finish(report.isComplete ? 0 : INCOMPLETE_EXIT_CODE);
    });
}

function runImport(
  world: World,
  path: string | undefined,
  flags: ImportFlags,
): Promise<ImportReport> {
  const { from, follow, scan, dryRun } = flags;
  if ((path === undefined) === (from === undefined)) {
    throw new CliError("badArgument", "name a file, or a running Redis with --from");
  }
  if (from === undefined) {
    if (/^rediss?:\/\//.test(path ?? "")) {
      throw new CliError("badArgument", "that is not a file: use --from for a running Redis");
    }
    if (follow || scan) {
      throw new CliError(
        "badArgument",
        "--follow and --scan need --from and cannot be used with a file",
      );
    }
    return importFile(world, path ?? "", flags);
  }
  if (dryRun) {
    throw new CliError(
      "badArgument",
      "--dry-run needs a file: `redis-cli --rdb FILE` downloads one",
    );
  }
  if (follow && scan) {
    throw new CliError("badArgument", "--scan cannot follow new writes: omit --follow");
  }
  return copyRedis(world, {
    source: sourceConnection(from, flags),
    cluster: flags,
    onConflict: flags.onConflict,
    names: flags.names,
    isScan: scan,
    untilStopped: follow ? stopSignalWithForcedExit(world) : null,
  });
}

async function importFile(world: World, path: string, flags: ImportFlags): Promise<ImportReport> {
  const file = await findRdbFile(world, path);
  if (flags.dryRun) return checkFile(world, file, flags);
  // Connect first, so that a missing node is reported before minutes of reading.
  const cluster = await DatabaseSessions.openCluster(world, flags);
  try {
    if (file.isKept) await checkFile(world, file, flags, cluster);
    return await copyFile(world, file, flags, cluster);
  } finally {
    cluster.close();
  }
}

/** A stop signal that exits at once on a second signal. */
function stopSignalWithForcedExit(world: World): AbortSignal {
  const stop = stopSignal(world);
  stop.addEventListener("abort", () => {
    world.process.on("SIGINT", () => world.process.exit(SIGNAL_EXIT_CODES.SIGINT));
    world.process.on("SIGTERM", () => world.process.exit(SIGNAL_EXIT_CODES.SIGTERM));
  });
  return stop;
}
