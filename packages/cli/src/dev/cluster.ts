/** Starts the nodes of a development cluster, tracks their leaders and stops them in order. */
import { setTimeout as pause } from "node:timers/promises";
import { BALANCE_STALL_MS_MAX, untilBalanced, type ShardBalance } from "../start/shard-balance.ts";
import type { NodeStatus, FromNode, ToNode } from "../start/supervision.ts";
import { CliError } from "../errors.ts";
import type { PlannedNode } from "./plan.ts";
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { availableParallelism } from "node:os";
import { runtimeOptions, withHugePages } from "../start/runtime.ts";
import type { World } from "../world.ts";

export interface ChildNodeEvents {
  onWarning(node: ChildNode, line: string): void;
  onExit(node: ChildNode): void;
}

/** The program, directory and environment with which nodes are started. */
export type Launch = Pick<World, "self" | "workingDirectory" | "environment">;

/** A node that takes longer is busy with a long operation. */
const STATUS_TIMEOUT_MS = 1000;

/** One node of a development cluster: a child process that runs `ferrite start`. */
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
  constructor(plan: PlannedNode, nodeCount: number, world: Launch, events: ChildNodeEvents) {
    this.plan = plan;
    this.#events = events;
    const log = openSync(plan.logFile, "a", 0o600);
    const { executable, args } = world.self;
    const options = runtimeOptions(availableParallelism(), args, world.environment);
    const start = ["start", "--config", plan.configFile, "--local-nodes", String(nodeCount)];
    this.#process = spawn(executable, [...options, ...args, ...start, "--supervised"], {
      stdio: ["ignore", log, log, "ipc"],
      env: withHugePages(world.environment) ?? world.environment,
      cwd: world.workingDirectory,
    });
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

  /** SIGSTOP looks like a network partition to the node's peers. SIGCONT has no effect unless the process is paused. */
  signal(name: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    this.#process.kill(name);
  }

  #send(message: ToNode): void {
    // A broken channel means that the node is exiting, which the exit event reports.
    if (this.#process.connected) this.#process.send(message, () => undefined);
  }

  #receive(message: FromNode): void {
    if (message.kind === "starting") this.workedAtMs = performance.now();
    else if (message.kind === "started") this.started = true;
    else if (message.kind === "removed") this.isRemoved = true;
    else if (message.kind === "status") this.#statusWaiters[0]?.(message.status);
    else if (message.kind === "warning") this.#events.onWarning(this, message.line);
  }

  #end(ending: string, resolve: () => void): void {
    if (this.ending !== null) return;
    this.ending = ending;
    for (const waiter of this.#statusWaiters) waiter(null);
    resolve();
    this.#events.onExit(this);
  }
}

/** The time allowed from the last startup progress of any node until all nodes know a leader. */
export const START_TIMEOUT_MS = 60_000;
/** A node that has not stopped by then is killed. This exceeds a node's own shutdown timeout. */
export const STOP_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 50;

/** The leader on which all running nodes of a shard agree. */
export interface Leadership {
  readonly leader: ChildNode;
  readonly term: number;
}

export class DevCluster {
  /** Resolves when every node has exited and no drill is going to restart one. */
  readonly allGone: Promise<void>;
  readonly #start: (plan: PlannedNode) => ChildNode;
  nodes: readonly ChildNode[];
  /** The time that slots take to move does not count against `START_TIMEOUT_MS`. */
  #balancedAtMs = -Infinity;

  constructor(plan: readonly PlannedNode[], world: Launch, events: ChildNodeEvents) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.allGone = promise;
    const watching: ChildNodeEvents = {
      onWarning: (node, line) => events.onWarning(node, line),
      onExit: (node) => {
        events.onExit(node);
        if (this.nodes.every((each) => !each.isRunning && !each.isEndedByDrill)) resolve();
      },
    };
    this.#start = (node) => new ChildNode(node, plan.length, world, watching);
    this.nodes = plan.map(this.#start);
  }

  /** Replaces an exited node with a new process. */
  startAgain(ended: ChildNode): ChildNode {
    const started = this.#start(ended.plan);
    this.nodes = this.nodes.map((node) => (node === ended ? started : node));
    return started;
  }

  get running(): readonly ChildNode[] {
    return this.nodes.filter((node) => node.isRunning);
  }

