/** Restores a backup as the data directory of a new cluster. */
import { rmSync } from "node:fs";
import { basename } from "node:path";
import { lockDataDirectory, NodeFileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import {
  holdsValue,
  isIntact,
  keyAt,
  oncePerKey,
  partsBySegment,
  readSegments,
  refuseLost,
  type ColdPart,
  type OnLost,
} from "../export/segment-reading.ts";
import { openState, type SegmentFolder } from "./backup-segments.ts";
import { emptyState, loadState, sealedSegments } from "./loaded-state.ts";
import { writeNewCluster, type NewCluster } from "./new-cluster.ts";
import type { OfflineSegments } from "./offline-segments.ts";

/** Entries that an empty data directory may contain. */
const NOT_OURS: ReadonlySet<string> = new Set(["lost+found", "lock"]);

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
  /** Receives the segments. With null they are only verified, and the state's cold values cannot be read. */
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
  { folder, segments, onLost = refuseLost, onInvalid, onProblem }: ColdLoading = {
    folder: null,
    segments: null,
  },
): Promise<StateMachine> {
  const { header } = backup;
  const { snapshot, readSegment } = await openState(backup, secret, folder, onProblem);
  const machine = emptyState(header.clusterId, header.configuration, [], segments ?? undefined);
  await loadState(machine, header, snapshot, onInvalid);
  const { keyspace } = machine;
  let parts: ReadonlyMap<number, readonly ColdPart[]> | null = null;
  const report = oncePerKey(onLost);
  for await (const { segment, bytes } of readSegments(sealedSegments(machine), readSegment)) {
    segments?.sealed(segment, bytes);
    if (isIntact(segment, bytes)) continue;
    parts ??= partsBySegment(keyspace, keyspace.cold.segments.sealed.keys());
    for (const { ref, place } of parts.get(segment.id)!) {
      if (!holdsValue(bytes, place)) report(keyAt(keyspace, ref));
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
    .filter((name) => !NOT_OURS.has(name) && name !== own);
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
