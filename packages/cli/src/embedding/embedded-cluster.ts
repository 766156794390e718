/** The nodes of one cluster in this process, which are started and stopped together. */
import type { Logger } from "pino";
import { shardBalanceOf, untilBalanced } from "../start/shard-balance.ts";
import { EmbeddingError } from "./errors.ts";
import { pause } from "../stop-signal.ts";
import { startNode, type NodeHandle } from "@ferrite/node";
import type { NodeConfig } from "@ferrite/node/config";
import { clientUrl } from "./start-node.ts";

/** The time that a running node gets to elect a leader and apply its log. */
export const SERVING_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 5;

/** One node of an embedded cluster. It can be stopped and started again, and keeps its name, address and data. */
export interface ClusterNode {
  /** node1, node2 and so on. */
  readonly name: string;
  /** 0 in an unsharded cluster. */
  readonly shardId: number;
  /** The URL for a Redis client, such as `redis://127.0.0.1:20379`. It stays the same across restarts. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
  /** The running node, or null while it is stopped. */
  readonly handle: NodeHandle | null;
  /**
   * Transfers leadership, completes pending requests and stops the node. The others keep serving while they have a
   * quorum.
   */
  stop(): Promise<void>;
  /** Resolves when the node serves clients again or, if there is no quorum, as soon as it runs. */
  start(): Promise<void>;
}

export class EmbeddedClusterNode implements ClusterNode {
  readonly name: string;
  readonly shardId: number;
  readonly url: string;
  readonly urlForClusterClients: string;
  readonly host: string = "127.0.0.1";
  readonly port: number;
  readonly #config: NodeConfig;
  readonly #logger: Logger | undefined;
  /** Whether a quorum runs in its own shard and in the first shard. */
  readonly #isMajority: () => boolean;
  #handle: NodeHandle | null = null;
  #running: Promise<void> | null = null;

  constructor(config: NodeConfig, logger: Logger | undefined, isMajority: () => boolean) {
    this.name = config.nodeName;
    this.shardId = config.shardId;
    this.port = config.port!;
    this.url = clientUrl({ resp: [`${this.host}:${this.port}`], tls: [] }, config);
    const clusterAddress = `${this.host}:${config.clusterClientPort ?? this.port}`;
    this.urlForClusterClients = clientUrl({ resp: [clusterAddress], tls: [] }, config);
    this.#config = config;
    this.#logger = logger;
    this.#isMajority = isMajority;
  }

  get handle(): NodeHandle | null {
    return this.#handle;
  }

  async start(): Promise<void> {
    await this.run();
    if (this.#isMajority()) await this.untilServing();
  }

  async stop(): Promise<void> {
    await this.#running;
    await this.#handle?.stop();
  }

  /** Starts the node without waiting until it serves. `signal` aborts the wait for the other nodes of a new cluster. */
  run(signal?: AbortSignal): Promise<void> {
    this.#running ??= this.#run(signal).catch((error: unknown) => {
      this.#running = null;
      throw error;
    });
    return this.#running;
  }

  /** @throws EmbeddingError notServing, whose cause is the node's error if it has stopped */
  async untilServing(): Promise<void> {
    const handle = this.#handle;
    const deadline = performance.now() + SERVING_TIMEOUT_MS;
    for (;;) {
      if (handle === null || this.#handle !== handle) {
        const cause = (await handle?.stopped) ?? undefined;
        throw new EmbeddingError("notServing", `${this.name} has stopped`, { cause });
      }
      const problem = problemOf(handle);
      if (problem === null) return;
      if (performance.now() > deadline) {
        throw new EmbeddingError("notServing", `${this.name} does not serve clients: ${problem}`);
      }
      await pause(POLL_INTERVAL_MS);
    }
  }

  async #run(signal: AbortSignal | undefined): Promise<void> {
    const logger = this.#logger;
    const handle = await startNode({
      config: this.#config,
      ...(logger === undefined ? {} : { logger: logger.child({ node: this.name }) }),
      ...(signal === undefined ? {} : { signal }),
    });
    this.#handle = handle;
    void handle.stopped.then(() => {
      this.#handle = null;
      this.#running = null;
    });
  }
}

/** Why a first command would fail or wait for an election, or null. */
function problemOf(node: NodeHandle): string | null {
  const { replica } = node;
  const election = replica.leaderId() === null ? "no leader is known" : null;
  return node.notReady() ?? replica.writeRefusal() ?? election;
}

