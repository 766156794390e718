/** How much memory this process may have before the system ends it. */
import { totalmem } from "node:os";

export interface MemoryLimit {
  readonly bytes: number;
  /** It was set for a group of processes, as for a container; else it is what the machine has. */
  readonly isOfGroup: boolean;
}

export function memoryLimit(): MemoryLimit {
  const machineBytes = totalmem();
  // Without a limit the kernel says 0, or more than there is.
  const groupBytes = process.constrainedMemory();
  const isOfGroup = groupBytes > 0 && groupBytes < machineBytes;
  return { bytes: isOfGroup ? groupBytes : machineBytes, isOfGroup };
}
