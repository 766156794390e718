/** The changelog's two ways to upgrade without downtime while cluster clients use the data ports of an unsharded cluster. */
import { Cluster } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { LATEST_RELEASE, releasedProgram } from "./released-program.ts";
import { programsOf, type Version } from "./rollout.ts";

const WAIT = { timeout: 30_000 };
const NEW_SETTINGS = ["cluster-client-port"];

async function startReleased() {
  const runs: Version[] = ["released", "released", "released"];
  const cluster = await TestCluster.start({
    hasClusterPorts: true,
    programOf: programsOf(runs, releasedProgram(LATEST_RELEASE)),
    settingsUnknownTo: (index) => (runs[index] === "released" ? NEW_SETTINGS : []),
  });
  onTestFinished(() => cluster.close());
  const restart = async (index: number, settings: Record<string, string> = {}): Promise<void> => {
    expect(await cluster.end(index, "SIGTERM")).toBe(0);
    runs[index] = "today's";
    cluster.spawn(index, settings);
    await cluster.ready(index);
  };
  const leader = await cluster.leader();
  const order = [1, 2, 3].map((step) => (leader + step) % runs.length);
  return { cluster, restart, order, dataPorts: cluster.nodes.map(({ port }) => port) };
}

function connect(ports: readonly number[]): Cluster {
  const client = new Cluster(ports.map((port) => ({ host: "127.0.0.1", port })));
  // The client emits an error event for each node that stops.
  client.on("error", () => undefined);
  onTestFinished(() => client.disconnect());
  return client;
}

/** Both the running client and one that starts now must be able to write. */
async function expectService(running: Cluster, ports: readonly number[]): Promise<void> {
  for (const client of [running, connect(ports)]) {
    await expect.poll(() => client.set("a", "1").catch(String), WAIT).toBe("OK");
    if (client !== running) client.disconnect();
  }
}

it("cluster clients stay on the data ports through a rolling upgrade with announce-cluster-mode, and move afterwards", async () => {
  const { cluster, restart, order, dataPorts } = await startReleased();
  const before = connect(dataPorts);
  for (const index of order) {
    await restart(index, { "announce-cluster-mode": "yes" });
    await expectService(before, dataPorts);
  }
  before.disconnect();
  const after = connect(cluster.clusterPorts);
  for (const index of order) {
    await restart(index);
    await expectService(after, cluster.clusterPorts);
  }
});

it("cluster clients move to the cluster ports after the first node is upgraded, and are never sent back to a data port", async () => {
  const { cluster, restart, order, dataPorts } = await startReleased();
  const { clusterPorts } = cluster;
  const before = connect(dataPorts);
  await restart(order[0]);
  await expectService(before, dataPorts);
  const after = connect(clusterPorts);
  await expectService(after, clusterPorts);
  before.disconnect();
  for (const index of order.slice(1)) {
    expect(clusterPorts).toEqual(
      expect.arrayContaining(after.nodes().map(({ options }) => options.port)),
    );
    await restart(index);
    await expectService(after, clusterPorts);
  }
});
