/**
 * Loads a snapshot directory at startup. It fails if the newest snapshot is corrupt, because silently using an older one would lose
 * acknowledged writes. It removes temporary files left by a crash.
 */
import type { AtRestKeys } from "../encryption/at-rest-keys.ts";
import { checkAtRestKeys } from "../encryption/file-envelope.ts";
import type { FileSystem } from "../files/file-system.ts";
import type { RandomBytes } from "../encryption/random-bytes.ts";
import { snapshotPositionOf, type SnapshotOwner } from "../formats/snapshot-format.ts";
import { verifySnapshot, type StoredSnapshot } from "./snapshot-verify.ts";

export interface SnapshotStoreOptions extends SnapshotOwner {
  /** The keys for encrypting new snapshots and reading encrypted ones. Default: null, no encryption. */
  readonly encryption?: AtRestKeys | null;
  /** The source of data keys. Defaults to the system's; the simulator passes its own. */
  readonly randomBytes?: RandomBytes;
  /** Created if missing. It should contain nothing else. */
  readonly directory: string;
}

/** The file name suffix of an unfinished snapshot. */
export const temporarySuffix = ".tmp";

/**
 * Returns the snapshots, oldest first. It verifies the newest completely, and the others except for their bodies.
 *
 * Throws a `StorageError` naming the file, and removes nothing, if one is corrupt or foreign.
 */
export function loadSnapshots(
  fileSystem: FileSystem,
  options: SnapshotStoreOptions,
): StoredSnapshot[] {
  if (options.encryption) {
    checkAtRestKeys(options.encryption);
  }
  fileSystem.makeDirectory(options.directory);
  const names = fileSystem.list(options.directory);
  const finished = names.filter((name) => snapshotPositionOf(name) !== null);
  const snapshots = finished.map((name, i) =>
    verifySnapshot(fileSystem, {
      file: `${options.directory}/${name}`,
      clusterId: options.clusterId,
      groupId: options.groupId,
      encryption: options.encryption ?? null,
      body: i === finished.length - 1,
    }),
  );
  for (const name of names) {
    if (name.startsWith("snapshot-") && name.endsWith(temporarySuffix)) {
      fileSystem.remove(`${options.directory}/${name}`);
    }
  }
  // After a process crash, the newest rename may not be durable yet, and log compaction is about to rely on it.
  fileSystem.syncDirectory(options.directory);
  return snapshots;
}
