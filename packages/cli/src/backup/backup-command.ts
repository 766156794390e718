/** `ferrite backup`: saves a consistent copy of all keys and users of a running cluster. */
import { Command } from "commander";
import {
  withConnection,
  wholeNumber,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { bytesText } from "../terminal/progress-line.ts";
import type { World, Finish } from "../world.ts";
import { ArchiveBackups, readInterval, repeat, untilStopped } from "./backup-schedule.ts";
import { backupLocation, type BackupLocation } from "./backup-location.ts";
import { BackupSources } from "./backup-source.ts";
import { KEY_VARIABLE, secretForWriting, type KeyFlags } from "./backup-secret.ts";
import type { BackupStore } from "./backup-store.ts";
import { backupVerify } from "./backup-verify.ts";
import type { BackupFile, TakenBackup } from "./take-backup.ts";
import { badArgument } from "../errors.ts";

const KEEP_MAX = 100_000;
const ARCHIVE_INTERVAL_MS = 60_000;

const NOTES = `
Every backup contains the users, their ACL rules and their password hashes, so protect it like the cluster itself. It is
encrypted if you supply a passphrase or key with --key-file, in ${KEY_VARIABLE}, or at the --encrypt prompt.
A cluster that is encrypted at rest needs such a key, or --allow-plaintext.

The new backup is loaded, and read back from its destination. Only then does the command succeed and --keep delete
older backups. If a value on disk is lost, the backup has all other data, and the exit status is 1.

A sharded cluster is backed up through any node, into a folder with one file for each shard.

Examples:
  $ ferrite backup                                     write a file in the current directory
  $ ferrite backup /backups/ --keep 28                 add a backup and keep the newest 28
  $ ferrite backup /backups/ --keep 28 --every 6h      repeat that every six hours
  $ ferrite backup /backups/ --keep 7 --every 1d --archive   allow point-in-time recovery
  $ ferrite backup s3://bucket/prefix/                 write to S3, using the standard AWS settings
  $ ferrite backup - | ssh store 'cat > ferrite.backup'
  $ ferrite backup verify ferrite.backup               check that a backup can be restored`;

interface BackupFlags extends ConnectionFlags, KeyFlags {
  readonly encrypt: boolean;
  readonly allowPlaintext: boolean;
  readonly keep?: number;
  readonly every?: number;
  /** True if the option was given without an interval. */
  readonly archive?: number | true;
  readonly stale: boolean;
  readonly checksumsOnly: boolean;
}

export function backupCommand(world: World, finish: Finish): Command {
  const command = withConnection(
    new Command("backup")
      .enablePositionalOptions()
      .argument("[target]", "a file, a folder, s3://bucket/prefix/, or - for standard output", ".")
      .option("--key-file <file>", "encrypt the backup with the passphrase or key in this file")
      .option("--encrypt", "prompt for a passphrase and encrypt the backup", false)
      .option("--allow-plaintext", "back up an encrypted cluster without a key", false)
      .option(
        "--keep <number>",
        "keep this many backups of the cluster and delete older ones",
        wholeNumber(KEEP_MAX),
      )
      .option(
        "--every <time>",
        "take a backup now and then at this interval: 30m, 6h, 1d",
        readInterval,
      )
      .option(
        "--archive [time]",
        "also archive the log at this interval (default: 1m), for point-in-time recovery",
        readInterval,
      )
      .option("--stale", "back up the node's local state, even if the cluster has no quorum", false)
      .option(
        "--checksums-only",
        "read the new backup back without loading it, which saves CPU time",
        false,
      ),
  )
    .description("write all keys and users of a running cluster to a file")
    .addHelpText("after", NOTES)
    .action(async (target: string, flags: BackupFlags) => {
      const secret = await secretForWriting(world, flags);
      const request = { ...flags, secret, sources: new BackupSources(world, flags) };
      const run = (): Promise<TakenBackup> => backUp(world, target, request);
      const { every, archive } = flags;
      if (archive !== undefined) await keepLog(world, target, request);
      else if (every === undefined) finish((await run()).isGood ? 0 : 1);
      else await untilStopped(world, (pause) => repeat(world, { intervalMs: every, pause }, run));
    });
  return command.addCommand(backupVerify(world, finish));
}

type Request = BackupFlags & {
  readonly secret: string | null;
  readonly sources: BackupSources;
};

/** Runs until a stop signal. */
async function keepLog(world: World, target: string, request: Request): Promise<void> {
  const openStore = (): Promise<BackupStore> => folderFor(world, target);
  const { archive, every = null } = request;
  const { keepArchive } = await import("./archive-log.ts");
  const take = async (): Promise<readonly BackupFile["facts"][]> =>
    (await backUp(world, target, request)).files.map(({ facts }) => facts);
  const backups = new ArchiveBackups(world, { everyMs: every, take });
  const intervalMs = typeof archive === "number" ? archive : ARCHIVE_INTERVAL_MS;
  await untilStopped(world, (pause) =>
    keepArchive(world, { ...request, openStore, intervalMs, backups, pause }),
  );
}

/** @throws CliError badArgument if the target is not a folder */
async function folderFor(world: World, target: string): Promise<BackupStore> {
  const place = await backupLocation(world, target);
  if (place.kind === "store" && place.name === null) return place.store;
  throw badArgument(
    `--keep, --every and --archive need a folder, and ${target} is not one (end the path with a ` +
      "slash to create it)",
  );
}

async function backUp(world: World, target: string, flags: Request): Promise<TakenBackup> {
  const { keep, every, archive } = flags;
  const place: BackupLocation =
    (keep ?? every ?? archive) === undefined
      ? await backupLocation(world, target)
      : { kind: "store", store: await folderFor(world, target), name: null };
  if (place.kind === "stream" && world.isTerminal) {
    throw badArgument(
      "a backup is binary and cannot be written to a terminal: redirect it to a file or program",
    );
  }
  const { takeBackup } = await import("./take-backup.ts");
  const retention = keep === undefined ? null : { keep, everyMs: every ?? null };
  const taken = await takeBackup(world, {
    ...flags,
    place,
    retention,
    withEmptyShards: archive !== undefined,
  });
  for (const line of flags.json ? [reportJson(taken)] : reportLines(taken)) {
    if (place.kind === "stream") world.complain(line);
    else world.print(line);
  }
  return taken;
}

function reportJson({ files, isEncrypted, losses, removed, removedSegments }: TakenBackup): string {
  const [first] = files;
  return JSON.stringify({
    ...fileFields(first),
    keys: sum(files, ({ facts }) => facts.keys),
    size_bytes: sum(files, ({ sizeBytes }) => sizeBytes),
    ...segmentFields(files),
    ...losses.fields,
    encrypted: isEncrypted,
    removed,
    ...(removedSegments === 0 ? {} : { removed_segments: removedSegments }),
    ...(first.facts.shard === undefined
      ? {}
      : { shards: files.map((file) => ({ shard_id: file.facts.shard?.id, ...fileFields(file) })) }),
  });
}

function fileFields({ path, facts, sizeBytes }: BackupFile): Readonly<Record<string, unknown>> {
  const { clusterId, node, index, timeMs, keys, users } = facts;
  const time = new Date(timeMs).toISOString();
  return { path, cluster_id: clusterId, node, index, time, keys, users, size_bytes: sizeBytes };
}

/** Empty without cold values. */
function segmentFields(files: readonly BackupFile[]): Readonly<Record<string, number>> {
  const segments = sum(files, ({ facts }) => facts.cold?.segments ?? 0);
  if (segments === 0) return {};
  return {
    segments,
    new_segment_files: sum(files, ({ added }) => added?.count ?? 0),
    new_segment_bytes: sum(files, ({ added }) => added?.sizeBytes ?? 0),
  };
}

function sum(files: readonly BackupFile[], amountOf: (file: BackupFile) => number): number {
  return files.reduce((total, file) => total + amountOf(file), 0);
}

function segmentsText({ facts: { cold }, added }: BackupFile): string {
  if (cold === undefined) return "";
  const all = `${cold.segments} segments of cold values`;
  if (added === null) return `; includes ${all}`;
  return `; needs ${all}, of which ${added.count} (${bytesText(added.sizeBytes)}) are new`;
}

function reportLines(taken: TakenBackup): readonly string[] {
  const { files, isEncrypted, removed, removedSegments } = taken;
  const how = isEncrypted ? "encrypted" : "not encrypted";
  return [
    ...files.map((file) => {
      const { keys, users, index, node } = file.facts;
      return (
        `${file.path ?? "standard output"}: ${keys} keys and ${users} users at index ${index}, from ${node}; ` +
        `${bytesText(file.sizeBytes)}, ${how}${segmentsText(file)}`
      );
    }),
    ...removed.map((name) => `removed ${name}`),
    ...(removedSegments === 0 ? [] : [`removed ${removedSegments} segments that no backup needs`]),
  ];
}
