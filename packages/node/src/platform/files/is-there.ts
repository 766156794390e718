/** Checks whether a path exists and what kind of file it is. */
import { statSync, lstatSync } from "node:fs";

const ABSENT = new Set(["ENOENT", "ENOTDIR"]);

/**
 * False only if the path certainly does not exist. Any other error (permissions, I/O, a link loop) counts as existing,
 * so that the reader reports it instead of falling back to something else.
 */
export function isThere(path: string): boolean {
  try {
    statSync(path);
    return true;
  } catch (error) {
    return !ABSENT.has((error as NodeJS.ErrnoException).code ?? "");
  }
}

/** False on any error. */
export function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** Whether the path itself is a symbolic link. False on any error, which a later read reports. */
export function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    return false;
  }
}
