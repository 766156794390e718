/** What INFO says about the process, read from the operating system. */
import { arch, platform, release, totalmem, type } from "node:os";
import { getHeapStatistics } from "node:v8";
import { shortageOf, untouchedBytes } from "@ferrite/storage";

/** Facts from the operating system. They are injected, so that commands do no I/O. */
export interface ProcessFacts {
  readonly processId: number;
  readonly operatingSystem: string;
  readonly architectureBits: number;
  readonly executable: string;
  readonly nodeVersion: string;
  readonly totalSystemBytes: number;
  residentBytes(): number;
  /** Heap and external memory in use. */
  usedBytes(): number;
  cpuMicroseconds(): { readonly user: number; readonly system: number };
}

/** Reading the resident size opens a file, so it is sampled, as in Redis. */
const RESIDENT_SAMPLE_MS = 100;

export function currentProcessFacts(): ProcessFacts {
  let lastResidentBytes = 0;
  let sampledAtMs = -Infinity;
  const usedBytes = (): number => {
    // `process.memoryUsage` would open a file, and throw when file descriptors are exhausted.
    const { used_heap_size: heapBytes, external_memory: externalBytes } = getHeapStatistics();
    return heapBytes + Math.max(0, externalBytes - untouchedBytes());
  };
  return {
    processId: process.pid,
    operatingSystem: `${type()} ${release()} ${MACHINE_NAMES[arch()] ?? arch()}`,
    architectureBits: arch() === "ia32" || arch() === "arm" ? 32 : 64,
    executable: process.execPath,
    nodeVersion: `${process.versions.node} (${platform()})`,
    totalSystemBytes: totalmem(),
    residentBytes: () => {
      if (performance.now() - sampledAtMs < RESIDENT_SAMPLE_MS) return lastResidentBytes;
      try {
        lastResidentBytes = process.memoryUsage.rss();
        sampledAtMs = performance.now();
      } catch (error) {
        // Report the previous value until a file can be opened again.
        if (shortageOf(error) !== "openFiles") throw error;
      }
      return lastResidentBytes;
    },
    usedBytes,
    cpuMicroseconds: () => process.cpuUsage(),
  };
}

/** The names uname prints. */
const MACHINE_NAMES: Readonly<Record<string, string>> = { x64: "x86_64", arm64: "aarch64" };
