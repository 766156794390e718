import { readFileSync, statfsSync } from "node:fs";
import { availableParallelism, cpus, loadavg, release, totalmem, type } from "node:os";

export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly system: string;
  readonly node: string;
  /** The one-minute load average. */
  readonly loadAverage: number;
  readonly dataFolderInMemory: boolean;
}

const TMPFS_MAGIC = 0x01021994;
const RAMFS_MAGIC = 0x858458f6;

/** Returns a function that gives the fraction of CPU time stolen by the hypervisor since this call (Linux only). */
export function watchStolenTime(): () => number {
  const ticks = (): readonly number[] =>
    readFileSync("/proc/stat", "latin1").split(/ +/, 9).slice(1).map(Number);
  const before = ticks();
  return () => {
    const passed = ticks().map((count, at) => count - before[at]);
    return passed.at(-1)! / passed.reduce((sum, count) => sum + count, 0);
  };
}

export function describeMachine(dataFolder: string): Machine {
  const fileSystem = statfsSync(dataFolder).type;
  return {
    cpu: cpus()[0]?.model ?? "unknown",
    cores: availableParallelism(),
    memoryBytes: totalmem(),
    system: `${type()} ${release()}`,
    node: process.version,
    loadAverage: loadavg()[0],
    dataFolderInMemory: fileSystem === TMPFS_MAGIC || fileSystem === RAMFS_MAGIC,
  };
}
