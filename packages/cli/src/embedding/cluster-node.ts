/** One node of an embedded cluster. It can be stopped and started again, and keeps its name, address and data. */
import { pause } from "../stop-signal.ts";
import { startNode, type NodeHandle } from "@ferrite/node";
import type { NodeConfig } from "@ferrite/node/config";
import type { Logger } from "pino";
import { clientUrl } from "./client-url.ts";
import { EmbeddingError } from "./errors.ts";

/** The time that a running node gets to elect a leader and apply its log. */
export const SERVING_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 5;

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

export interface ClusterNodeOptions {
  readonly config: NodeConfig;
  readonly port: number;
  readonly logger: Logger | undefined;
  /** Whether a quorum runs in its own shard and in the first shard. */
  isMajority(): boolean;
}

export class EmbeddedClusterNode implements ClusterNode {
  readonly name: string;
  readonly shardId: number;
  readonly url: string;
  readonly host: string = "127.0.0.1";
  readonly port: number;
  readonly #options: ClusterNodeOptions;
  #handle: NodeHandle | null = null;
  #running: Promise<void> | null = null;

  constructor(options: ClusterNodeOptions) {
    const { config, port } = options;
    this.name = config.nodeName;
    this.shardId = config.shardId;
    this.port = port;
    this.url = clientUrl({ resp: [`${this.host}:${port}`], tls: [] }, config);
    this.#options = options;
  }

  get handle(): NodeHandle | null {
    return this.#handle;
  }

  async start(): Promise<void> {
    await this.run();
    if (this.#options.isMajority()) await this.untilServing();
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
    const { config, logger } = this.#options;
    const handle = await startNode({
      config,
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
