/** One node of a development cluster: a child process that runs `ferrite start`. */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { availableParallelism } from "node:os";
import { runtimeOptions, withHugePages } from "../start/reexec.ts";
import type { FromNode, NodeStatus, ToNode } from "../start/supervision.ts";
import type { World } from "../world.ts";
import type { PlannedNode } from "./plan.ts";

export interface ChildNodeEvents {
  onWarning(node: ChildNode, line: string): void;
  onExit(node: ChildNode): void;
}

/** The program, directory and environment with which nodes are started. */
export type Launch = Pick<World, "self" | "workingDirectory" | "environment">;

/** A node that takes longer is busy with a long operation. */
const STATUS_TIMEOUT_MS = 1000;

export class ChildNode {
  readonly plan: PlannedNode;
  readonly exited: Promise<void>;
  started = false;
  /** When the node last reported progress with its startup. */
  workedAtMs: number = performance.now();
  /** A drill has killed the node and will restart it. */
  isEndedByDrill = false;
  /** The node was removed from the cluster, and cannot rejoin with its data. */
  isRemoved = false;
  /** How the process ended ("exit status 1", "signal SIGKILL"), or null while it runs. */
  ending: string | null = null;
  readonly #process: ChildProcess;
  readonly #events: ChildNodeEvents;
  #statusWaiters: ((status: NodeStatus | null) => void)[] = [];

  /** Starts the process. Its output goes straight into its log file, which outlives this process. */
  constructor(plan: PlannedNode, world: Launch, events: ChildNodeEvents) {
    this.plan = plan;
    this.#events = events;
    const log = openSync(plan.logFile, "a", 0o600);
    const { executable, args } = world.self;
    const options = runtimeOptions(availableParallelism(), args, world.environment);
    this.#process = spawn(
      executable,
      [...options, ...args, "start", "--config", plan.configFile, "--supervised"],
      {
        stdio: ["ignore", log, log, "ipc"],
        env: withHugePages(world.environment) ?? world.environment,
        cwd: world.workingDirectory,
      },
    );
    closeSync(log);
    this.#process.on("message", (message) => this.#receive(message as FromNode));
    this.exited = new Promise((resolve) => {
      this.#process.once("error", (error) => this.#end(error.message, resolve));
      this.#process.once("exit", (code, signal) => {
        this.#end(signal === null ? `exit status ${code}` : `signal ${signal}`, resolve);
      });
    });
  }

  get isRunning(): boolean {
    return this.ending === null;
  }

  /** The node's own status, or null if it does not reply. */
  status(): Promise<NodeStatus | null> {
    if (!this.isRunning) return Promise.resolve(null);
    return new Promise((resolve) => {
      const timer = setTimeout(() => answer(null), STATUS_TIMEOUT_MS);
      const answer = (status: NodeStatus | null): void => {
        clearTimeout(timer);
        this.#statusWaiters = this.#statusWaiters.filter((waiter) => waiter !== answer);
        resolve(status);
      };
      this.#statusWaiters.push(answer);
      this.#send({ kind: "askStatus" });
    });
  }

  requestStop(): void {
    this.#send({ kind: "stop" });
    // A starting node may not handle IPC messages yet, but it handles signals.
    if (!this.started) this.#process.kill("SIGTERM");
  }

  kill(): void {
    this.#process.kill("SIGKILL");
  }

  /** Suspends the process, which looks like a network partition to its peers. */
  pause(): void {
    this.#process.kill("SIGSTOP");
  }

  /** Has no effect unless the process is paused. */
  resume(): void {
    this.#process.kill("SIGCONT");
  }

  #send(message: ToNode): void {
    // A broken channel means that the node is exiting, which the exit event reports.
    if (this.#process.connected) this.#process.send(message, () => undefined);
  }

  #receive(message: FromNode): void {
    switch (message.kind) {
      case "starting":
        this.workedAtMs = performance.now();
        return;
      case "started":
        this.started = true;
        return;
      case "removed":
        this.isRemoved = true;
        return;
      case "status":
        this.#statusWaiters[0]?.(message.status);
        return;
      case "warning":
        this.#events.onWarning(this, message.line);
        return;
    }
  }

  #end(ending: string, resolve: () => void): void {
    if (this.ending !== null) return;
    this.ending = ending;
    for (const waiter of this.#statusWaiters) waiter(null);
    resolve();
    this.#events.onExit(this);
  }
}
