import { readdirSync } from "node:fs";
import { join, relative, sep } from "node:path";

/** Folders with generated or downloaded files. */
const SKIPPED = new Set(["node_modules", "dist", ".git", "coverage", "results"]);
/** The README's data directory for a single node. It is skipped only at the root. */
const DATA = "data";

/**
 * Returns every file below `folder` whose name ends with one of `endings`, as sorted paths relative to `root` with
 * forward slashes. A missing folder counts as empty.
 */
export function listFiles(root: string, folder: string, endings: readonly string[]): string[] {
  const found: string[] = [];
  collect(join(root, folder), endings, found);
  return found
    .map((path) => relative(root, path).split(sep).join("/"))
    .filter((path) => !path.startsWith(`${DATA}/`))
    .toSorted();
}

function collect(folder: string, endings: readonly string[], found: string[]): void {
  for (const entry of readFolder(folder)) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      if (!SKIPPED.has(entry.name) && !entry.name.startsWith(".ferrite")) {
        collect(path, endings, found);
      }
    } else if (entry.isFile() && endings.some((ending) => entry.name.endsWith(ending))) {
      found.push(path);
    }
  }
}

function readFolder(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") {
      return [];
    }
    throw error;
  }
}
