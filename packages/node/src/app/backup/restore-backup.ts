/** Restores a backup as the data directory of a new cluster. */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { lockDataDirectory, NodeFileSystem, segmentsOf, type ColdSegment } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import {
  lossOf,
  partsBySegment,
  refuseLost,
  type ColdPart,
  type OnLost,
} from "../export/lost-values.ts";
import { holdsValue, isIntact, readSegments } from "../export/segment-reading.ts";
import { Spool, spoolingOf } from "../export/spool.ts";
import { readRecords } from "../export/state-head.ts";
import type { BackupHeader } from "./backup-header.ts";
import { openState, type BackupState, type SegmentFolder } from "./backup-segments.ts";
import { emptyState } from "./loaded-state.ts";
import { writeNewCluster, type NewCluster } from "./new-cluster.ts";
import type { OfflineSegments } from "./offline-segments.ts";

/** Entries that an empty data directory may contain. */
const NOT_OURS: ReadonlySet<string> = new Set(["lost+found", "lock"]);
/** A node writes these while it waits for a cluster, and may be killed before it renames one. They hold no data, so a restore replaces them. */
const OF_WAITING_NODE = /^(?:identity\.json|disk-history\.json|spare-room)(?:(?:\.\d+)?\.tmp)?$/;

export interface RestoreTarget {
  /** `dir` must be empty or absent. */
  readonly config: NodeConfig;
  readonly logger: Logger;
  /** Those that `loadBackup` was given. A state without cold values needs none. */
  readonly segments?: OfflineSegments;
}

export interface ColdLoading {
  /** The backup's segment files. Null for a stream. */
  readonly folder: SegmentFolder | null;
  /** Receives the segments. With null they are only verified, and the state keeps its keys without their values. */
  readonly segments: OfflineSegments | null;
  /** Receives each key whose cold value is corrupt. It stays in the state until `salvageSegments`. Default: throw. */
  readonly onLost?: OnLost;
  /** Receives each key whose value in the snapshot is invalid, and which is therefore not loaded. Default: throw. */
  readonly onInvalid?: OnLost;
  /** Receives the reasons why parts of segments are unreadable. */
  readonly onProblem?: (text: string) => void;
}

/** Reads and verifies the entire backup. @throws BackupError, ReplicaError, KeyspaceError */
export async function loadBackup(
  backup: OpenBackup,
  secret: string | null,
  loading: ColdLoading = { folder: null, segments: null },
): Promise<StateMachine> {
  const state = await openState(backup, secret, loading.folder, loading.onProblem);
  return loadSnapshot(backup.header, state, loading);
}

/** Like `loadBackup`, for a snapshot from any source. */
export async function loadSnapshot(
  header: Pick<BackupHeader, "clusterId" | "index" | "term" | "configuration">,
  { snapshot, readSegment }: BackupState,
  { segments, onLost = refuseLost, onInvalid }: Omit<ColdLoading, "folder">,
): Promise<StateMachine> {
  using spool = new Spool(tmpdir());
  const machine = emptyState(header.clusterId, header.configuration, [], segments ?? spool);
  const { keyspace } = machine;
  const records = keyspace.restore({
    onInvalid,
    ...(segments === null && { emptiesValues: true, ...spoolingOf(keyspace) }),
  });
  let stored: readonly ColdSegment[] = [];
  await readRecords(snapshot, records, (state) => {
    machine.restoreHeader(state, header);
    stored = segmentsOf(state.cold);
  });
  let parts: ReadonlyMap<number, readonly ColdPart[]> | null = null;
  for await (const { segment, bytes } of readSegments(stored, readSegment)) {
    // No key of the snapshot may use the segment any longer.
    if (keyspace.cold.segments.sealed.has(segment.id)) segments?.sealed(segment, bytes);
    if (isIntact(segment, bytes)) continue;
    parts ??= partsBySegment(
      keyspace,
      stored.map(({ id }) => id),
    );
    for (const { ref, place, leaf } of parts.get(segment.id)!) {
      if (!holdsValue(bytes, place)) onLost(lossOf(keyspace, ref, leaf));
    }
  }
  return machine;
}

/** @throws BackupError DIRECTORY if it is not empty */
export function checkEmpty(dataDirectory: string, segments?: OfflineSegments): void {
  const fileSystem = new NodeFileSystem();
  if (!fileSystem.exists(dataDirectory)) return;
  const own = basename(segments?.directory ?? "");
  const found = fileSystem
    .list(dataDirectory)
    .filter((name) => !NOT_OURS.has(name) && !OF_WAITING_NODE.test(name) && name !== own);
  if (found.length === 0) return;
  throw new BackupError(
    "DIRECTORY",
    `${dataDirectory} is not empty: restore a backup into an empty directory (dir)`,
  );
}

/** Writes the data directory, and leaves it empty on failure. @throws BackupError DIRECTORY, StorageError, AtRestError */
export async function createCluster(
  machine: StateMachine,
  { config, logger, segments }: RestoreTarget,
): Promise<NewCluster> {
  const fileSystem = new NodeFileSystem();
  const { dataDir } = config;
  checkEmpty(dataDir, segments);
  const lock = lockDataDirectory(dataDir);
  try {
    // No node may start on an unfinished restore, and none does without `identity.json`.
    for (const name of fileSystem.list(dataDir)) {
      if (OF_WAITING_NODE.test(name)) rmSync(`${dataDir}/${name}`);
    }
    fileSystem.syncDirectory(dataDir);
    return await writeNewCluster(machine, { fileSystem, config, formerIds: [], logger, segments });
  } catch (error) {
    for (const name of fileSystem.list(dataDir)) {
      if (!NOT_OURS.has(name)) rmSync(`${dataDir}/${name}`, { recursive: true, force: true });
    }
    throw error;
  } finally {
    lock.release();
  }
}
