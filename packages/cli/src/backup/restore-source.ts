/** From which backup a restore begins, and how far the archived log brings it. */
import {
  BackupError,
  loadBackup,
  openBackup,
  replayPart,
  type OpenBackup,
  type RestorePoint,
} from "@ferrite/node/backup";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { namedBackups, type NamedBackup } from "./backup-names.ts";
import { backupPlace, readPlace } from "./backup-place.ts";
import { secretForReading, type KeyFlags } from "./backup-secret.ts";
import type { BackupStore } from "./backup-store.ts";
import { namedParts } from "./log-names.ts";

export type LoadedState = Awaited<ReturnType<typeof loadBackup>>;

export interface RestoreSource extends KeyFlags {
  /** A backup, or a folder of them. */
  readonly path: string;
  /** Null: nobody has asked for a moment or an index. */
  readonly to: RestorePoint | null;
}

/** All of it is in memory, and checked, when this resolves. @throws CliError, BackupError */
export async function loadRestored(world: World, source: RestoreSource): Promise<LoadedState> {
  const place = await backupPlace(world, source.path);
  const isFolder = place.kind === "store" && place.name === null;
  if (place.kind === "stream" || (!isFolder && source.to === null)) {
    if (source.to !== null) {
      throw new CliError(
        "badArgument",
        "--to-time and --to-index need the folder with the archived log",
      );
    }
    const { name, pieces } = await readPlace(world, source.path);
    const backup = await openBackup(name, pieces);
    return await loadBackup(backup, await secretOf(world, source, backup));
  }
  const to = source.to ?? { index: null, timeMs: null };
  const { store, name } = place;
  const backup =
    name === null ? await chooseBackup(store, source.path, to) : await open(store, name);
  const secret = await secretOf(world, source, backup);
  const machine = await loadBackup(backup, secret);
  const warn = (text: string): void => world.complain(`ferrite: ${text}`);
  await replayArchive(machine, store, { secret, clusterId: backup.header.clusterId, to, warn });
  return machine;
}

/** The newest that is not behind the point. */
async function chooseBackup(
  store: BackupStore,
  path: string,
  { index, timeMs }: RestorePoint,
): Promise<OpenBackup> {
  const backups = namedBackups(await store.list());
  const clusters = new Set(backups.map(({ cluster }) => cluster));
  if (clusters.size > 1) {
    throw new CliError(
      "badArgument",
      `${path} holds backups of ${clusters.size} clusters: name one of them, such as ${path}${backups.at(-1)?.name}`,
    );
  }
  const isEarlyEnough = (backup: NamedBackup): boolean => index === null || backup.index <= index;
  for (const { name } of backups.filter(isEarlyEnough).toReversed()) {
    const backup = await open(store, name);
    if (timeMs === null || backup.header.timeMs <= timeMs) return backup;
    await backup.close();
  }
  const what = backups.length === 0 ? "no backup" : "no backup from before that";
  throw new CliError("notFound", `${path} holds ${what}`);
}

async function replayArchive(
  machine: LoadedState,
  store: BackupStore,
  how: Parameters<typeof replayPart>[2],
): Promise<void> {
  const { to, clusterId } = how;
  const parts = namedParts(await store.list(), clusterId.slice(0, 8));
  let isReached = to.index === null && to.timeMs === null;
  for (const { name, last } of parts) {
    if (machine.appliedIndex === to.index) break;
    if (last <= machine.appliedIndex) continue;
    if (await replayPart(machine, await open(store, name), how)) {
      isReached = true;
      break;
    }
  }
  const isThere = isReached || machine.appliedIndex === to.index || machine.timeMs === to.timeMs;
  if (isThere) return;
  throw new BackupError(
    "NOT_REACHED",
    `the archive ends before that, at index ${machine.appliedIndex}, ${new Date(machine.timeMs).toISOString()}: leave ` +
      "--to-time and --to-index out to restore all of it",
  );
}

function open(store: BackupStore, name: string): Promise<OpenBackup> {
  return openBackup(store.pathOf(name), store.read(name));
}

async function secretOf(
  world: World,
  flags: KeyFlags,
  { header, name }: OpenBackup,
): Promise<string | null> {
  return header.encryption === null ? null : await secretForReading(world, flags, name);
}
