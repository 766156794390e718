/** Whether something has a name, as opposed to whether it can be read. */
import { statSync, lstatSync } from "node:fs";

/** The system's ways to say that nothing is there. */
const ABSENT = new Set(["ENOENT", "ENOTDIR"]);

/**
 * False only when there is certainly nothing. What can not be looked at (no permission, a bad block, links in a circle)
 * counts as there: who reads it is told why that fails, and nobody goes on with something else in its place.
 */
export function isThere(path: string): boolean {
  try {
    statSync(path);
    return true;
  } catch (error) {
    return !ABSENT.has((error as NodeJS.ErrnoException).code ?? "");
  }
}

/** False also for what can not be looked at. */
export function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/**
 * Whether a path is a symbolic link itself, wherever that leads.
 * False too where nothing is, or nothing can be looked at: who reads it finds out why.
 */
export function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    return false;
  }
}
