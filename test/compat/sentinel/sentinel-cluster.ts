/** Three nodes with Sentinel ports, whose first node can be made the leader and partitioned. */
import { TestCluster, until } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { PeerLinks } from "../../e2e/harness/peer-links.ts";

export interface SentinelCluster {
  readonly cluster: TestCluster;
  readonly links: PeerLinks;
  readonly ports: readonly number[];
  /** Clients list the first node first, so losing it is their worst case. */
  leadFromFirst(): Promise<void>;
  close(): Promise<void>;
}

export async function startSentinelCluster(
  settingsOf: (index: number, cluster: TestCluster) => Record<string, string> = () => ({}),
): Promise<SentinelCluster> {
  const cluster = await TestCluster.prepare();
  const links = await PeerLinks.of(cluster);
  const ports = await freePorts(cluster.nodes.length);
  for (const { index } of cluster.nodes) {
    cluster.spawn(index, {
      ...links.settings(index),
      ...settingsOf(index, cluster),
      "sentinel-port": String(ports[index]),
    });
  }
  const leadFromFirst = async (): Promise<void> => {
    await Promise.all(cluster.nodes.map(({ index }) => cluster.ready(index)));
    await until(
      "node1 leads",
      async () => (await cluster.call(1, "FERRITE.LEADER", "TRANSFER", "node1")) === "OK",
    );
    await cluster.caughtUp();
  };
  await leadFromFirst();
  const close = async (): Promise<void> => {
    await cluster.close();
    await links.close();
  };
  return { cluster, links, ports, leadFromFirst, close };
}
