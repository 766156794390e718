/** Chooses the backup from which a restore starts, and replays the archived log on top of it. */
import {
  BackupError,
  openBackup,
  replayEntry,
  replayListener,
  salvageSegments,
  timeOf,
  type Entry,
  type OfflineSegments,
  type OpenBackup,
  type StateMachine,
} from "@ferrite/node/backup";
import { CliError, badArgument } from "../errors.ts";
import { timeText } from "../terminal/time-option.ts";
import type { World } from "../world.ts";
import { Archive, filesOfSet, groupOf, loadFile, type GroupFile } from "./archive.ts";
import { ArchiveSecrets, openShardPart, openStored, type KnownPart } from "./stored-backup.ts";
import { namedBackups, backupsOfCluster, type GroupName } from "./backup-names.ts";
import {
  backupLocation,
  readPlace,
  refuseClusterChoice,
  type SourceFlags,
} from "./backup-location.ts";
import type { BackupStore, StoredFile } from "./backup-store.ts";
import type { Losses } from "./losses.ts";

/** If both fields are null, the entire archive is replayed. */
export interface RestorePoint {
  /** The last entry to apply. */
  readonly index: number | null;
  /** Later writes are omitted. In Unix ms. */
  readonly timeMs: number | null;
}

export interface RestoreSource {
  /** A backup, or a folder of them. */
  readonly path: string;
  /** Null if no target time or index was given. */
  readonly to: RestorePoint | null;
  readonly flags: SourceFlags;
  /** The shard to restore. Null accepts the shard of the named file, or the first shard of the folder's newest backup. */
  readonly shardId: number | null;
  readonly segments: OfflineSegments;
  /** Segments are then stored only if a log is replayed, which may read them. */
  readonly onlyVerifies: boolean;
  /** Receives the keys whose values are unreadable. */
  readonly losses: Losses;
}

export interface Restored extends KnownPart {
  readonly machine: StateMachine;
  /** Whether an archived log was searched for. */
  readonly isOfArchive: boolean;
  /** The shards that can be restored to the same point. */
  readonly shardIds: readonly number[];
}

/**
 * Loads and verifies the complete state. Cold values go to `source.segments`, and the lost keys are then removed.
 * @throws CliError, BackupError
 */
export async function loadRestored(
  world: World,
  source: RestoreSource,
  secrets: ArchiveSecrets = new ArchiveSecrets(world, source.flags),
): Promise<Restored> {
  const { segments, losses } = source;
  const restored = await loadAndReplay(world, source, secrets);
  if (segments.hasImperfect) {
    // The archived log may have deleted, overwritten or renamed a lost key.
    losses.clearKeys();
    salvageSegments(restored.machine.keyspace, segments, losses.onLost);
  }
  return restored;
}

async function loadAndReplay(
  world: World,
  source: RestoreSource,
  secrets: ArchiveSecrets,
): Promise<Restored> {
  const { path, losses } = source;
  const place = await backupLocation(world, path);
  const isFolder = place.kind === "store" && place.name === null;
  if (!isFolder) refuseClusterChoice(path, source.flags.fromCluster ?? null);
  if (place.kind === "store" && (isFolder || source.to !== null))
    return await loadArchive(world, source, secrets, place);
  if (source.to !== null) {
    throw badArgument("--to-time and --to-index need the folder with the archived log");
  }
  const { name, pieces, file } = await readPlace(world, path, source.flags);
  const backup = await openBackup(name, pieces);
  const { header } = backup;
  await requireShard(backup, source);
  const segments = source.onlyVerifies ? null : source.segments;
  const machine = await loadFile({ backup, file }, secrets, { segments, losses });
  return { machine, header, file, isOfArchive: false, shardIds: header.shard?.ids ?? [0] };
}

/** `name` is the backup to start from, or null for the newest one that is early enough. */
async function loadArchive(
  world: World,
  source: RestoreSource,
  secrets: ArchiveSecrets,
  { store, name }: { readonly store: BackupStore; readonly name: string | null },
): Promise<Restored> {
  const { losses } = source;
  const to = source.to ?? { index: null, timeMs: null };
  const files = await store.list();
  const set = await chooseSet(
    store,
    name === null ? candidates(files, source) : [name],
    source,
    to,
  );
  if (set === null) {
    const what =
      name === null
        ? "contains no backup from before that point"
        : "was taken after that point: name an older backup, or the folder of backups";
    throw new CliError("notFound", `${source.path} ${what}`);
  }
  const archive = new Archive(store, files, set[0].header.clusterId.slice(0, 8), secrets);
  const added = await addedShards(archive, set, to);
  const shardIds = [...set.map(({ header }) => groupOf(header).shardId), ...added.keys()];
  const shardId = source.shardId ?? 0;
  const file = { store, name: set[0].name };
  let { header } = set[0];
  let group = added.get(shardId);
  let machine: StateMachine;
  if (group === undefined) {
    const backup = await (header.shard
      ? openShardPart({ header, file }, shardId)
      : openStored(store, file.name));
    await requireShard(backup, source);
    ({ header } = backup);
    group = groupOf(header);
    const needsValues =
      !source.onlyVerifies || archive.nextIndex(group.group, header.index) !== null;
    machine = await loadFile({ backup, file }, secrets, {
      segments: needsValues ? source.segments : null,
      losses,
    });
  } else machine = await (await archive.foundingOf(group.group))!.load(source);
  const lastIndex =
    to.index ?? (await archive.consistentEnd(group.group, set, to.timeMs ?? Infinity));
  await replayArchive(world, machine, { archive, group, to, lastIndex, segments: source.segments });
  return { machine, header, file, isOfArchive: true, shardIds };
}

