/** Classifies the snapshots in a directory as intact or corrupt, without modifying them. */
import type { LogPosition } from "@ferrite/raft";
import { namesIn } from "../files/directory-names.ts";
import { StorageError, type Damage } from "../errors.ts";
import type { FileSystem } from "../files/file-system.ts";
import { snapshotPositionOf } from "../formats/snapshot-format.ts";
import type { SnapshotStoreOptions } from "../snapshots/snapshot-loading.ts";
import { verifySnapshot } from "../snapshots/snapshot-verify.ts";

export interface SnapshotScan {
  /** The newest intact snapshot, or null. */
  readonly newest: LogPosition | null;
  /** The file names of all finished snapshots. */
  readonly names: readonly string[];
  /** The file names of the corrupt snapshots. */
  readonly damagedNames: readonly string[];
  readonly damages: readonly Damage[];
  /** The highest position of any snapshot, intact or not, according to the file names. */
  readonly furthest: LogPosition | null;
}

/**
 * Verifies the newest intact snapshot completely, and older ones except for their bodies. Throws `StorageError` for problems other than
 * corruption: a foreign file, an unknown version or a wrong key.
 */
export function scanSnapshots(fileSystem: FileSystem, options: SnapshotStoreOptions): SnapshotScan {
  const { directory } = options;
  const names = namesIn(fileSystem, directory);
  const finished = names.filter((name) => snapshotPositionOf(name) !== null).toReversed();
  let newest: LogPosition | null = null;
  const damagedNames: string[] = [];
  const damages: Damage[] = [];
  for (const name of finished) {
    const file = `${directory}/${name}`;
    const damage = damageOf(fileSystem, { ...options, file, body: newest === null });
    if (damage === null) {
      newest ??= snapshotPositionOf(name);
    } else {
      damagedNames.push(name);
      damages.push(damage);
    }
  }
  const [last] = finished;
  return {
    newest,
    names: finished,
    damagedNames,
    damages,
    furthest: last === undefined ? null : snapshotPositionOf(last),
  };
}

function damageOf(
  fileSystem: FileSystem,
  snapshot: Parameters<typeof verifySnapshot>[1],
): Damage | null {
  try {
    verifySnapshot(fileSystem, snapshot);
    return null;
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== "damaged") {
      throw error;
    }
    return {
      file: error.file ?? snapshot.file,
      offsetBytes: error.offsetBytes ?? 0,
      reason: "the snapshot does not match its checksums",
    };
  }
}
