/** `ferrite import`: copies keys from an RDB file, an append-only file or a running Redis. */
import { existsSync } from "node:fs";
import { Command, Option } from "commander";
import {
  wholeNumber,
  withConnection,
  collect,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { CliError, badArgument } from "../errors.ts";
import type { ByteSource } from "../rdb/byte-source.ts";
import { SIGNAL_ECHO_MS, stopSignal } from "../stop-signal.ts";
import { SIGNAL_EXIT_CODES, type World, type Finish } from "../world.ts";
import { checkAppendOnly, copyAppendOnly, findInput, hasCommands } from "./append-only.ts";
import { checkFile, copyFile } from "./copy-file.ts";
import { DatabaseSessions } from "./database-sessions.ts";
import type { ImportReport } from "./import-report.ts";
import type { OnConflict } from "./key-request.ts";
import { compareRedis, copyRedis, type Ending } from "./live/copy-redis.ts";
import type { CutoverReport } from "./live/cutover.ts";
import { sourceLocation, withSource, type SourceFlags } from "./source/source-topology.ts";

interface ImportFlags extends ConnectionFlags, SourceFlags {
  readonly onConflict: OnConflict;
  readonly dryRun: boolean;
  readonly follow: boolean;
  readonly scan: boolean;
  readonly compare: boolean;
  readonly cutover: boolean;
  readonly cutoverWhen?: string;
  /** In milliseconds. */
  readonly pauseTimeout?: number;
  readonly indexAlias?: readonly string[];
  readonly names: number;
}

/** The import succeeded, but something other than expired keys was left out, or the source could only be paused. */
const INCOMPLETE_EXIT_CODE = 2;
const DIFFERENT_EXIT_CODE = 3;
const PAUSE_MS_DEFAULT = 60_000;
const PAUSE_MS_MAX = 3_600_000;
const NAMES_DEFAULT = 10;
const NAMES_MAX = 1_000_000;

const NOTES = `
A file is read twice, so a truncated or corrupt file is rejected before anything is written. Standard input (-) can be
read only once; if it is corrupt, the command reports how many keys were already written.

A running Redis (--from) is copied by replication: first a snapshot, then the writes made since. With --follow,
replication continues until Ctrl-C, also after a failover at the source. All primaries of a Redis Cluster are copied.
Managed services often do not allow replicas: --scan copies their keys one by one, and may miss concurrent writes.

A cutover compares both sides, pauses writes at the source, and copies and compares the last changes. If the sides are
equal, the source stays paused until its clients have left, Ctrl-C is pressed or the file of --cutover-when is
removed. It then refuses writes until you run the command that is printed. If the sides differ, writes resume at once.

Any node of a sharded cluster can be named; each key goes to its shard. Keys in databases other than 0 are refused.

The exit status is 0 if all unexpired keys were imported, 2 if some were left out (they are counted and listed) or the
source of a cutover cannot be made to refuse writes, 3 if a comparison found differences or a write slipped through
a cutover, and 1 if the import failed. The import of an RDB file can be repeated, because an equal key is not a conflict.
Empty the cluster before you repeat another import.

Examples:
  $ ferrite import dump.rdb --dry-run
  $ ferrite import dump.rdb
  $ ferrite import /var/lib/redis/appendonlydir
  $ ssh old-server cat /var/lib/redis/dump.rdb | ferrite import -
  $ ferrite import --from redis://old-server --follow
  $ ferrite import --from redis://old-server --cutover-when switch-now
  $ ferrite import --from redis://mymaster --from-sentinel redis://sentinel-1 --follow
  $ ferrite import --from redis://old-server --compare`;

export function importCommand(world: World, finish: Finish): Command {
  const command = new Command("import")
    .argument("[file]", "an RDB file, an append-only file or an appendonlydir; - is standard input")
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
      "--cutover",
      "with --from: after the copy, pause the source's writes and verify that both sides are equal",
      false,
    )
    .option(
      "--cutover-when <file>",
      "keep replicating, and begin the cutover when this file exists",
    )
    .option(
      "--pause-timeout <ms>",
      `how long a cutover may pause the source to verify the copy (default: ${PAUSE_MS_DEFAULT})`,
      wholeNumber(PAUSE_MS_MAX),
    )
    .option("--compare", "with --from: name the keys that differ, without writing", false)
    .option(
      "--index-alias <name>",
      "with --from: an alias of a search index to copy; can be repeated",
      collect,
    )
    .option(
      "--names <count>",
      "how many left-out or different keys to list for each reason",
      wholeNumber(NAMES_MAX, 0),
      NAMES_DEFAULT,
    );
  return withConnection(withSource(command))
    .description("import keys from an RDB file, an append-only file or a running Redis")
    .addHelpText("after", NOTES)
    .action(async (path: string | undefined, flags: ImportFlags) => {
      checkFlags(path, flags);
      finish(await (flags.compare ? runComparison(world, flags) : runImport(world, path, flags)));
    });
}

