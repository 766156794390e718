/** `ferrite import`: copies keys from an RDB file, an append-only file or a running Redis. */
import { existsSync } from "node:fs";
import { Command, Option } from "commander";
import {
  readPattern,
  wholeNumber,
  withConnection,
  collect,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { CliError, badArgument } from "../errors.ts";
import type { ByteSource } from "../rdb/byte-source.ts";
import { SIGNAL_ECHO_MS, stopSignal } from "../stop-signal.ts";
import { SIGNAL_EXIT_CODES, type World, type Finish } from "../world.ts";
import { copyAppendOnly, findInput, hasCommands } from "./append-only.ts";
import { openCluster, type Cluster } from "./cluster-topology.ts";
import { copyFile, withoutReport } from "./copy-file.ts";
import { ImportReport } from "./import-report.ts";
import type { OnConflict } from "./key-request.ts";
import { DATABASES } from "./keys.ts";
import type { Ending } from "./live/copy-redis.ts";
import type { CutoverReport } from "./live/cutover.ts";
import { ImportChannel } from "./import-channel.ts";
import { Selection, type SelectionFlags } from "./selection.ts";
import { sourceLocation, withSource, type SourceFlags } from "./source/source-topology.ts";

interface ImportFlags extends ConnectionFlags, SourceFlags, SelectionFlags {
  readonly onConflict: OnConflict;
  readonly dryRun: boolean;
  readonly follow: boolean;
  readonly scan: boolean;
  readonly psyncCommand?: string;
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
Managed services often do not allow replicas: --scan copies their keys one by one. With --follow or a cutover, it then
copies the keys that keyspace events name, and compares all keys at the end.

A cutover compares both sides, pauses writes at the source, and copies and compares the last changes. If the sides are
equal, the source stays paused until its clients have left, Ctrl-C is pressed or the file of --cutover-when is
removed. It then refuses writes until you run the command that is printed. If the sides differ, writes resume at once.

Any node of a sharded cluster can be named; each key goes to its shard. It has only database 0.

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
  $ ferrite import --from redis://old-server/2 --match 'shop:*' --into-db 0
  $ ferrite import --from rediss://managed-service --scan --cutover-when switch-now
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
    .option(
      "--db <number>",
      "import only this database; can be repeated",
      (text, earlier?: readonly number[]) => [...(earlier ?? []), wholeNumber(2 ** 31, 0)(text)],
    )
    .option(
      "--into-db <number>",
      "the database that receives its keys",
      wholeNumber(DATABASES - 1, 0),
    )
    .option(
      "--match <pattern>",
      "import only the keys that match this pattern, as in KEYS; can be repeated",
      (text, earlier?: readonly Buffer[]) => [...(earlier ?? []), readPattern(text)],
    )
    .option("--dry-run", "read the file and report what would happen, without writing", false)
    .option("--follow", "with --from: keep replicating writes until Ctrl-C", false)
    .option(
      "--scan",
      "with --from: copy key by key, for a Redis that does not allow replicas",
      false,
    )
    .option("--psync-command <name>", "with --from: the name under which the source offers PSYNC")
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
      const source = flags.from === undefined ? null : sourceLocation(flags.from, flags);
      const selection = selectionOf(flags, source?.database ?? null);
      if (source === null)
        return finish(
          printReport(world, flags, await importFile(world, path!, flags, selection), null),
        );
      // Imported late, because it is slow to load.
      const { compareRedis, copyRedis } = await import("./live/copy-redis.ts");
      const locations = { source, flags, selection, names: flags.names };
      if (flags.compare) {
        const report = await compareRedis(world, locations);
        for (const line of flags.json ? [JSON.stringify(report)] : report.lines())
          world.print(line);
        return finish(report.different === 0 ? 0 : DIFFERENT_EXIT_CODE);
      }
      let code = 0;
      const held = await copyRedis(world, {
        ...flags,
        ...locations,
        ending: endingOf(world, flags),
        onCopied: (report, cutover) => void (code = printReport(world, flags, report, cutover)),
      });
      if (held === "slipped") code = DIFFERENT_EXIT_CODE;
      finish(held === "temporary" ? INCOMPLETE_EXIT_CODE : code);
    });
}

