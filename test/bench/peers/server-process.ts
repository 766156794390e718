import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";

import { BenchError } from "../errors.ts";

const STOP_TIMEOUT_MS = 20_000;
const LOG_TAIL_CHARACTERS = 2000;

/** A server process that the benchmark starts and stops. */
export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #logFile: string;
  readonly #name: string;
  readonly #exited: Promise<void>;
  #stopping = false;

  /** Starts `command` with its output in `logFile`. `environment` is added to that of this process. */
  constructor(
    name: string,
    command: string,
    args: readonly string[],
    logFile: string,
    environment: Readonly<Record<string, string>> = {},
  ) {
    this.#name = name;
    this.#logFile = logFile;
    const log = openSync(logFile, "a", 0o600);
    this.#child = spawn(command, args, {
      stdio: ["ignore", log, log],
      env: { ...process.env, ...environment },
    });
    closeSync(log);
    this.#exited = new Promise((resolve) => {
      this.#child.once("error", () => resolve());
      this.#child.once("exit", () => resolve());
    });
  }

  /** Throws BenchError with the tail of the log if the server exited unexpectedly. */
  assertRunning(): void {
    const { exitCode, signalCode, pid } = this.#child;
    if (!this.#stopping && (pid === undefined || exitCode !== null || signalCode !== null)) {
      const tail = readFileSync(this.#logFile, "utf8").slice(-LOG_TAIL_CHARACTERS);
      throw new BenchError(`${this.#name} exited (${exitCode ?? signalCode}):\n${tail}`);
    }
  }

  /** Sends the signal, and SIGKILL after a timeout. */
  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    this.#stopping = true;
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), STOP_TIMEOUT_MS);
    await this.#exited;
    clearTimeout(timer);
  }
}
