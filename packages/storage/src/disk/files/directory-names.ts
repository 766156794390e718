/** Lists a directory that may not exist. */
import { systemErrorCode } from "../errors.ts";
import type { FileSystem } from "./file-system.ts";

/** Returns an empty list for a missing directory. Throws other system errors. */
export function namesIn(fileSystem: FileSystem, directory: string): string[] {
  try {
    return fileSystem.list(directory);
  } catch (error) {
    if (systemErrorCode(error) === "ENOENT") {
      return [];
    }
    throw error;
  }
}
