/**
 * Throttles linking, the insertion of vectors into the nearest-neighbour graph. While vectors arrive or the node is
 * busy, linking gets little time, because clients and other nodes on the machine need the CPU. Unlinked vectors are
 * found too, but slow down every search, so time spent on searches earns credit for linking without pauses.
 */
import { availableParallelism } from "node:os";
import { LINKING } from "./limits.ts";

export interface LinkingStep {
  readonly tookMs: number;
  /** Time from the last change to the start of the step. */
  readonly sinceChangeMs: number;
  readonly waitingBytes: number;
  /** See `OthersLoad`. */
  readonly othersAreBusy: boolean;
}

export class LinkingThrottle {
  /** Unused credit earned by searches. */
  #paidMs = 0;

  searched(tookMs: number): void {
    this.#paidMs = Math.min(this.#paidMs + tookMs * LINKING.searchShare, LINKING.paidMsMax);
  }

  /** The pause after a step, or 0. */
  pauseMs({ tookMs, sinceChangeMs, waitingBytes, othersAreBusy }: LinkingStep): number {
    const comesMore = sinceChangeMs < LINKING.busyMs;
    const givesWay = comesMore ? waitingBytes < LINKING.waitingBytesMax : othersAreBusy;
    if (!givesWay) return 0;
    this.#paidMs -= tookMs;
    if (this.#paidMs >= 0) return 0;
    this.#paidMs = 0;
    // Even a short step pushes a busy thread off its core, and the scheduler takes milliseconds to rebalance.
    if (othersAreBusy) return LINKING.pauseMsMax;
    return Math.min(tookMs * LINKING.busyPauses, LINKING.pauseMsMax);
  }
}

interface LoadPorts {
  readonly cores: number;
  /** Total CPU time of all other threads. */
  othersMs(): number;
}

/** Detects whether the process's other threads, above all the main thread, need the CPU. */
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
    if (this.#ports.cores >= LINKING.spareCoresFrom) return false;
    const takenMs = this.#ports.othersMs();
    this.#isBusy = (takenMs - this.#othersMs) / passedMs >= LINKING.othersBusyShare;
    this.#lookedAtMs = nowMs;
    this.#othersMs = takenMs;
    return this.#isBusy;
  }
}

function othersMs(): number {
  const all = process.cpuUsage();
  const own = process.threadCpuUsage();
  return (all.user + all.system - own.user - own.system) / 1000;
}
