/**
 * How far a node has come with the work that a start is for itself: reading its log, restoring its snapshot, applying what it
 * knows to be agreed. What it waits for after that are other nodes, and no reason to start it again.
 *
 *   told to: /startupz, the log every 5 s, and who started the node
 */
import type { Logger } from "pino";
import { isAloneIn } from "../../../engine/membership/configuration-roles.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";

const LOOK_INTERVAL_MS = 100;
/** A step that takes longer than this is told in the log, again and again. */
const LOG_INTERVAL_MS = 5_000;
/** How often a listener hears of a step that goes on. */
const TELL_INTERVAL_MS = 1_000;

export interface StartProgressPorts {
  readonly logger: Logger;
  monotonicMs(): number;
  /** Hears what is being done, or null: the node waits for others, or serves. */
  onProgress(problem: string | null): void;
}

export class StartProgress {
  readonly #ports: StartProgressPorts;
  /** What is being done, in words; null: nothing of its own any more. */
  #step: string | null = "starting";
  #share: string = "";
  #loggedAtMs: number;
  #toldAtMs: number;

  constructor(ports: StartProgressPorts) {
    this.#ports = ports;
    this.#loggedAtMs = ports.monotonicMs();
    this.#toldAtMs = this.#loggedAtMs;
  }

  /** What the node is still doing, or null: its start is over, as far as that is in its hands. */
  get problem(): string | null {
    return this.#step === null ? null : `${this.#step}${this.#share}`;
  }

  /** Nothing begins any more once the start is over. */
  begins(step: string): void {
    if (this.#step === null) return;
    this.#step = step;
    this.#share = "";
    this.#tell();
  }

  /** Of the present step, in any unit. */
  reached(done: number, total: number): void {
    if (this.#step === null) return;
    const percent = total === 0 ? 100 : Math.floor((100 * done) / total);
    this.#share = `: ${percent} %`;
    const nowMs = this.#ports.monotonicMs();
    if (nowMs - this.#toldAtMs >= TELL_INTERVAL_MS) this.#tell();
    if (nowMs - this.#loggedAtMs < LOG_INTERVAL_MS) return;
    this.#loggedAtMs = nowMs;
    this.#ports.logger.info({ step: this.#step, percent, done, total }, "still starting");
  }

  /** Nothing is left but to wait for others, or to serve. */
  ends(): void {
    if (this.#step === null) return;
    this.#step = null;
    this.#tell();
  }

  #tell(): void {
    this.#toldAtMs = this.#ports.monotonicMs();
    this.#ports.onProgress(this.problem);
  }
}

/**
 * The last step of a start: the log is applied, as far as this node knows by itself that it is agreed.
 * Ends the progress when that is done. Returns how to stop looking.
 */
export function followReplay(replica: Replica, progress: StartProgress): () => void {
  const { core, machine, nodeId } = replica;
  const from = machine.appliedIndex;
  // The only voter agrees with itself.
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
