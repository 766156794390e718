/** Converts a node's snapshot, or a backup, to an RDB file. */
import {
  openBackup,
  openState,
  OfflineSegments,
  OmissionCounts,
  snapshotOf,
  snapshotRdbPieces,
  spareMemoryBytes,
  totalSegmentBytes,
  type BackupState,
  type OpenBackup,
  type RdbTotals,
  type ReadSegment,
  type SnapshotSource,
  type Omission,
  type UserTableRecord,
} from "@ferrite/node/backup";
import type { RdbTarget } from "@ferrite/node/rdb";
import { withCliErrors } from "../backup/backup-problem.ts";
import { readPlace, type SourceFlags } from "../backup/backup-location.ts";
import { ArchiveSecrets, openShardPart, segmentFolderOf } from "../backup/stored-backup.ts";
import { BackupSources } from "../backup/backup-source.ts";
import { withHeldParts } from "../backup/held-backup.ts";
import { loadRestored, type Restored } from "../backup/restore-source.ts";
import type { Losses } from "../backup/losses.ts";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";

export type Exported = Awaited<ReturnType<typeof exportState>>;

export interface ExportOptions {
  readonly target: RdbTarget;
  readonly onOmitted: (omission: Omission) => void;
  /** Receives the keys whose cold values are unreadable. */
  readonly losses: Losses;
  /** The folder for the temporary file. */
  readonly temporary: string;
  readonly match?: Buffer;
  /** Unix ms. */
  readonly toTime?: number;
}

/** Writes the file to its destination and resolves with its size. */
export type WriteFile = (pieces: AsyncIterable<Buffer>) => Promise<number>;

/** @throws CliError, or a system error from the destination */
export function exportCluster(
  world: World,
  flags: ConnectionFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  const sources = new BackupSources(world, flags);
  return withHeldParts(world, { sources, stale: false }, (parts) => {
    const states = parts.map(({ pieces, readSegment }) => () => ({
      snapshot: pieces,
      readSegment,
    }));
    const totalBytes = parts.reduce(
      (sum, { held, cold }) => sum + held.sizeBytes + totalSegmentBytes(cold?.segments ?? []),
      0,
    );
    const state = { states, index: parts[0].held.index, totalBytes };
    return withCliErrors(() => exportState(world, state, flags, write));
  });
}

/** @throws CliError, or a system error from the destination */
export function exportBackup(
  world: World,
  path: string,
  flags: SourceFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  return withCliErrors(async () => {
    if (flags.toTime !== undefined) return await exportArchive(world, path, flags, write);
    const { name, pieces, file } = await readPlace(world, path, flags);
    const backup = await openBackup(name, pieces);
    const { header } = backup;
    const secrets = new ArchiveSecrets(world, flags);
    const { index, sizeBytes, shard } = header;
    const stateOf = async (part: OpenBackup): Promise<BackupState> =>
      openState(
        part,
        await secrets.of(part),
        segmentFolderOf({ header: part.header, file }),
        flags.losses.onProblem,
      );
    if (shard === undefined) {
      const state = await stateOf(backup);
      const totalBytes = sizeBytes + (header.cold?.sizeBytes ?? 0);
      return exportState(world, { states: [() => state], index, totalBytes }, flags, write);
    }
    await backup.close();
    const states = shard.ids.map((id) => () => openShardPart({ header, file }, id).then(stateOf));
    return exportState(world, { states, index, totalBytes: null }, flags, write);
  });
}

/** Restores one shard after the other in memory, and converts a snapshot of it. */
async function exportArchive(
  world: World,
  path: string,
  flags: SourceFlags & ExportOptions,
  write: WriteFile,
): Promise<Exported> {
  const secrets = new ArchiveSecrets(world, flags);
  const source = {
    path,
    to: { index: null, timeMs: flags.toTime! },
    flags,
    onlyVerifies: false,
    losses: flags.losses,
  };
  let segments = new OfflineSegments(flags.temporary);
  const restore = (shardId: number): Promise<Restored> => {
    segments.close();
    segments = new OfflineSegments(flags.temporary);
    return loadRestored(world, { ...source, shardId, segments }, secrets);
  };
  try {
    let first: Restored | null = await restore(0);
    const { appliedIndex: index } = first.machine;
    const states = first.shardIds.map((id) => async (): Promise<BackupState> => {
      const { machine } = first ?? (await restore(id));
      first = null;
      return {
        snapshot: snapshotOf(machine),
        readSegment: (segment) => Promise.resolve(segments.readSegment(segment)),
      };
    });
    return await exportState(world, { states, index, totalBytes: null }, flags, write);
  } finally {
    segments.close();
  }
}

interface State {
  /** Opens one snapshot, or one of each shard. */
  readonly states: readonly (() => BackupState | Promise<BackupState>)[];
  readonly index: number;
  readonly totalBytes: number | null;
}

async function exportState(
  world: World,
  { states, index, totalBytes }: State,
  { target, onOmitted, losses, temporary, match }: ExportOptions,
  write: WriteFile,
) {
  using line = new ProgressLine(world.screens.notices);
  let doneBytes = 0;
  let totals: RdbTotals | undefined;
  let users: UserTableRecord | undefined;
  const omissions = new OmissionCounts();
  const note = (): string =>
    [`${totals?.keys ?? 0} keys`, totals?.progress ?? []].flat().join(", ");
  const show = (): void => line.show(() => ({ doneBytes, totalBytes, note: note() }));
  const read = async function* (pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const piece of pieces) {
      doneBytes += piece.length;
      show();
      yield piece;
    }
  };
  const sources = async function* (): AsyncGenerator<SnapshotSource> {
    for (const open of states) {
      const state = await open();
      const readSegment: ReadSegment = (segment, startBytes) => {
        doneBytes += segment.sizeBytes;
        show();
        return state.readSegment(segment, startBytes);
      };
      yield { snapshot: read(state.snapshot), readSegment };
    }
  };
  const seconds = Math.floor(Date.now() / 1000);
  const facts = new Map([
    ["ferrite-ver", world.version],
    ["ferrite-index", String(index)],
    ["ctime", String(seconds)],
  ]);
  const options = {
    target,
    facts,
    temporary,
    match,
    keepsAlive: false,
    freeMemoryBytes: spareMemoryBytes(),
  };
  const pieces = snapshotRdbPieces(sources(), options, {
    onLost: losses.onLost,
    onUsers: (record) => (users = record),
    onTotals: (latest) => {
      totals = latest;
      show();
    },
    onOmitted: (omission) => {
      omissions.add(omission);
      onOmitted(omission);
    },
  });
  const sizeBytes = await write(pieces);
  const { keys, libraries, since, hasJson } = totals!;
  return {
    keys,
    libraries,
    /** The log index of the snapshot. In a sharded cluster, it is that of the first shard. */
    index,
    sizeBytes,
    /** The oldest version of the target's server that loads the file. */
    since,
    hasJson,
    omissions,
    users: users!,
  };
}