/** Refuses to restore one shard's keys as another shard. */
async function requireShard(backup: OpenBackup, { shardId }: RestoreSource): Promise<void> {
  const { shard } = backup.header;
  if (shardId === null || shardId === (shard?.id ?? 0)) return;
  await backup.close();
  const what = shard === undefined ? "an unsharded cluster" : `shard ${shard.id}`;
  throw badArgument(`${backup.name} is a backup of ${what}, but shard-id is ${shardId}`);
}

/** The folder's backups, newest first. */
function candidates(
  files: readonly StoredFile[],
  { path, flags, shardId, to }: RestoreSource,
): readonly string[] {
  const backups = backupsOfCluster(namedBackups(files), {
    path,
    cluster: flags.fromCluster ?? null,
  });
  // A name has the index of the first shard.
  const indexMax = (shardId ?? 0) === 0 ? (to?.index ?? Infinity) : Infinity;
  return backups.flatMap(({ name, index }) => (index <= indexMax ? name : [])).toReversed();
}

/** The first backup without writes after the restore point, which a log replay cannot undo. An index is that of the restored shard. */
async function chooseSet(
  store: BackupStore,
  names: readonly string[],
  { shardId }: RestoreSource,
  { index, timeMs }: RestorePoint,
): Promise<readonly GroupFile[] | null> {
  const isEarly = ({ header }: GroupFile): boolean =>
    header.timeMs <= (timeMs ?? Infinity) &&
    (groupOf(header).shardId !== (shardId ?? 0) || header.index <= (index ?? Infinity));
  for (const name of names) {
    const set = await filesOfSet(store, name);
    if (set.every(isEarly)) return set;
  }
  return null;
}

/** By shard, the groups that have joined after the backup. Their logs are archived from the first entry on. */
async function addedShards(
  archive: Archive,
  set: readonly GroupFile[],
  { timeMs }: RestorePoint,
): Promise<ReadonlyMap<number, GroupName>> {
  const added: (GroupName & { readonly foundedMs: number })[] = [];
  for (const name of archive.loggedGroups) {
    if (set.some(({ header }) => groupOf(header).shardId === name.shardId)) continue;
    const { foundedMs = Infinity } = (await archive.foundingOf(name.group)) ?? {};
    const hasLeft =
      ((await archive.quietUntilMs(name, Infinity)) || Infinity) < set[0].header.timeMs;
    if (foundedMs <= (timeMs ?? Number.MAX_VALUE) && !hasLeft) added.push({ ...name, foundedMs });
  }
  return new Map(
    added.toSorted((a, b) => a.foundedMs - b.foundedMs).map((name) => [name.shardId, name]),
  );
}

interface ArchiveReplay {
  readonly archive: Archive;
  readonly group: GroupName;
  readonly to: RestorePoint;
  readonly lastIndex: number;
  readonly segments: OfflineSegments;
}

/** @throws BackupError NOT_REACHED */
async function replayArchive(
  world: World,
  machine: StateMachine,
  replay: ArchiveReplay,
): Promise<void> {
  const { archive, group, to, lastIndex, segments } = replay;
  const warn = (text: string): void => world.complain(`ferrite: ${text}`);
  const next = async (): Promise<readonly Entry[] | null> =>
    machine.appliedIndex < lastIndex
      ? await archive.entriesAfter(group.group, machine.appliedIndex)
      : null;
  for (let entries = await next(); entries !== null; entries = await next()) {
    for (const entry of entries) {
      if ((timeOf(entry) ?? 0) > (to.timeMs ?? Infinity)) return;
      if (entry.index <= lastIndex) replayEntry(machine, entry, replayListener(entry, warn));
    }
    await segments.discardUnused(machine.keyspace);
  }
  const { appliedIndex: index, timeMs } = machine;
  if (index === to.index) return;
  if (index === lastIndex) {
    const reason = "because slots then changed their owner, and the other shard's log lacks that";
    return warn(`shard ${group.shardId} is replayed only up to ${timeText(timeMs)}, ${reason}`);
  }
  const resumesAt = archive.nextIndex(group.group, index);
  if (resumesAt !== null) {
    throw new BackupError(
      "NOT_REACHED",
      `the archive lacks entries ${index + 1} to ${resumesAt - 1}: it reaches index ${index}, ` +
        `${timeText(timeMs)}, which --to-index ${index} restores`,
    );
  }
  if (to.index === null && (to.timeMs ?? 0) <= timeMs) return;
  if (to.timeMs !== null && to.timeMs <= (await archive.quietUntilMs(group, index))) return;
  throw new BackupError(
    "NOT_REACHED",
    `the archive ends before that point, at index ${index}, ${timeText(timeMs)}; use ` +
      `--to-index ${index} to restore up to there`,
  );
}