  get hasMajority(): boolean {
    return this.#shards.every(
      (nodes) =>
        nodes.filter((node) => node.isRunning).length * 2 >
        nodes.filter((node) => !node.isRemoved).length,
    );
  }

  /** The nodes of each shard, in the order of the IDs. */
  get #shards(): readonly (readonly ChildNode[])[] {
    return [...Map.groupBy(this.nodes, ({ plan }) => plan.shardId).values()];
  }

  /**
   * Waits until every running node serves and knows the leader of its shard. Throws CliError without a quorum or on
   * timeout.
   */
  async untilLeadersKnown(signal: AbortSignal): Promise<readonly Leadership[]> {
    const someStart = (): boolean => this.running.some((node) => !node.started);
    while (!signal.aborted && !this.#isLate() && someStart()) await pause(POLL_INTERVAL_MS);
    while (!signal.aborted && !this.#isLate() && this.hasMajority) {
      const leaderships = await this.leaderships();
      if (leaderships.every((each) => each !== null)) return leaderships;
      await pause(POLL_INTERVAL_MS);
    }
    if (!this.hasMajority) {
      throw new CliError(
        "startFailed",
        `only ${this.running.length} of ${this.nodes.length} nodes are running`,
      );
    }
    const seconds = START_TIMEOUT_MS / 1000;
    if (this.#shards.length === 1)
      throw new CliError("startFailed", `no leader within ${seconds} s`);
    const reasons = [...(await this.#statuses())].flatMap(([{ plan }, { notReady }]) =>
      notReady === null ? [] : [`\n${plan.name}: ${notReady}`],
    );
    throw new CliError("startFailed", `not all shards serve after ${seconds} s${reasons.join("")}`);
  }

  /** For a sharded cluster, waits until every running node knows how the slots are divided. Throws CliError. */
  async untilBalanced(signal: AbortSignal): Promise<ShardBalance> {
    const balance = await untilBalanced(this.#shards.length, async () => {
      const statuses = await this.#statuses();
      if (signal.aborted || !this.hasMajority) return null;
      return this.running.map((node) => statuses.get(node)?.balance ?? null);
    });
    this.#balancedAtMs = performance.now();
    if (balance !== null) return balance;
    const reason = this.hasMajority
      ? `no slot has moved for ${BALANCE_STALL_MS_MAX / 1000} s`
      : "a shard has lost its quorum";
    throw new CliError("startFailed", `the slots were not divided among the shards: ${reason}`);
  }

  /**
   * The timeout restarts with every progress report, because loading much data on a busy machine can take arbitrarily
   * long.
   */
  #isLate(): boolean {
    const workedAtMs = Math.max(this.#balancedAtMs, ...this.nodes.map((node) => node.workedAtMs));
    return performance.now() - workedAtMs > START_TIMEOUT_MS;
  }

  /** The leadership of each shard, or null unless all its running nodes name the same leader and serve clients. */
  async leaderships(): Promise<readonly (Leadership | null)[]> {
    const statuses = await this.#statuses();
    return this.#shards.map((nodes) => {
      const running = nodes.filter((node) => node.isRunning);
      const leader = running.find((node) => statuses.get(node)?.role === "leader");
      if (leader === undefined) return null;
      const { nodeId, term } = statuses.get(leader)!;
      const agreed = running
        .map((node) => statuses.get(node))
        .every((status) => status?.leaderId === nodeId && status.notReady === null);
      return agreed ? { leader, term } : null;
    });
  }

  /** Stops the followers first and the leader last, to avoid needless elections. */
  async stop(): Promise<void> {
    for (const node of this.running) node.signal("SIGCONT");
    const statuses = await this.#statuses();
    const isLeader = (node: ChildNode): boolean => statuses.get(node)?.role === "leader";
    await this.#stopAll(this.running.filter((node) => !isLeader(node)));
    await this.#stopAll(this.running);
  }

  kill(): void {
    for (const node of this.running) node.signal("SIGKILL");
  }

  async #statuses(): Promise<Map<ChildNode, NodeStatus>> {
    const started = this.running.filter((node) => node.started);
    const all = await Promise.all(started.map((node) => node.status()));
    return new Map(all.flatMap((status, at) => (status === null ? [] : [[started[at], status]])));
  }

  async #stopAll(nodes: readonly ChildNode[]): Promise<void> {
    for (const node of nodes) node.requestStop();
    using _timer = setTimeout(() => {
      for (const node of nodes) if (node.isRunning) node.signal("SIGKILL");
    }, STOP_TIMEOUT_MS);
    await Promise.all(nodes.map((node) => node.exited));
  }
}
