/** The process's limit and count of file descriptors, which include connections. */
import { readdirSync, readFileSync } from "node:fs";

/**
 * Reserved for the log, snapshots, threads, peer links, the audit log and HTTP. A node in a cluster of three uses about
 * 50 without clients.
 */
export const OPEN_FILES_RESERVED = 128;

/** The soft limit, which Node.js raises to the hard limit. Null outside Linux. */
export function openFilesMax(): number | null {
  let limits: string;
  try {
    limits = readFileSync("/proc/self/limits", "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
  const [, softLimit = ""] = /^Max open files +(\d+)/m.exec(limits) ?? [];
  return softLimit === "" ? null : Number(softLimit);
}

/** Returns null outside Linux, or if no descriptor is left to read /proc with. */
export function openFilesCount(): number | null {
  try {
    return readdirSync("/proc/self/fd").length;
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "EMFILE" || code === "ENFILE") return null;
    throw error;
  }
}
