/** Whether the other threads of the process need the processors: the thread that serves clients above all. */
import { availableParallelism } from "node:os";
import { LINKING } from "./limits.ts";

export interface LoadPorts {
  readonly cores: number;
  /** Processor time of all threads but this one so far; null where that is not known. */
  othersMs(): number | null;
}

export class OthersLoad {
  readonly #ports: LoadPorts;
  #lookedAtMs = -Infinity;
  #othersMs = 0;
  #isBusy = false;

  constructor(ports: LoadPorts = { cores: availableParallelism(), othersMs }) {
    this.#ports = ports;
  }

  isBusy(nowMs: number): boolean {
    const passedMs = nowMs - this.#lookedAtMs;
    if (passedMs < LINKING.loadWindowMs) return this.#isBusy;
    const takenMs = this.#ports.cores < LINKING.spareCoresFrom ? this.#ports.othersMs() : null;
    if (takenMs === null) return false;
    this.#isBusy = (takenMs - this.#othersMs) / passedMs >= LINKING.othersBusyShare;
    this.#lookedAtMs = nowMs;
    this.#othersMs = takenMs;
    return this.#isBusy;
  }
}

function othersMs(): number | null {
  // Not in Node.js before 22.19.
  if (!("threadCpuUsage" in process)) return null;
  const all = process.cpuUsage();
  const own = process.threadCpuUsage();
  return (all.user + all.system - own.user - own.system) / 1000;
}