export interface Cluster {
  readonly nodes: readonly ClusterNode[];
  /** The first node's URL. Every node accepts reads and writes for the keys of its shard. */
  readonly url: string;
  /** The root nodes for a cluster client. Without shards, these are the cluster ports of the nodes. */
  readonly urls: readonly string[];
  /** The node that leads a shard, by default the first, or null while there is none. */
  leader(shardId?: number): ClusterNode | null;
  /** Stops all nodes and removes their data, unless `dir` was set. Safe to call twice. */
  stop(): Promise<void>;
}

export class EmbeddedCluster implements Cluster {
  readonly nodes: readonly EmbeddedClusterNode[];
  readonly #discard: () => Promise<void>;
  #stopping: Promise<void> | null = null;

  /** `discard` releases the nodes' directory and ports. */
  constructor(
    plan: readonly NodeConfig[],
    logger: Logger | undefined,
    discard: () => Promise<void>,
  ) {
    this.nodes = plan.map((config) => {
      const isMajority = (): boolean => this.#hasQuorum(config.shardId) && this.#hasQuorum(0);
      return new EmbeddedClusterNode(config, logger, isMajority);
    });
    this.#discard = discard;
  }

  get url(): string {
    return this.nodes[0].url;
  }

  get urls(): readonly string[] {
    return this.nodes.map((node) => node.urlForClusterClients);
  }

  leader(shardId = 0): ClusterNode | null {
    return this.nodes.find((node) => node.shardId === shardId && leads(node)) ?? null;
  }

  #hasQuorum(shardId: number): boolean {
    const group = this.nodes.filter((node) => node.shardId === shardId);
    return group.filter(({ handle }) => handle !== null).length * 2 > group.length;
  }

  /** Resolves when every node serves clients. @throws the first node's error, after stopping the others */
  async start(joinTimeoutMs: number = SERVING_TIMEOUT_MS): Promise<void> {
    const failed = new AbortController();
    // The timeout aborts only the wait for other nodes, because loading much data can take arbitrarily long.
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), joinTimeoutMs);
    const starts = this.nodes.map(async (node) => {
      try {
        await node.run(AbortSignal.any([failed.signal, late.signal]));
      } catch (error) {
        // The abort arrived either before or during the wait.
        const wasAborted =
          error === late.signal.reason || (error as { code?: unknown }).code === "stopped";
        const isLate = late.signal.aborted && wasAborted;
        // Abort the other nodes, which are waiting for this one, and keep only the first error.
        if (!failed.signal.aborted) failed.abort(isLate ? notJoined(joinTimeoutMs, error) : error);
      }
    });
    await Promise.all(starts);
    clearTimeout(timer);
    try {
      failed.signal.throwIfAborted();
      await Promise.all(this.nodes.map((node) => node.untilServing()));
      await this.#untilBalanced();
    } catch (error) {
      await this.#stopNodes();
      throw error;
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stopNodes().then(() => this.#discard());
    return this.#stopping;
  }

  /** @throws EmbeddingError */
  async #untilBalanced(): Promise<void> {
    const count = this.nodes.at(-1)!.shardId + 1;
    const stored = this.nodes[0].handle?.shardRecord()?.map.shards ?? [];
    const missing = stored.find(({ id, slots }) => id >= count && slots.length > 0);
    if (missing !== undefined) {
      const text = `dir contains shard ${missing.id}, which owns slots: shards must be above ${missing.id}`;
      throw new EmbeddingError("badArgument", text);
    }
    if (count === 1) return;
    const balance = await untilBalanced(count, () => {
      const handles = this.nodes.flatMap(({ handle }) => handle ?? []);
      return Promise.resolve(
        handles.length < this.nodes.length ? null : handles.map(shardBalanceOf),
      );
    });
    // An old plan that failed or was cancelled does not keep a cluster from starting.
    const isEmpty = this.nodes.some(({ handle }) => handle?.shardRecord()?.owned.length === 0);
    if (balance !== null && !(balance.failure !== null && isEmpty)) return;
    const reason = balance?.failure ?? "a node has stopped, or the moves have stalled";
    throw new EmbeddingError("notServing", `the slots were not divided: ${reason}`);
  }

  /** Stops the leaders last, to avoid needless elections. */
  async #stopNodes(): Promise<void> {
    await Promise.all(this.nodes.filter((node) => !leads(node)).map((node) => node.stop()));
    await Promise.all(this.nodes.map((node) => node.stop()));
  }
}

function leads({ handle }: ClusterNode): boolean {
  return handle?.replica.role() === "leader";
}

function notJoined(timeoutMs: number, cause: unknown): EmbeddingError {
  const text =
    `not all nodes joined the cluster within ${timeoutMs} ms: dir may contain a cluster of a ` +
    "different size";
  return new EmbeddingError("notServing", text, { cause });
}
