/**
 * How fast vectors are linked. While more come in, or the node is busy with clients, it gets a small part of the time: they need the
 * processors, which may be those of other nodes, too. A vector that waits is found as well, but each that waits makes every search longer.
 * So searches pay for order: whatever time they take is given to linking, several times over.
 */
import { availableParallelism } from "node:os";
import { LINKING } from "./limits.ts";

export interface LinkingStep {
  readonly tookMs: number;
  /** When it began, since the last vectors came. */
  readonly sinceChangeMs: number;
  readonly waitingBytes: number;
  /** See others-load.ts. */
  readonly othersAreBusy: boolean;
}

export class LinkingPace {
  /** What searches have paid, and was not used. */
  #paidMs = 0;

  searched(tookMs: number): void {
    this.#paidMs = Math.min(this.#paidMs + tookMs * LINKING.searchShare, LINKING.paidMsMax);
  }

  /** The pause behind a step; 0: there is none. */
  pauseMs({ tookMs, sinceChangeMs, waitingBytes, othersAreBusy }: LinkingStep): number {
    const comesMore = sinceChangeMs < LINKING.busyMs;
    const givesWay = comesMore ? waitingBytes < LINKING.waitingBytesMax : othersAreBusy;
    if (!givesWay) return 0;
    this.#paidMs -= tookMs;
    if (this.#paidMs >= 0) return 0;
    this.#paidMs = 0;
    // However short a step is: it pushes a busy thread off its core, and the system takes milliseconds to spread them again.
    if (othersAreBusy) return LINKING.pauseMsMax;
    return Math.min(tookMs * LINKING.busyPauses, LINKING.pauseMsMax);
  }
}

interface LoadPorts {
  readonly cores: number;
  /** Processor time of all threads but this one so far; null where that is not known. */
  othersMs(): number | null;
}

/** Whether the other threads of the process need the processors: the thread that serves clients above all. */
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