/** @throws CliError badArgument */
function checkFlags(path: string | undefined, flags: ImportFlags): void {
  const { from, follow, scan, dryRun, compare, cutoverWhen } = flags;
  const isFile = from === undefined;
  const cutover = flags.cutover || cutoverWhen !== undefined;
  const mistakes: readonly (readonly [boolean, string])[] = [
    [(path === undefined) === isFile, "name a file, or a running Redis with --from"],
    [/^rediss?:\/\//.test(path ?? ""), "that is not a file: use --from for a running Redis"],
    [isFile && (follow || scan), "--follow and --scan need --from and cannot be used with a file"],
    [
      isFile && (cutover || compare || (flags.fromSentinel ?? flags.indexAlias) !== undefined),
      "--cutover, --compare, --from-sentinel and --index-alias need --from and cannot be used with a file",
    ],
    [!isFile && dryRun, "--dry-run needs a file: `redis-cli --rdb FILE` downloads one"],
    [follow && scan, "--scan cannot follow new writes: omit --follow"],
    [
      cutover && scan,
      "--scan cannot follow new writes, which a cutover needs: use --compare afterwards",
    ],
    [
      compare && (follow || scan || cutover),
      "--compare copies nothing: omit --follow, --scan and --cutover",
    ],
    [
      follow && flags.cutover && cutoverWhen === undefined,
      "--cutover begins as soon as the keys are copied; to follow until you are ready, use --cutover-when FILE",
    ],
    [
      !cutover && flags.pauseTimeout !== undefined,
      "--pause-timeout needs --cutover or --cutover-when",
    ],
    [
      cutoverWhen !== undefined && existsSync(cutoverWhen),
      `${cutoverWhen} exists already: remove it, and create it when the cutover should begin`,
    ],
  ];
  const mistake = mistakes.find(([isMade]) => isMade);
  if (mistake !== undefined) throw badArgument(mistake[1]);
}

async function runComparison(world: World, flags: ImportFlags): Promise<number> {
  const source = sourceLocation(flags.from!, flags);
  const report = await compareRedis(world, { source, cluster: flags }, flags.names);
  for (const line of flags.json ? [JSON.stringify(report)] : report.lines()) world.print(line);
  return report.different === 0 ? 0 : DIFFERENT_EXIT_CODE;
}

async function runImport(
  world: World,
  path: string | undefined,
  flags: ImportFlags,
): Promise<number> {
  let code = 0;
  const print = (report: ImportReport, cutover: CutoverReport | null): void => {
    const lines = flags.json
      ? [JSON.stringify({ ...report.toJSON(), ...(cutover === null ? {} : { cutover }) })]
      : [...report.lines(flags.dryRun), ...(cutover?.lines() ?? [])];
    for (const line of lines) world.print(line);
    if (cutover !== null && cutover.comparison.different > 0) code = DIFFERENT_EXIT_CODE;
    else if (!report.isComplete) code = INCOMPLETE_EXIT_CODE;
  };
  if (path !== undefined) {
    print(await importFile(world, path, flags), null);
    return code;
  }
  const held = await copyRedis(world, {
    source: sourceLocation(flags.from!, flags),
    cluster: flags,
    onConflict: flags.onConflict,
    names: flags.names,
    isScan: flags.scan,
    indexAliases: flags.indexAlias ?? [],
    ending: endingOf(world, flags),
    onCopied: print,
  });
  if (held === "slipped") return DIFFERENT_EXIT_CODE;
  return held === "temporary" ? INCOMPLETE_EXIT_CODE : code;
}

function endingOf(world: World, flags: ImportFlags): Ending {
  const { cutoverWhen: file = null, pauseTimeout: pauseTimeoutMs = PAUSE_MS_DEFAULT } = flags;
  if (flags.cutover || file !== null) {
    return { kind: "cutover", stop: stopSignalWithForcedExit(world), file, pauseTimeoutMs };
  }
  if (!flags.follow) return { kind: "caughtUp" };
  return { kind: "stopped", stop: stopSignalWithForcedExit(world) };
}

async function importFile(world: World, path: string, flags: ImportFlags): Promise<ImportReport> {
  const files = await findInput(world, path);
  const [file] = files;
  // Connect first, so that a missing node is reported before minutes of reading.
  using cluster = await openTarget(world, flags);
  const snapshot = { hasCommands: false };
  const options = {
    ...flags,
    readRest: async (source: ByteSource) => void (snapshot.hasCommands = await hasCommands(source)),
  };
  // Imported late, because it is slow to load.
  const dryRun = flags.dryRun
    ? await (await import("./dry-run.ts")).dryRunSessions(cluster ?? null)
    : undefined;
  if (!file.isAppendOnly) {
    if (file.isKept && dryRun === undefined) await checkFile(world, file, options, cluster);
    const report = snapshot.hasCommands
      ? null
      : await copyFile(world, file, options, dryRun ?? cluster!);
    if (report !== null && !snapshot.hasCommands) return report;
    if (!file.isKept) {
      const fix = "empty the cluster, and import the data from a file";
      throw new CliError(
        "refused",
        `${file.name} has commands after a snapshot that does not announce them: ${fix}`,
      );
    }
  }
  if (dryRun !== undefined) return await checkAppendOnly(world, files, flags, cluster, dryRun);
  if (file.isKept) await checkAppendOnly(world, files, flags, cluster);
  return await copyAppendOnly(world, files, flags, cluster!);
}

/** Only a dry run continues without a cluster. */
async function openTarget(world: World, flags: ImportFlags): Promise<DatabaseSessions | undefined> {
  try {
    return await DatabaseSessions.openCluster(world, flags);
  } catch (error) {
    const isAbsent =
      error instanceof CliError && ["unreachable", "passwordNeeded"].includes(error.code);
    if (!flags.dryRun || !isAbsent) throw error;
    world.complain(
      `ferrite: ${error.message}; the dry run assumes an empty cluster without shards`,
    );
    return undefined;
  }
}

/** A stop signal that exits at once on a second signal. */
function stopSignalWithForcedExit(world: World): AbortSignal {
  const stop = stopSignal(world);
  const exitOnSignal = (): void => {
    world.process.on("SIGINT", () => world.process.exit(SIGNAL_EXIT_CODES.SIGINT));
    world.process.on("SIGTERM", () => world.process.exit(SIGNAL_EXIT_CODES.SIGTERM));
  };
  // The first signal may arrive twice, from the terminal and forwarded by npm.
  stop.addEventListener("abort", () => setTimeout(exitOnSignal, SIGNAL_ECHO_MS).unref());
  return stop;
}
