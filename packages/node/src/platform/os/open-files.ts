/** How many files this process may have open at once. Connections are files, too. */
import { readdirSync, readFileSync } from "node:fs";

/**
 * Not for clients: log and snapshots, threads, links to other nodes, the audit trail, HTTP. A node of a cluster of three has
 * about 50 open when nobody is connected.
 */
export const OPEN_FILES_RESERVED = 128;

/** `ulimit -n`, as high as the system lets it go (Node.js raises it itself); null where it does not say (not on Linux). */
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

/** How many it has open now; null where the system does not say, or has no file left to say it with. */
export function openFilesCount(): number | null {
  try {
    return readdirSync("/proc/self/fd").length;
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "EMFILE" || code === "ENFILE") return null;
    throw error;
  }
}
