/** The memory that this process can use before the system kills it. */
import { totalmem } from "node:os";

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
