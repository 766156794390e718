/** The two snapshot stores: one on the real disk, and one on any `FileSystem` with externally scheduled steps. */
import { NodeCallbackFileSystem, ScheduledFileSystem } from "../files/callback-file-system.ts";
import type { FileSystem } from "../files/file-system.ts";
import { NodeFileSystem } from "../files/node-file-system.ts";
import { SnapshotFiles } from "./snapshot-files.ts";
import { loadSnapshots, type SnapshotStoreOptions } from "./snapshot-loading.ts";

/** The production store, which uses the thread pool. */
export class FileSnapshotStore extends SnapshotFiles {
  /** Rejects with a `StorageError` naming the file if a snapshot is corrupt or foreign. */
  static async open(options: SnapshotStoreOptions): Promise<FileSnapshotStore> {
    const snapshots = loadSnapshots(new NodeFileSystem(), options);
    return new FileSnapshotStore(new NodeCallbackFileSystem(), options, snapshots);
  }
}

/** On a synchronous file system; every step of every operation is handed to `schedule`. For the simulator. */
export class FileSystemSnapshotStore extends SnapshotFiles {
  /** Throws a `StorageError` naming the file if a snapshot is corrupt or foreign. */
  static open(
    fileSystem: FileSystem,
    options: SnapshotStoreOptions & { readonly schedule: (run: () => void) => void },
  ): FileSystemSnapshotStore {
    const snapshots = loadSnapshots(fileSystem, options);
    const files = new ScheduledFileSystem(fileSystem, options.schedule);
    return new FileSystemSnapshotStore(files, options, snapshots);
  }
}
