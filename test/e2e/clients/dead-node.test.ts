/** Redis Cluster clients know all nodes, so they fail over by themselves when their node dies. */
import { Cluster } from "ioredis";
import { createCluster } from "redis";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { TestCluster } from "../harness/cluster.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ hasClusterPorts: true });
  await cluster.newestLevel();
});
afterAll(async () => {
  await cluster.close();
});

it("a program that probes for a cluster finds a standalone server on the data port", async () => {
  const client = await cluster.client(0);
  onTestFinished(() => client.close());
  // JuiceFS does this through go-redis. After any reply but an error, it looks for its keys under another prefix.
  await client.call("CLIENT", "SETINFO", "LIB-NAME", "go-redis(,go1.27)");
  expect(await client.call("CLUSTER", "INFO")).toMatchObject({
    text: "ERR This instance has cluster support disabled",
  });
});

it("the log and the doctor report ioredis and node-redis in cluster mode on a data port", async () => {
  const [first, second] = cluster.nodes;
  const ioredis = new Cluster([{ host: first.host, port: first.port }], {
    lazyConnect: true,
    clusterRetryStrategy: null,
  });
  ioredis.on("error", () => undefined);
  await expect(ioredis.connect()).rejects.toThrow("None of startup nodes");
  const nodeRedis = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${second.port}` }] });
  nodeRedis.on("error", () => undefined);
  await expect(nodeRedis.connect()).rejects.toThrow("root nodes");
  for (const { index } of [first, second]) {
    await cluster.says(index, "a Redis Cluster client was refused on a standalone port");
    expect(JSON.stringify(await cluster.call(index, "FERRITE.DOCTOR"))).toContain(
      "cluster-clients",
    );
  }
});

it("ioredis and node-redis fail over to another node, keep their database, and run cross-slot commands", async () => {
  const ports = cluster.clusterPorts;
  const ioredis = new Cluster(
    ports.map((port) => ({ host: "127.0.0.1", port })),
    { redisOptions: { db: 3 } },
  );
  const nodeRedis = createCluster({
    rootNodes: ports.map((port) => ({ url: `redis://127.0.0.1:${port}` })),
    defaults: { database: 3 },
  });
  // Ignore the error events that both clients emit when their node is killed.
  ioredis.on("error", () => undefined);
  nodeRedis.on("error", () => undefined);
  try {
    await nodeRedis.connect();
    for (const value of ["before", "after"]) {
      if (value === "after") await cluster.end(await cluster.leader(), "SIGKILL");
      await expect
        .poll(() => ioredis.set("a", value).catch(String), { timeout: 30_000 })
        .toBe("OK");
      await expect
        .poll(() => nodeRedis.set("b", value).catch(String), { timeout: 30_000 })
        .toBe("OK");
      // Poll, because one client's write may reach the other client's node slightly later.
      await expect.poll(() => ioredis.mget("a", "b")).toEqual([value, value]);
      await expect.poll(() => nodeRedis.mGet(["a", "b"])).toEqual([value, value]);
      expect(await ioredis.info("keyspace")).toBe(
        "# Keyspace\r\ndb3:keys=2,expires=0,avg_ttl=0,subexpiry=0\r\n",
      );
    }
  } finally {
    ioredis.disconnect();
    nodeRedis.destroy();
  }
});
