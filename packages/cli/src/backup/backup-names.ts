/**
 * Generated names of backups. They sort by time and contain the cluster ID and log index. All files of a sharded
 * cluster's backup are named after the first shard's, which is written last and deleted first, so its presence means a
 * complete set.
 */
import type { StoredFile } from "./backup-store.ts";
import { InvalidArgumentError } from "commander";
import { CliError, badArgument } from "../errors.ts";

/**
 * The names of the parts of an archived log contain the first shard's cluster ID and the index range, and sort by index. Those of a
 * further shard also have its number and its own cluster ID.
 */
const PART_NAME =
  /^ferrite-([0-9a-f]{8})-log-(\d{16})-(\d{16})(?:\.shard-(\d+)-([0-9a-f]{8}))?\.part$/;
const DIGITS = 16;

/** One Raft group. `group` is the first eight characters of its cluster ID, which changes when a shard is restored. */
export interface GroupName {
  readonly shardId: number;
  readonly group: string;
}

export interface NamedPart extends StoredFile, GroupName {
  readonly first: number;
  readonly last: number;
}

export function partName(clusterId: string, first: number, last: number, of?: GroupName): string {
  const [from, to] = [first, last].map((index) => String(index).padStart(DIGITS, "0"));
  const shard = of === undefined || of.shardId === 0 ? "" : `.shard-${of.shardId}-${of.group}`;
  return `ferrite-${clusterId.slice(0, 8)}-log-${from}-${to}${shard}.part`;
}

/** The empty part that says until when an idle shard has had no further entry. */
export function endName(clusterId: string, { shardId, group }: GroupName): string {
  return `ferrite-${clusterId.slice(0, 8)}-log.shard-${shardId}-${group}.end`;
}

/** The parts of all shards of one cluster, by their indexes. `cluster` is the first eight characters of its ID. */
export function namedParts(files: readonly StoredFile[], cluster: string): readonly NamedPart[] {
  return files
    .flatMap((file) => {
      const [, of, first, last, shardId = "0", group = cluster] = PART_NAME.exec(file.name) ?? [];
      const numbers = { first: Number(first), last: Number(last), shardId: Number(shardId) };
      return of === cluster ? [{ ...file, ...numbers, group }] : [];
    })
    .toSorted((left, right) => left.first - right.first || left.last - right.last);
}

/*
 * Selects one cluster's backups in a folder. Each restore or recovery creates a new cluster ID, often with the same
 * backup folder.
 */

/** Returns the eight characters of a cluster ID that backup names contain. @throws InvalidArgumentError */
export function readCluster(text: string): string {
  if (/^[0-9a-f]{8}(-[0-9a-f-]{27})?$/i.test(text)) return text.slice(0, 8).toLowerCase();
  throw new InvalidArgumentError("It must be the id of a cluster, or its first eight characters.");
}

/**
 * Never guesses among clusters: the newest backup may belong to another cluster that shares the folder, or to an empty
 * one that formed after disks were lost.
 * @param backups in the order of `namedBackups`
 * @throws CliError
 */
export function backupsOfCluster(
  backups: readonly NamedBackup[],
  { path, cluster }: { readonly path: string; readonly cluster: string | null },
): readonly NamedBackup[] {
  const newest = new Map(backups.map((backup) => [backup.cluster, backup.timeMs]));
  if (newest.size === 0) throw new CliError("notFound", `${path} contains no backup`);
  if (cluster === null && newest.size === 1) return backups;
  const meant = backups.filter((backup) => backup.cluster === cluster);
  if (meant.length > 0) return meant;
  const choices = [...newest]
    .toSorted(([, left], [, right]) => right - left)
    .map(([id, timeMs]) => `${id} (last backup ${new Date(timeMs).toJSON()})`);
  const what =
    cluster === null ? `backups of ${newest.size} clusters` : `no backup of cluster ${cluster}`;
  throw badArgument(
    `${path} contains ${what}: choose one with --from-cluster ${choices.join(" or ")}`,
  );
}

const NAME = /^ferrite-([0-9a-f]{8})-(\d{8}T\d{6}Z)-(\d+)(?:\.shard-0)?\.backup$/;
const SHARD_ENDING = /\.shard-\d+\.backup$/;

export interface NamedBackup extends StoredFile {
  /** The first eight characters of the cluster ID. */
  readonly cluster: string;
  readonly index: number;
  /** Unix ms, in whole seconds. */
  readonly timeMs: number;
}

export function backupName(
  clusterId: string,
  index: number,
  nowMs: number,
  shardId?: number,
): string {
  const time = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const shard = shardId === undefined ? "" : `.shard-${shardId}`;
  return `ferrite-${clusterId.slice(0, 8)}-${time}-${index}${shard}.backup`;
}

/** The name of another shard's file in the same set. Null if `name` is not that of a shard's file. */
export function siblingName(name: string, shardId: number): string | null {
  return SHARD_ENDING.test(name) ? name.replace(SHARD_ENDING, `.shard-${shardId}.backup`) : null;
}

/** The files with generated backup names, oldest first. Other files are ignored. */
export function namedBackups(files: readonly StoredFile[]): readonly NamedBackup[] {
  return files
    .flatMap((file) => {
      const match = NAME.exec(file.name);
      if (match === null) return [];
      const [, cluster = "", time = "", index] = match;
      const timeMs = Date.parse(time.replace(/(....)(..)(..T..)(..)/, "$1-$2-$3:$4:"));
      return [{ ...file, cluster, index: Number(index), timeMs }];
    })
    .toSorted(byAge);
}

/** Oldest first. Names do not sort correctly within one second, because the index has no fixed width. */
export function byAge(left: NamedBackup, right: NamedBackup): number {
  return left.timeMs - right.timeMs || left.index - right.index;
}
