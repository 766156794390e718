/**
 * Puts a proxy on each dialing direction between a cluster's nodes, so that a test can partition them. Call
 * `TestCluster.prepare`, then `PeerLinks.of`, and spawn each node with `settings(index)`.
 */
import type { TestCluster } from "./cluster.ts";
import { GatedProxy } from "./gated-proxy.ts";

interface Link {
  readonly from: number;
  readonly to: number;
  readonly proxy: GatedProxy;
}

export class PeerLinks {
  readonly #cluster: TestCluster;
  readonly #links: readonly Link[];

  static async of(cluster: TestCluster): Promise<PeerLinks> {
    const links: Link[] = [];
    for (const from of cluster.nodes) {
      for (const to of cluster.nodes) {
        if (from === to) continue;
        const proxy = await GatedProxy.before(to.peerPort);
        links.push({ from: from.index, to: to.index, proxy });
      }
    }
    return new PeerLinks(cluster, links);
  }

  private constructor(cluster: TestCluster, links: readonly Link[]) {
    this.#cluster = cluster;
    this.#links = links;
  }

  /** Settings that make the node dial its peers through the proxies. */
  settings(index: number): Readonly<Record<string, string>> {
    const peers = this.#links
      .filter(({ from }) => from === index)
      .map(({ to, proxy }) => `${this.#cluster.nodes[to].name}=127.0.0.1:${proxy.port}`);
    // Peers fall back to a node's announced address, so that must be a proxy too.
    const own = this.#links.find(({ to }) => to === index)?.proxy;
    const announced = own === undefined ? {} : { "peer-announce": `127.0.0.1:${own.port}` };
    return { peers: peers.join(","), ...announced };
  }

  /** Partitions a node. Its connections stay open, as with a cut cable. */
  isolate(index: number): void {
    for (const { from, to, proxy } of this.#links) {
      if (from === index || to === index) proxy.lose("both");
    }
  }

  /** Partitions nodes 0 and 1 from each other. Any other pair could reconnect through their announced addresses. */
  separateFirstTwo(): void {
    for (const { from, to, proxy } of this.#links) if (from < 2 && to < 2) proxy.lose("both");
  }

  heal(): void {
    for (const { proxy } of this.#links) if (proxy.isLosing) proxy.pass();
  }

  async close(): Promise<void> {
    await Promise.all(this.#links.map(({ proxy }) => proxy.close()));
  }
}
