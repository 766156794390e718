/** Chooses the backup from which a restore starts, and replays the archived log on top of it. */
import {
  BackupError,
  loadBackup,
  openBackup,
  replayPart,
  salvageSegments,
  type OfflineSegments,
  type OpenBackup,
  type RestorePoint,
} from "@ferrite/node/backup";
import { CliError, badArgument } from "../errors.ts";
import type { World } from "../world.ts";
import {
  ArchiveSecrets,
  openShardPart,
  segmentFolderOf,
  openStored,
  type KnownPart,
} from "./stored-backup.ts";
import { namedBackups, backupsOfCluster, namedParts, type NamedPart } from "./backup-names.ts";
import {
  backupLocation,
  readPlace,
  refuseClusterChoice,
  type SourceFlags,
} from "./backup-location.ts";
import type { BackupStore } from "./backup-store.ts";
import type { Losses } from "./losses.ts";

type LoadedState = Awaited<ReturnType<typeof loadBackup>>;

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
  readonly machine: LoadedState;
  /** Whether an archived log was searched for. */
  readonly isOfArchive: boolean;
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

/** Loads one file. @throws CliError, BackupError */
export async function loadFile(
  { backup, file }: Chosen,
  secrets: ArchiveSecrets,
  { segments, losses }: { readonly segments: OfflineSegments | null; readonly losses: Losses },
): Promise<LoadedState> {
  const { header } = backup;
  const { onLost, onInvalid, onProblem } = losses;
  const folder = segmentFolderOf({ header, file });
  const loading = { folder, segments, onLost, onInvalid, onProblem };
  return await loadBackup(backup, await secrets.of(backup), loading);
}

async function loadAndReplay(
  world: World,
  source: RestoreSource,
  secrets: ArchiveSecrets,
): Promise<Restored> {
  const load = (chosen: Chosen, willReplay = false): Promise<LoadedState> =>
    loadFile(chosen, secrets, {
      segments: source.onlyVerifies && !willReplay ? null : source.segments,
      losses: source.losses,
    });
  const place = await backupLocation(world, source.path);
  const isFolder = place.kind === "store" && place.name === null;
  if (!isFolder) refuseClusterChoice(source.path, source.flags.fromCluster ?? null);
  if (place.kind === "stream" || (!isFolder && source.to === null)) {
    if (source.to !== null) {
      throw badArgument("--to-time and --to-index need the folder with the archived log");
    }
    const { name, pieces, file } = await readPlace(world, source.path, source.flags);
    const backup = await openBackup(name, pieces);
    await requireShard(backup, source);
    const machine = await load({ backup, file });
    return { machine, header: backup.header, file, isOfArchive: false };
  }
  const to = source.to ?? { index: null, timeMs: null };
  const { store, name } = place;
  const chosen =
    name === null ? await chooseBackup(store, source, to) : await openEarlyEnough(store, name, to);
  if (chosen === null) {
    const what = isFolder
      ? "contains no backup from before that point"
      : "was taken after that point: name an older backup, or the folder of backups";
    throw new CliError("notFound", `${source.path} ${what}`);
  }
  const { backup, file } = chosen;
  if (backup.header.shard !== undefined) {
    await backup.close();
    if (source.to !== null) {
      throw badArgument(
        "--to-time and --to-index cannot restore a sharded cluster: name the shard's backup file",
      );
    }
    const part = await openShardPart({ header: backup.header, file }, source.shardId ?? 0);
    const state = await load({ backup: part, file });
    return { machine: state, header: part.header, file, isOfArchive: false };
  }
  await requireShard(backup, source);
  const { clusterId, index } = backup.header;
  const parts = namedParts(await store.list(), clusterId.slice(0, 8)).filter(
    ({ last }) => last > index,
  );
  const machine = await load(chosen, parts.length > 0);
  const warn = (text: string): void => world.complain(`ferrite: ${text}`);
  await replayArchive(machine, store, parts, source.segments, secrets, { clusterId, to, warn });
  return { machine, header: backup.header, file, isOfArchive: true };
}

/** Refuses to restore one shard's keys as another shard. */
async function requireShard(backup: OpenBackup, { shardId }: RestoreSource): Promise<void> {
  const { shard } = backup.header;
  if (shardId === null || shardId === (shard?.id ?? 0)) return;
  await backup.close();
  const what = shard === undefined ? "an unsharded cluster" : `shard ${shard.id}`;
  throw badArgument(`${backup.name} is a backup of ${what}, but shard-id is ${shardId}`);
}

interface Chosen {
  readonly backup: OpenBackup;
  readonly file: KnownPart["file"];
}

/** The newest backup that is not later than the restore point. */
async function chooseBackup(
  store: BackupStore,
  { path, flags: { fromCluster } }: RestoreSource,
  to: RestorePoint,
): Promise<Chosen | null> {
  const backups = backupsOfCluster(namedBackups(await store.list()), {
    path,
    cluster: fromCluster ?? null,
  });
  for (const { name, index } of backups.toReversed()) {
    if (index > (to.index ?? Infinity)) continue;
    const backup = await openEarlyEnough(store, name, to);
    if (backup !== null) return backup;
  }
  return null;
}

/** Returns null if the backup contains writes after the restore point, which a log replay cannot undo. */
async function openEarlyEnough(
  store: BackupStore,
  name: string,
  to: RestorePoint,
): Promise<Chosen | null> {
  const backup = await openStored(store, name);
  const { index, timeMs } = backup.header;
  if (index <= (to.index ?? Infinity) && timeMs <= (to.timeMs ?? Infinity))
    return { backup, file: { store, name } };
  await backup.close();
  return null;
}

async function replayArchive(
  machine: LoadedState,
  store: BackupStore,
  parts: readonly NamedPart[],
  segments: OfflineSegments,
  secrets: ArchiveSecrets,
  how: Omit<Parameters<typeof replayPart>[2], "secret">,
): Promise<void> {
  const { to } = how;
  let isReached = to.index === null && to.timeMs === null;
  for (const { name, last } of parts) {
    if (machine.appliedIndex === to.index) break;
    if (last <= machine.appliedIndex) continue;
    const part = await openStored(store, name);
    if (await replayPart(machine, part, { ...how, secret: await secrets.of(part) })) {
      isReached = true;
      break;
    }
    await segments.discardUnused(machine.keyspace);
  }
  const isThere = isReached || machine.appliedIndex === to.index || machine.timeMs === to.timeMs;
  if (isThere) return;
  throw new BackupError(
    "NOT_REACHED",
    `the archive ends before that point, at index ${machine.appliedIndex}, ` +
      `${new Date(machine.timeMs).toISOString()}; use --to-index ${machine.appliedIndex} to ` +
      "restore up to there",
  );
}
