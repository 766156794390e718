/** Cluster clients over TLS, on an unsharded cluster whose nodes also have plaintext ports. */
import { readFileSync } from "node:fs";
import { Cluster } from "ioredis";
import { createCluster } from "redis";
import { expect, it, onTestFinished } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { RespClient } from "../../e2e/harness/resp-client.ts";

const host = "127.0.0.1";

it("ioredis and node-redis in cluster mode learn the cluster TLS ports from a follower, and keep working after the leader is killed", async () => {
  const cluster = await TestCluster.prepare({ hasClusterPorts: true });
  onTestFinished(() => cluster.close());
  const ports = await freePorts(cluster.nodes.length);
  const peerFile = (index: number, name: string): string => {
    const flag = cluster.flags(index).find((word) => word.startsWith(`peer-${name}=`))!;
    return flag.slice(flag.indexOf("=") + 1);
  };
  for (const [index, port] of ports.entries()) {
    cluster.spawn(index, {
      "tls-port": "auto",
      "cluster-client-tls-port": String(port),
      "tls-auth-clients": "no",
      "tls-cert-file": peerFile(index, "tls-cert-file"),
      "tls-key-file": peerFile(index, "tls-key-file"),
    });
  }
  await Promise.all(cluster.nodes.map(({ index }) => cluster.ready(index)));
  await cluster.newestLevel();
  const leader = await cluster.leader();
  const follower = (leader + 1) % ports.length;
  const port = ports[follower];
  const ca = readFileSync(peerFile(0, "tls-ca-cert-file"));

  const ioredis = new Cluster([{ host, port }], { redisOptions: { tls: { ca } } });
  onTestFinished(() => ioredis.disconnect());
  const nodeRedis = createCluster({
    rootNodes: [{ socket: { host, port } }],
    defaults: { socket: { tls: true, ca } },
  });
  onTestFinished(() => nodeRedis.destroy());
  // Ignore the error events that both clients emit when their node is killed.
  ioredis.on("error", () => undefined);
  nodeRedis.on("error", () => undefined);
  await nodeRedis.connect();
  expect(await ioredis.set("a", "before")).toBe("OK");
  expect(await nodeRedis.get("a")).toBe("before");
  expect(new Set(ioredis.nodes().map(({ options }) => options.port))).toEqual(new Set(ports));
  const plain = await RespClient.connect(cluster.clusterPorts[follower]);
  onTestFinished(() => plain.close());
  expect(await plain.call("CLUSTER", "NODES")).toContain(`:${cluster.clusterPorts[leader]}@`);

  await cluster.end(leader, "SIGKILL");
  const longWait = { timeout: 30_000 };
  await expect.poll(() => ioredis.set("a", "after").catch(String), longWait).toBe("OK");
  await expect.poll(() => nodeRedis.get("a").catch(String), longWait).toBe("after");
  expect(JSON.stringify(await ioredis.cluster("SLOTS"))).not.toContain(`,${ports[leader]},`);
});
