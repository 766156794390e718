/** Restores a backup as the data directory of a new cluster. */
import { rmSync } from "node:fs";
import { lockDataDirectory, NodeFileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../config/node-config.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import { emptyState, loadState } from "./loaded-state.ts";
import { writeNewCluster, type NewCluster } from "./new-cluster.ts";

/** Entries that an empty data directory may contain. */
const NOT_OURS: ReadonlySet<string> = new Set(["lost+found", "lock"]);

export interface RestoreTarget {
  /** `dir` must be empty or absent. */
  readonly config: NodeConfig;
  readonly logger: Logger;
}

/** Reads and verifies the entire backup. @throws BackupError, ReplicaError, KeyspaceError */
export async function loadBackup(backup: OpenBackup, secret: string | null): Promise<StateMachine> {
  const { header, name } = backup;
  if (header.kind !== "state") {
    throw new BackupError("FOREIGN", `${name} is a part of an archived log, not a full backup`);
  }
  const machine = emptyState(header.clusterId, header.configuration);
  await loadState(machine, header, backup.body(secret));
  return machine;
}

/** @throws BackupError DIRECTORY if it is not empty */
export function checkEmpty(dataDirectory: string): void {
  const fileSystem = new NodeFileSystem();
  if (!fileSystem.exists(dataDirectory)) return;
  const found = fileSystem.list(dataDirectory).filter((name) => !NOT_OURS.has(name));
  if (found.length === 0) return;
  throw new BackupError(
    "DIRECTORY",
    `${dataDirectory} is not empty: restore a backup into an empty directory (dir)`,
  );
}

/** Writes the data directory, and leaves it empty on failure. @throws BackupError DIRECTORY, StorageError, AtRestError */
export async function createCluster(
  machine: StateMachine,
  { config, logger }: RestoreTarget,
): Promise<NewCluster> {
  const fileSystem = new NodeFileSystem();
  const { dataDir } = config;
  checkEmpty(dataDir);
  const lock = lockDataDirectory(dataDir);
  try {
    return await writeNewCluster(machine, { fileSystem, config, formerIds: [], logger });
  } catch (error) {
    for (const name of fileSystem.list(dataDir)) {
      if (!NOT_OURS.has(name)) rmSync(`${dataDir}/${name}`, { recursive: true, force: true });
    }
    throw error;
  } finally {
    lock.release();
  }
}
