/** Reads a directory tree that a running node may be changing. */
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

/** Maps each file's relative path to its bytes. Files that disappear meanwhile are skipped. */
export function filesBelow(directory: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (!entry.isFile()) continue;
    try {
      files.set(relative(directory, path), readFileSync(path));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
  return files;
}
