/**
 * A run's network as an in-process proxy in front of each node's peer port, which needs no privileges on Linux. Each
 * connection is attributed to the process that dialed it, so every direction between two nodes has its own condition.
 */
import { createServer, type Server, type Socket } from "node:net";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import type { TestCluster, TestClusterOptions, TestNode } from "../../e2e/harness/cluster.ts";
import type { ChaosNetwork, LinkFault } from "./chaos-network.ts";
import { dialingProcess } from "./dialing-process.ts";
import { LinkConditions, type Heal, type LinkChange } from "./link-conditions.ts";
import { ProxiedConnection } from "./proxied-connection.ts";

interface ProxyListener {
  readonly port: number;
  readonly targetPort: number;
  /** Null while the port is closed and connections are refused. */
  server: Server | null;
  isRunning: boolean;
}

export class ProxyNetwork implements ChaosNetwork {
  readonly description = "a proxy in front of each node's peer port";
  readonly can: ReadonlySet<LinkFault> = new Set<LinkFault>(["cut", "delay", "rate", "reset"]);
  readonly settings: Readonly<Record<string, string>> = {};
  readonly clusterOptions: Pick<TestClusterOptions, "peerAddress">;
  readonly #random: () => number;
  readonly #conditions = new LinkConditions();
  readonly #listeners: Map<number, ProxyListener> = new Map();
  readonly #connections: Set<ProxiedConnection> = new Set();
  #cluster: TestCluster | null = null;

  /** `random` gives the jitter, in [0, 1). */
  constructor(random: () => number) {
    this.#random = random;
    this.clusterOptions = { peerAddress: (node) => this.#announce(node) };
  }

  attach(cluster: TestCluster): Promise<void> {
    this.#cluster = cluster;
    return Promise.resolve();
  }

  async nodeStarts(index: number): Promise<void> {
    this.#listeners.get(index)!.isRunning = true;
    await this.#updateListeners();
  }

  async nodeEnded(index: number): Promise<void> {
    this.#listeners.get(index)!.isRunning = false;
    await this.#updateListeners();
  }

  async impair(changes: readonly LinkChange[]): Promise<Heal> {
    this.#conditions.add(changes);
    await this.#conditionsChanged();
    return async () => {
      this.#conditions.remove(changes);
      await this.#conditionsChanged();
    };
  }

  reset(one: number, other: number): void {
    for (const connection of this.#connections) {
      const ends = [connection.from, connection.to];
      if (ends.includes(one) && ends.includes(other)) connection.reset();
    }
  }

  async close(): Promise<void> {
    for (const listener of this.#listeners.values()) shut(listener);
    for (const connection of this.#connections) connection.reset();
    await Promise.resolve();
  }

  async #announce(node: TestNode): Promise<string> {
    const [port] = await freePorts(1);
    this.#listeners.set(node.index, {
      port,
      targetPort: node.peerPort,
      server: null,
      isRunning: false,
    });
    return `127.0.0.1:${port}`;
  }

  async #conditionsChanged(): Promise<void> {
    for (const connection of this.#connections) this.#setConditions(connection);
    await this.#updateListeners();
  }

  #setConditions(connection: ProxiedConnection): void {
    const { from, to } = connection;
    connection.set(this.#conditions.of(from, to), this.#conditions.of(to, from));
  }

  /** A stopped node refuses connections. A node with a cut link stays silent, whether it runs or not. */
  async #updateListeners(): Promise<void> {
    for (const [index, listener] of this.#listeners) {
      const isOpen = listener.isRunning || this.#conditions.touchesCut(index);
      if (!isOpen) shut(listener);
      else if (listener.server === null) await this.#open(index, listener);
    }
  }

  async #open(index: number, listener: ProxyListener): Promise<void> {
    const server = createServer({ allowHalfOpen: true, pauseOnConnect: true });
    listener.server = server;
    server.on("connection", (inbound) => this.#accept(index, listener, inbound));
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(listener.port, "127.0.0.1", resolve);
    });
  }

  #accept(to: number, listener: ProxyListener, inbound: Socket): void {
    const from = this.#dialer(inbound, listener.port);
    if (from === null) {
      inbound.resetAndDestroy();
      return;
    }
    const ends = { from, to, targetPort: listener.targetPort };
    const connection = new ProxiedConnection(ends, inbound, this.#random, () => {
      this.#connections.delete(connection);
    });
    this.#connections.add(connection);
    this.#setConditions(connection);
  }

  #dialer(inbound: Socket, listenerPort: number): number | null {
    const cluster = this.#cluster!;
    const running = cluster.nodes.filter(({ index }) => cluster.isRunning(index));
    const pids = running.map(({ index }) => cluster.pid(index));
    const pid = dialingProcess({ dialerPort: inbound.remotePort ?? 0, listenerPort }, pids);
    return pid === null ? null : running[pids.indexOf(pid)].index;
  }
}

/** Stops listening. Established connections stay open. */
function shut(listener: ProxyListener): void {
  listener.server?.close();
  listener.server = null;
}
