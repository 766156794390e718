/** The memory that this process can use before the system kills it. */
import { readFileSync } from "node:fs";
import { freemem, totalmem } from "node:os";

export interface MemoryLimit {
  readonly bytes: number;
  /** True for a cgroup limit, as in a container; false for the machine's total memory. */
  readonly isOfGroup: boolean;
}

export function memoryLimit(): MemoryLimit {
  const machineBytes = totalmem();
  // Without a limit, this is 0 or more than the machine has.
  const groupBytes = process.constrainedMemory();
  const isOfGroup = groupBytes > 0 && groupBytes < machineBytes;
  return { bytes: isOfGroup ? groupBytes : machineBytes, isOfGroup };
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
  const path = /^0::(.*)$/m.exec(textOf("/proc/self/cgroup"))?.[1] ?? "";
  const text =
    textOf(`/sys/fs/cgroup${path}/memory.stat`) || textOf("/sys/fs/cgroup/memory/memory.stat");
  return Number(/^(?:anon|total_rss) (\d+)$/m.exec(text)?.[1] ?? 0);
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    // These files are optional.
    return "";
  }
}
