/** Nodes of one cluster in this process, started and ended together. */
import type { Logger } from "pino";
import { EmbeddedClusterNode, SERVING_TIMEOUT_MS, type ClusterNode } from "./cluster-node.ts";
import type { PlannedNode } from "./cluster-plan.ts";
import { EmbeddingError } from "./errors.ts";

export interface Cluster {
  readonly nodes: readonly ClusterNode[];
  /** The first node's, for a Redis client. Every node takes reads and writes. */
  readonly url: string;
  /** The node that leads, or null while there is none. */
  leader(): ClusterNode | null;
  /** Ends all nodes and removes their data, unless `dir` said where those stay. Safe to call twice. */
  stop(): Promise<void>;
}

export class EmbeddedCluster implements Cluster {
  readonly nodes: readonly EmbeddedClusterNode[];
  readonly #discard: () => Promise<void>;
  #stopping: Promise<void> | null = null;

  /** `discard` gives back what the nodes were given: folder and ports. */
  constructor(
    plan: readonly PlannedNode[],
    logger: Logger | undefined,
    discard: () => Promise<void>,
  ) {
    const isMajority = (): boolean => this.#running.length * 2 > this.nodes.length;
    this.nodes = plan.map((node) => new EmbeddedClusterNode({ ...node, logger, isMajority }));
    this.#discard = discard;
  }

  get url(): string {
    return this.nodes[0].url;
  }

  get #running(): readonly EmbeddedClusterNode[] {
    return this.nodes.filter((node) => node.handle !== null);
  }

  leader(): ClusterNode | null {
    return this.nodes.find((node) => node.handle?.replica.role() === "leader") ?? null;
  }

  /** Resolves when every node serves clients. @throws what kept the first one from it; the others are ended then */
  async start(joinTimeoutMs: number = SERVING_TIMEOUT_MS): Promise<void> {
    const failed = new AbortController();
    // It ends only the waiting for others: a node that reads much data takes as long as it takes.
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), joinTimeoutMs);
    const starts = this.nodes.map(async (node) => {
      try {
        await node.run(AbortSignal.any([failed.signal, late.signal]));
      } catch (error) {
        // Told so before it began to wait, or while it did.
        const wasTold =
          error === late.signal.reason || (error as { code?: unknown }).code === "stopped";
        const isLate = late.signal.aborted && wasTold;
        // The others wait for this one. Their errors would only say that they were told not to.
        if (!failed.signal.aborted) failed.abort(isLate ? notJoined(joinTimeoutMs, error) : error);
      }
    });
    await Promise.all(starts);
    clearTimeout(timer);
    try {
      failed.signal.throwIfAborted();
      await Promise.all(this.nodes.map((node) => node.untilServing()));
    } catch (error) {
      await this.#stopNodes();
      throw error;
    }
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stopNodes().then(() => this.#discard());
    return this.#stopping;
  }

  /** The leader last, so that leadership does not wander through a cluster that is going away. */
  async #stopNodes(): Promise<void> {
    const leader = this.leader();
    await Promise.all(this.nodes.filter((node) => node !== leader).map((node) => node.stop()));
    await leader?.stop();
  }
}

function notJoined(timeoutMs: number, cause: unknown): EmbeddingError {
  const text =
    `not all nodes joined the cluster within ${timeoutMs} ms: dir may contain a cluster of a ` +
    "different size";
  return new EmbeddingError("notServing", text, { cause });
}
