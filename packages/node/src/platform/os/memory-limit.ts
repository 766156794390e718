/** The memory that this process can use before the system kills it. */
import { existsSync, readFileSync } from "node:fs";
import { freemem, totalmem } from "node:os";
import { join } from "node:path";

export interface MemoryLimit {
  readonly bytes: number;
  /** True for a cgroup limit, as in a container; false for the machine's total memory. */
  readonly isOfGroup: boolean;
  /** The limit is that of a parent cgroup, which other processes may share. */
  readonly isInherited?: boolean;
}

/**
 * Returns the lowest hard limit. `process.constrainedMemory` would also return soft limits, and miss those of parent cgroups.
 * @param root the directory that contains `proc` and `sys`
 */
export function memoryLimit(root = "/", machineBytes: number = totalmem()): MemoryLimit {
  const { directories, limitFile } = memoryGroups(root);
  const limits = directories.map((directory) => bytesOf(textOf(join(directory, limitFile))));
  // Version 1 also reports the limits of parents that a container cannot see.
  const statistics = textOf(join(directories[0], "memory.stat"));
  limits.push(bytesOf(/^hierarchical_memory_limit (\d+)$/m.exec(statistics)?.[1] ?? ""));
  const bytes = Math.min(...limits);
  if (bytes >= machineBytes) return { bytes: machineBytes, isOfGroup: false };
  return { bytes, isOfGroup: true, isInherited: bytes < limits[0] };
}

/** The directories of this process's cgroup and then of its parents, and the name of the hard limit in them. */
function memoryGroups(root: string): { directories: string[]; limitFile: string } {
  // Each line is ID:controllers:path, and the line of version 2 has no controllers.
  const groups = textOf(join(root, "proc/self/cgroup"))
    .split("\n")
    .map((line) => line.split(":"));
  const version1 = groups.find(([, controllers = ""]) => controllers.split(",").includes("memory"));
  const path = (version1 ?? groups.find(([id]) => id === "0") ?? []).slice(2).join(":");
  const mount = join(root, "sys/fs/cgroup", version1 === undefined ? "" : "memory");
  const names = path.split("/").filter((name) => name !== "");
  // A container may see its own cgroup at the mount point, under the path that it has on the host.
  const isVisible = !names.includes("..") && existsSync(join(mount, ...names));
  const below = isVisible ? names.map((_, at) => join(mount, ...names.slice(0, at + 1))) : [];
  return {
    directories: [...below.toReversed(), mount],
    limitFile: version1 === undefined ? "memory.max" : "memory.limit_in_bytes",
  };
}

/** A missing file and the value "max" mean no limit. */
function bytesOf(text: string): number {
  return Number(text) || Infinity;
}

/**
 * The memory that is still free, given the other processes of the machine and the cgroup. `process.availableMemory`
 * would count a cgroup's page cache as used.
 */
export function spareMemoryBytes(): number {
  const { bytes, isOfGroup } = memoryLimit();
  const usedBytes = Math.max(process.memoryUsage.rss(), isOfGroup ? groupUsedBytes() : 0);
  return Math.max(0, Math.min(freemem(), bytes - usedBytes));
}

/** Returns 0 if neither version of cgroups reports it. */
function groupUsedBytes(): number {
  const text = textOf(join(memoryGroups("/").directories[0], "memory.stat"));
  return Number(/^(?:anon|total_rss) (\d+)$/m.exec(text)?.[1] ?? 0);
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // These files are optional.
    return "";
  }
}

/** What the default `maxmemory` of each node follows from, if `nodeCount` nodes share the limit. */
export function memoryFacts(
  nodeCount: number,
  { bytes, isOfGroup, isInherited }: MemoryLimit = memoryLimit(),
): { readonly memoryLimitBytes?: number; readonly memoryShareBytes: number } {
  const hasOwnLimit = isOfGroup && isInherited !== true && nodeCount === 1;
  return { ...(hasOwnLimit && { memoryLimitBytes: bytes }), memoryShareBytes: bytes / nodeCount };
}