/** @throws CliError badArgument */
function checkFlags(path: string | undefined, flags: ImportFlags): void {
  const { from, follow, scan, dryRun, compare, cutoverWhen } = flags;
  const { fromSentinel, fromAddress, psyncCommand, indexAlias } = flags;
  const isFile = from === undefined;
  const cutover = flags.cutover || cutoverWhen !== undefined;
  const mistakes: readonly (readonly [boolean, string])[] = [
    [(path === undefined) === isFile, "name a file, or a running Redis with --from"],
    [/^rediss?:\/\//.test(path ?? ""), "that is not a file: use --from for a running Redis"],
    [isFile && (follow || scan), "--follow and --scan need --from and cannot be used with a file"],
    [
      isFile &&
        (cutover ||
          compare ||
          (fromSentinel ?? fromAddress ?? psyncCommand ?? indexAlias) !== undefined),
      "--cutover, --compare, --from-sentinel, --from-address, --psync-command and --index-alias need --from and cannot be used with a file",
    ],
    [!isFile && dryRun, "--dry-run needs a file: `redis-cli --rdb FILE` downloads one"],
    [scan && psyncCommand !== undefined, "--scan does not use PSYNC: omit --psync-command"],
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

/** @throws CliError badArgument */
function selectionOf(flags: SelectionFlags, urlDatabase: number | null): Selection {
  const db = [...new Set([...(flags.db ?? []), ...(urlDatabase === null ? [] : [urlDatabase])])];
  if (flags.intoDb === undefined || db.length === 1) return new Selection({ ...flags, db });
  throw badArgument("--into-db needs exactly one database of the source: name it with --db");
}

/** Returns the exit status. */
function printReport(
  world: World,
  flags: ImportFlags,
  report: ImportReport,
  cutover: CutoverReport | null,
): number {
  const lines = flags.json
    ? [JSON.stringify({ ...report.toJSON(), ...(cutover === null ? {} : { cutover }) })]
    : [...report.lines(flags.dryRun), ...(cutover?.lines() ?? [])];
  for (const line of lines) world.print(line);
  if (cutover !== null && cutover.comparison.different > 0) return DIFFERENT_EXIT_CODE;
  return report.isComplete ? 0 : INCOMPLETE_EXIT_CODE;
}

function endingOf(world: World, flags: ImportFlags): Ending {
  const { cutoverWhen: file = null, pauseTimeout: pauseTimeoutMs = PAUSE_MS_DEFAULT } = flags;
  if (flags.cutover || file !== null) {
    return { kind: "cutover", stop: stopSignalWithForcedExit(world), file, pauseTimeoutMs };
  }
  if (!flags.follow) return { kind: "caughtUp" };
  return { kind: "stopped", stop: stopSignalWithForcedExit(world) };
}

async function importFile(
  world: World,
  path: string,
  flags: ImportFlags,
  selection: Selection,
): Promise<ImportReport> {
  const files = await findInput(world, path);
  const [file] = files;
  // Connect first, so that a missing node is reported before minutes of reading.
  using cluster = await openTarget(world, flags, selection);
  const job = { ...flags, world, cluster, selection, report: new ImportReport(flags.names) };
  const kind = { isAppendOnly: file.isAppendOnly };
  const readRest = async (rest: ByteSource): Promise<void> => {
    kind.isAppendOnly = await hasCommands(rest);
  };
  if (file.isKept && !kind.isAppendOnly)
    await copyFile(withoutReport(job), file, null, { readRest });
  if (file.isKept && kind.isAppendOnly && !flags.dryRun)
    await copyAppendOnly(withoutReport(job), files, null);
  await using channel = flags.dryRun ? null : await ImportChannel.open(cluster!);
  // Imported late, because it is slow to load.
  const target = channel ?? (await (await import("./dry-run.ts")).dryRunTarget(cluster));
  if (kind.isAppendOnly) await copyAppendOnly(job, files, target);
  else {
    await copyFile(job, file, target, { readRest });
    const what = `${file.name} has commands after a snapshot that does not announce them`;
    if (kind.isAppendOnly)
      throw new CliError("refused", `${what}: empty the cluster, and import the data from a file`);
  }
  job.report.leaveOutEvicted((await channel?.close()) ?? 0);
  return job.report;
}

/** Only a dry run continues without a cluster. */
async function openTarget(
  world: World,
  flags: ImportFlags,
  selection: Selection,
): Promise<Cluster | null> {
  try {
    return await openCluster(world, flags, selection);
  } catch (error) {
    const isAbsent =
      error instanceof CliError && ["unreachable", "passwordNeeded"].includes(error.code);
    if (!flags.dryRun || !isAbsent) throw error;
    world.complain(
      `ferrite: ${error.message}; the dry run assumes an empty cluster without shards`,
    );
    return null;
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
