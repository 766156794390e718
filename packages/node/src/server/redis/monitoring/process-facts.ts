/** What INFO says about the process, read from the operating system. */
import { arch, platform, release, totalmem, type } from "node:os";
import { getHeapStatistics } from "node:v8";
import { shortageOf, untouchedBytes } from "@ferrite/storage";
import type { ProcessFacts } from "../../../engine/commands/views/server-view.ts";

export function currentProcessFacts(): ProcessFacts {
  let lastResidentBytes = 0;
  const usedBytes = (): number => {
    // `process.memoryUsage` would open a file, and throw when file descriptors are exhausted.
    const { used_heap_size: heapBytes, external_memory: externalBytes } = getHeapStatistics();
    return heapBytes + Math.max(0, externalBytes - untouchedBytes());
  };
  return {
    processId: process.pid,
    operatingSystem: `${type()} ${release()} ${machineName(arch())}`,
    architectureBits: arch() === "ia32" || arch() === "arm" ? 32 : 64,
    executable: process.execPath,
    nodeVersion: `${process.versions.node} (${platform()})`,
    totalSystemBytes: totalmem(),
    residentBytes: () => {
      try {
        lastResidentBytes = process.memoryUsage.rss();
      } catch (error) {
        // Report the previous value until a file can be opened again.
        if (shortageOf(error) !== "openFiles") throw error;
      }
      return lastResidentBytes;
    },
    usedBytes,
    cpuUserSeconds: () => process.cpuUsage().user / 1e6,
    cpuSystemSeconds: () => process.cpuUsage().system / 1e6,
  };
}

/** The names uname prints. */
function machineName(name: string): string {
  if (name === "x64") return "x86_64";
  return name === "arm64" ? "aarch64" : name;
}
