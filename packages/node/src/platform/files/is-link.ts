/** Whether a path is a symbolic link itself, wherever that leads. */
import { lstatSync } from "node:fs";

/** False too where nothing is, or nothing can be looked at: who reads it finds out why. */
export function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    return false;
  }
}
