/** Kills a node whose resident memory passes a limit, as a container would (Linux only). */
import { readFileSync } from "node:fs";
import type { TestCluster } from "../../e2e/harness/cluster.ts";
import { BenchError } from "../errors.ts";

const SAMPLE_MS = 100;

export class MemoryWatchdog {
  readonly #cluster: TestCluster;
  readonly #limitBytes: number;
  readonly #timer: NodeJS.Timeout;
  #failure: BenchError | null = null;
  /** The highest resident memory of any node so far. The kernel's high-water mark covers the time between samples. */
  peakBytes = 0;

  constructor(cluster: TestCluster, limitBytes: number) {
    this.#cluster = cluster;
    this.#limitBytes = limitBytes;
    this.#timer = setInterval(() => this.#sample(), SAMPLE_MS);
  }

  /** Stops sampling. Throws BenchError if a node was killed. */
  stop(): void {
    clearInterval(this.#timer);
    this.#sample();
    if (this.#failure !== null) throw this.#failure;
  }

  #sample(): void {
    for (const { index, name } of this.#cluster.nodes) {
      if (!this.#cluster.isRunning(index)) continue;
      const pid = this.#cluster.pid(index);
      const bytes = peakResidentBytes(pid);
      this.peakBytes = Math.max(this.peakBytes, bytes);
      if (bytes <= this.#limitBytes) continue;
      this.#failure ??= new BenchError(
        `${name} was killed: its resident memory reached ${bytes} bytes, above ${this.#limitBytes}`,
      );
      process.kill(pid, "SIGKILL");
    }
  }
}

/** Returns 0 for a process that has exited. */
function peakResidentBytes(pid: number): number {
  try {
    const sizes = readFileSync(`/proc/${pid}/status`, "latin1").matchAll(
      /^Vm(?:RSS|HWM):\s*(\d+)/gm,
    );
    return Math.max(0, ...Array.from(sizes, ([, kibibytes]) => Number(kibibytes) * 1024));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return 0;
    throw error;
  }
}
