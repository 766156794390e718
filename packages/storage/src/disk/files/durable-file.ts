/** Atomic, durable replacement of small files, such as the one with the node's identity. */
import type { FileSystem } from "./file-system.ts";
import { withSpareSpace } from "./spare-space.ts";

/**
 * Replaces the file at `path` by writing a temporary file, then fsync, rename and directory fsync. A crash leaves either the old or the
 * new contents. Throws system errors; one before the rename leaves the old contents.
 */
export function writeFileDurably(fileSystem: FileSystem, path: string, bytes: Uint8Array): void {
  const directoryEnd = path.lastIndexOf("/");
  const directory = directoryEnd <= 0 ? "/" : path.slice(0, directoryEnd);
  const temporaryPath = `${path}.tmp`;
  withSpareSpace(fileSystem, directory, () => writeReplacement(fileSystem, temporaryPath, bytes));
  fileSystem.rename(temporaryPath, path);
  fileSystem.syncDirectory(directory);
}

function writeReplacement(fileSystem: FileSystem, path: string, bytes: Uint8Array): void {
  if (fileSystem.exists(path)) {
    fileSystem.remove(path);
  }
  const handle = fileSystem.open(path, "create");
  try {
    handle.write(bytes, 0);
    handle.sync();
  } finally {
    handle.close();
  }
}
