/** Small files that are there whole or not at all: identity, genesis. */
import type { FileSystem } from "./file-system.ts";
import { inSpareRoom } from "./spare-room.ts";

/**
 * Replaces the file at `path`: a temporary file beside it, fsync, rename, directory fsync. After a crash the old or
 * the new contents are there. Throws the system's error; then the old contents are still there.
 */
export function writeFileDurably(fileSystem: FileSystem, path: string, bytes: Uint8Array): void {
  const directoryEnd = path.lastIndexOf("/");
  const directory = directoryEnd <= 0 ? "/" : path.slice(0, directoryEnd);
  const temporaryPath = `${path}.tmp`;
  inSpareRoom(fileSystem, directory, () => writeAnew(fileSystem, temporaryPath, bytes));
  fileSystem.rename(temporaryPath, path);
  fileSystem.syncDirectory(directory);
}

function writeAnew(fileSystem: FileSystem, path: string, bytes: Uint8Array): void {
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
