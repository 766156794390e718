/**
 * Notifies systemd of a node's startup progress, readiness, shutdown and liveness, for a unit with Type=notify
 * (sd_notify(3)). Nothing is sent unless NOTIFY_SOCKET is set.
 *
 *   loading ──▶ waiting for peers ──▶ serving ──▶ READY=1
 *                       └─ after 10 s: READY=1, because the peers may be started only after this unit
 *
 * systemd starts its watchdog at READY=1 and never pauses it, so the pings continue from then until the process stops.
 */
import type { Environment } from "./runtime.ts";
import type { NodeHandle } from "@ferrite/node";
import type { Logger } from "pino";
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** The program waits until systemd has processed the message. */
const NOTIFY_TIMEOUT_MS = 5_000;

/**
 * Sends notifications through the `systemd-notify` program, because Node.js has no Unix datagram sockets. systemd
 * accepts them from a child process only with NotifyAccess=all.
 */
export async function systemdNotify(
  assignments: readonly string[],
  environment: Environment,
): Promise<void> {
  const { PATH, NOTIFY_SOCKET } = environment;
  // Pass a minimal environment, because the node's may contain passwords.
  const env = { PATH: PATH ?? "/usr/bin:/bin", NOTIFY_SOCKET };
  await promisify(execFile)("systemd-notify", [...assignments], {
    env,
    timeout: NOTIFY_TIMEOUT_MS,
  });
}

/** Each progress report extends the start timeout by this much. */
const START_EXTENSION_MS = 120_000;
/** The minimum interval between progress reports. */
const START_REPORT_INTERVAL_MS = 5_000;
/** The interval at which the text of `systemctl status` is refreshed. */
const STATUS_INTERVAL_MS = 5_000;
/**
 * The unit becomes ready when it serves clients, so that units ordered after it can be clients. It also becomes ready
 * after waiting this long for peers, or starting the machines of a new cluster one by one would block on the first.
 */
const OTHERS_WAIT_MS = 10_000;
/** The polling interval for readiness. */
const READY_POLL_MS = 50;
const WAITING = "waiting to serve clients";

export interface ServiceManagerPorts {
  readonly environment: Environment;
  readonly logger: Logger;
  readonly processId: number;
  /** Sends assignments like READY=1 in one message. */
  notify(assignments: readonly string[]): Promise<void>;
}

export class ServiceManager {
  readonly #ports: ServiceManagerPorts;
  readonly #isAsked: boolean;
  /** The newest value of each name that waits for the previous message to be sent. */
  readonly #waiting: Map<string, string> = new Map();
  #statusTimer: NodeJS.Timeout | undefined;
  #watchdogTimer: NodeJS.Timeout | undefined;
  /** Null while the node is starting or restarting. */
  #node: NodeHandle | null = null;
  /** The timers that end when the unit becomes ready. */
  readonly #readyTimers: NodeJS.Timeout[] = [];
  #sending: Promise<void> | null = null;
  #isReady = false;
  #startReportedAtMs = -Infinity;
  #status = "";

  constructor(ports: ServiceManagerPorts) {
    this.#ports = ports;
    this.#isAsked = (ports.environment["NOTIFY_SOCKET"] ?? "") !== "";
  }

  /** Reports the current startup step. Null means that the node is waiting for other nodes or is about to serve. */
  starting(problem: string | null): void {
    if (!this.#isAsked) return;
    if (problem === null) return this.#awaitOthers();
    const nowMs = performance.now();
    if (nowMs - this.#startReportedAtMs < START_REPORT_INTERVAL_MS) return;
    this.#startReportedAtMs = nowMs;
    if (this.#isReady) return this.#showStatus(problem);
    this.#notify({ STATUS: problem, EXTEND_TIMEOUT_USEC: `${START_EXTENSION_MS * 1000}` });
  }

  /** Call when the node accepts connections. */
  serving(node: NodeHandle): void {
    if (!this.#isAsked) return;
    this.#node = node;
    const look = (): void => {
      if (node.notReady() === null) this.#ready(statusOf(node));
    };
    look();
    if (!this.#isReady) {
      this.#awaitOthers();
      this.#readyTimers.push(setInterval(look, READY_POLL_MS));
    }
    const refresh = (): void => this.#showStatus(statusOf(node));
    this.#statusTimer = setInterval(refresh, STATUS_INTERVAL_MS).unref();
  }

  /** Call when the node has stopped and this process starts it again. */
  restarting(): void {
    this.#forgetNode();
    this.#showStatus("restarting");
  }

  stopping(): void {
    this.#endTimers();
    this.#notify({ STOPPING: "1", STATUS: "stopping" });
  }

  /** Resolves when all notifications have been sent. */
  async close(): Promise<void> {
    this.#endTimers();
    await this.#sending;
  }

  #awaitOthers(): void {
    if (this.#isReady) return this.#showStatus(WAITING);
    if (this.#readyTimers.length > 0) return;
    this.#status = WAITING;
    this.#readyTimers.push(setInterval(() => this.#ready(this.#status), OTHERS_WAIT_MS));
    this.#notify({ STATUS: this.#status, EXTEND_TIMEOUT_USEC: `${START_EXTENSION_MS * 1000}` });
  }

  #ready(status: string): void {
    if (this.#isReady) return this.#showStatus(status);
    this.#isReady = true;
    this.#status = status;
    for (const timer of this.#readyTimers.splice(0)) clearInterval(timer);
    this.#notify({ READY: "1", STATUS: status });
    const watchdogMs = this.#watchdogMs();
    if (watchdogMs === null) return;
    this.#watchdogTimer = setInterval(() => void this.#ping(), watchdogMs / 2).unref();
  }

  /** A node that is still starting is alive as long as its event loop runs this timer. */
  async #ping(): Promise<void> {
    const node = this.#node;
    const problem = node === null ? null : await node.livenessProblem();
    // A node that has stopped during the check no longer replies to it.
    if (problem === null || node !== this.#node) return this.#notify({ WATCHDOG: "1" });
    this.#ports.logger.error(
      { problem },
      "not sending keep-alive notifications to the systemd watchdog",
    );
  }

  #showStatus(status: string): void {
    if (status === this.#status) return;
    this.#status = status;
    this.#notify({ STATUS: status });
  }

  /** Returns null if the watchdog is not enabled for this process. */
  #watchdogMs(): number | null {
    const { WATCHDOG_USEC: time, WATCHDOG_PID: watched } = this.#ports.environment;
    const isOther = watched !== undefined && watched !== `${this.#ports.processId}`;
    const timeMs = Number(time ?? 0) / 1000;
    return !isOther && timeMs > 0 ? timeMs : null;
  }

  #forgetNode(): void {
    this.#node = null;
    for (const timer of [this.#statusTimer, ...this.#readyTimers.splice(0)]) clearInterval(timer);
  }

  #endTimers(): void {
    this.#forgetNode();
    clearInterval(this.#watchdogTimer);
  }

  #notify(assignments: Readonly<Record<string, string>>): void {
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
