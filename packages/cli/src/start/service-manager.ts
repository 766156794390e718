/**
 * What systemd hears of a node in a unit with Type=notify (sd_notify(3)): that it starts and how far it is, that it serves, that
 * it stops, and as long as it lives that it does. Nothing is sent where nobody asked for it by NOTIFY_SOCKET.
 *
 *   reading its disk ──▶ others are missing ──▶ serves
 *                               │                 └─▶ READY=1
 *                               └─ for 10 s: READY=1, as they may be started only when this unit is
 */
import type { NodeHandle } from "@ferrite/node";
import type { Logger } from "pino";

/** A start that goes on is given so much more time, each time it tells how far it is. */
const START_EXTENSION_MS = 120_000;
/** A start that goes on is told no more often. */
const START_TELL_INTERVAL_MS = 5_000;
/** How often it is looked at what `systemctl status` should show. */
const STATUS_INTERVAL_MS = 5_000;
/**
 * A unit is not started before clients are served, so that what is ordered behind it can be a client. It counts as started all
 * the same when others were missing for so long: who starts the machines of a new cluster one after the other would wait for
 * the first one for ever.
 */
const OTHERS_WAIT_MS = 10_000;
/** How often it is looked at whether clients are served by now. */
const READY_LOOK_MS = 50;

export interface ServiceManagerPorts {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly logger: Logger;
  readonly processId: number;
  /** Sends assignments like READY=1 in one message. */
  notify(assignments: readonly string[]): Promise<void>;
}

export class ServiceManager {
  readonly #ports: ServiceManagerPorts;
  readonly #isAsked: boolean;
  /** Waits for the message before it; the newest value of each name. */
  readonly #waiting: Map<string, string> = new Map();
  readonly #timers: NodeJS.Timeout[] = [];
  /** Those that are over when the unit is started. */
  readonly #readyTimers: NodeJS.Timeout[] = [];
  #sending: Promise<void> | null = null;
  #isReady = false;
  #startToldAtMs = -Infinity;
  #status = "";

  constructor(ports: ServiceManagerPorts) {
    this.#ports = ports;
    this.#isAsked = (ports.environment["NOTIFY_SOCKET"] ?? "") !== "";
  }

  /** What the start is busy with; null: it waits for other nodes, or is about to serve. */
  starting(problem: string | null): void {
    if (!this.#isAsked || this.#isReady) return;
    if (problem === null) return this.#awaitOthers();
    const nowMs = performance.now();
    if (nowMs - this.#startToldAtMs < START_TELL_INTERVAL_MS) return;
    this.#startToldAtMs = nowMs;
    this.#tell({ STATUS: problem, EXTEND_TIMEOUT_USEC: `${START_EXTENSION_MS * 1000}` });
  }

  /** The node takes connections. From now on it is watched, if the unit has WatchdogSec. */
  serving(node: NodeHandle): void {
    if (!this.#isAsked) return;
    const look = (): void => {
      if (node.notReady() === null) this.#ready(statusOf(node));
    };
    look();
    if (!this.#isReady) {
      this.#awaitOthers();
      this.#readyTimers.push(setInterval(look, READY_LOOK_MS));
    }
    this.#every(STATUS_INTERVAL_MS, () => this.#showStatus(statusOf(node)));
    const watchdogMs = this.#watchdogMs();
    if (watchdogMs === null) return;
    this.#every(watchdogMs / 2, () => {
      void node.livenessProblem().then((problem) => {
        if (problem === null) this.#tell({ WATCHDOG: "1" });
        else
          this.#ports.logger.error(
            { problem },
            "not sending keep-alive notifications to the systemd watchdog",
          );
      });
    });
  }

  stopping(): void {
    this.#endTimers();
    this.#tell({ STOPPING: "1", STATUS: "stopping" });
  }

  /** Resolves when everything was sent. */
  async close(): Promise<void> {
    this.#endTimers();
    await this.#sending;
  }

  #awaitOthers(): void {
    if (this.#readyTimers.length > 0) return;
    this.#status = "waiting to serve clients";
    this.#readyTimers.push(setInterval(() => this.#ready(this.#status), OTHERS_WAIT_MS));
    this.#tell({
      STATUS: this.#status,
      EXTEND_TIMEOUT_USEC: `${START_EXTENSION_MS * 1000}`,
    });
  }

  #ready(status: string): void {
    if (this.#isReady) return this.#showStatus(status);
    this.#isReady = true;
    this.#status = status;
    for (const timer of this.#readyTimers.splice(0)) clearInterval(timer);
    this.#tell({ READY: "1", STATUS: status });
  }

  #showStatus(status: string): void {
    if (status === this.#status) return;
    this.#status = status;
    this.#tell({ STATUS: status });
  }

  /** Null: nobody watches this process. */
  #watchdogMs(): number | null {
    const { WATCHDOG_USEC: time, WATCHDOG_PID: watched } = this.#ports.environment;
    const isOther = watched !== undefined && watched !== `${this.#ports.processId}`;
    const timeMs = Number(time ?? 0) / 1000;
    return !isOther && timeMs > 0 ? timeMs : null;
  }

  #every(intervalMs: number, run: () => void): void {
    const timer = setInterval(run, intervalMs);
    timer.unref();
    this.#timers.push(timer);
  }

  #endTimers(): void {
    for (const timer of [...this.#timers.splice(0), ...this.#readyTimers.splice(0)]) {
      clearInterval(timer);
    }
  }

  #tell(assignments: Readonly<Record<string, string>>): void {
    if (!this.#isAsked) return;
    for (const [name, value] of Object.entries(assignments)) this.#waiting.set(name, value);
    this.#sending ??= this.#send().finally(() => {
      this.#sending = null;
    });
  }

  async #send(): Promise<void> {
    while (this.#waiting.size > 0) {
      const assignments = [...this.#waiting].map(([name, value]) => `${name}=${value}`);
      this.#waiting.clear();
      try {
        await this.#ports.notify(assignments);
      } catch (error) {
        this.#ports.logger.warn({ err: error, assignments }, "could not notify systemd");
      }
    }
  }
}

function statusOf(node: NodeHandle): string {
  const problem = node.notReady();
  return problem === null ? `serving clients, ${node.replica.role()}` : `not ready: ${problem}`;
}
