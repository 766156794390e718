/**
 * Tracks the local steps of startup: reading the log, restoring the snapshot and applying committed entries. Progress
 * goes to `/startupz`, the log and the caller of `startNode`. Waiting for other nodes is not a step, because a restart
 * would not help.
 */
import type { Logger } from "pino";
import { isAloneIn } from "../../../engine/membership/configuration-roles.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";

const LOOK_INTERVAL_MS = 100;
/** A long step is logged at this interval. */
const LOG_INTERVAL_MS = 5_000;
/** The minimum interval between `onProgress` calls within a step. */
const NOTIFY_INTERVAL_MS = 1_000;

export interface StartProgressPorts {
  readonly logger: Logger;
  monotonicMs(): number;
  /** Receives the current step, or null once the local steps are finished. */
  onProgress(problem: string | null): void;
}

export class StartProgress {
  readonly #ports: StartProgressPorts;
  /** Null once the local steps are finished. */
  #step: string | null = "starting";
  #share: string = "";
  #loggedAtMs: number;
  #notifiedAtMs: number;

  constructor(ports: StartProgressPorts) {
    this.#ports = ports;
    this.#loggedAtMs = ports.monotonicMs();
    this.#notifiedAtMs = this.#loggedAtMs;
  }

  /** The current step and its percentage, or null once the local steps are finished. */
  get problem(): string | null {
    return this.#step === null ? null : `${this.#step}${this.#share}`;
  }

  /** Ignored after `ends`. */
  begins(step: string): void {
    if (this.#step === null) return;
    this.#step = step;
    this.#share = "";
    this.#notify();
  }

  /** Reports the progress of the current step, in any unit. */
  reached(done: number, total: number): void {
    if (this.#step === null) return;
    const percent = total === 0 ? 100 : Math.floor((100 * done) / total);
    this.#share = `: ${percent} %`;
    const nowMs = this.#ports.monotonicMs();
    if (nowMs - this.#notifiedAtMs >= NOTIFY_INTERVAL_MS) this.#notify();
    if (nowMs - this.#loggedAtMs < LOG_INTERVAL_MS) return;
    this.#loggedAtMs = nowMs;
    this.#ports.logger.info({ step: this.#step, percent, done, total }, "still starting");
  }

  ends(): void {
    if (this.#step === null) return;
    this.#step = null;
    this.#notify();
  }

  #notify(): void {
    this.#notifiedAtMs = this.#ports.monotonicMs();
    this.#ports.onProgress(this.problem);
  }
}

/**
 * Tracks the last step, applying the entries that this node knows to be committed, and then ends `progress`. Returns a
 * function that stops the polling.
 */
export function followReplay(replica: Replica, progress: StartProgress): () => void {
  const { core, machine, nodeId } = replica;
  const from = machine.appliedIndex;
  // A sole voter will commit its entire log.
  const isAlone = isAloneIn(machine.configuration, nodeId);
  const to = isAlone ? core.lastIndex() : core.commitIndex();
  progress.begins("applying the log");
  const look = (): void => {
    const at = replica.machine.appliedIndex;
    if (at < to) return progress.reached(at - from, to - from);
    clearInterval(timer);
    progress.ends();
  };
  const timer = setInterval(look, LOOK_INTERVAL_MS);
  look();
  return () => clearInterval(timer);
}
