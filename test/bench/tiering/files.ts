/** The size of a server's files, and their presence in the page cache (Linux only). */
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** Reads every file below the folder into the page cache, or drops it from there. Returns false if `dd` cannot. */
export function setPageCache(folder: string, state: "warm" | "cold"): boolean {
  // Dirty pages cannot be dropped.
  if (state === "cold") execFileSync("sync", ["--file-system", folder]);
  const words = state === "warm" ? ["of=/dev/null", "bs=1M"] : ["iflag=nocache", "count=0"];
  return filesIn(folder).every(
    (file) => spawnSync("dd", [`if=${file}`, ...words]).status === 0 || sizeOf(file) === 0,
  );
}

/** The bytes that a process has read from storage, which excludes reads from the page cache. */
export function storageReadBytes(pid: number): number {
  return Number(/^read_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "latin1"))?.[1]);
}

export function folderBytes(folder: string): number {
  return filesIn(folder).reduce((sum, file) => sum + sizeOf(file), 0);
}

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

/** A running server may have deleted the file since it was listed. */
function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}
