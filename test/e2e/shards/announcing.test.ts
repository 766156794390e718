/** Tests the addresses to which a sharded cluster redirects its clients, and how sharding affects Sentinel clients. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { FERRITE, type TestCluster } from "../harness/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import { runProgram } from "../harness/program.ts";
import { RespClient } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

function peerFile(shard: TestCluster, name: string): string {
  const flag = shard.flags(0).find((word) => word.startsWith(`peer-${name}=`))!;
  return flag.slice(flag.indexOf("=") + 1);
}

test("MOVED uses the announced TLS port, and writes an IPv6 address without brackets", async () => {
  const cluster = new ShardedCluster({ settings: { shards: "2", "member-join": "auto" } });
  onTestFinished(() => cluster.close());
  const [mappedPort, ...tlsPorts] = await freePorts(3);
  for (const [id, port] of tlsPorts.entries()) {
    const shard = await cluster.prepareShard();
    shard.spawn(0, {
      "tls-port": String(port),
      "tls-auth-clients": "no",
      "tls-cert-file": peerFile(shard, "tls-cert-file"),
      "tls-key-file": peerFile(shard, "tls-key-file"),
      ...(id === 1 ? { "client-announce": `[::1]:${mappedPort}` } : {}),
    });
  }
  await Promise.all([cluster.startShard(0), cluster.startShard(1)]);
  await cluster.settled(2);
  const [first] = cluster.shards;
  const ca = readFileSync(peerFile(first, "tls-ca-cert-file"));
  const secure = await RespClient.connectTls(tlsPorts[0], { ca, servername: first.nodes[0].name });
  expect(await secure.call("GET", "a")).toMatchObject({ text: `MOVED 15495 ::1:${mappedPort}` });
  const nodes = await secure.call("CLUSTER", "NODES");
  expect(nodes).toContain(` ::1:${mappedPort}@`);
  expect(nodes).toContain(` 127.0.0.1:${tlsPorts[0]}@`);
});

test("adding a shard, which ends service for Sentinel clients, is refused until the operator confirms it with --end-sentinel", async () => {
  const cluster = new ShardedCluster();
  onTestFinished(() => cluster.close());
  const first = await cluster.prepareShard({ nodes: 3 });
  const [sentinelPort] = await freePorts(1);
  first.spawn(0, { "sentinel-port": String(sentinelPort), shards: "2" });
  await cluster.startShard(0);
  await first.newestLevel();
  const { port } = first.nodes[1];
  const add = (...flags: string[]) =>
    runProgram(process.execPath, [
      FERRITE,
      "shard",
      "add",
      "1",
      "s1n1",
      "--no-wait",
      "--port",
      String(port),
      ...flags,
    ]);
  const sentinel = await RespClient.connect(sentinelPort);
  const master = () => sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster");

  await first.says(0, "sharding ends service for Sentinel clients");
  const refused = await add();
  expect(refused.exitCode).not.toBe(0);
  expect(refused.errorOutput).toMatch(/Sentinel port is set on s0n1.*--end-sentinel/s);
  expect(await master()).toContain("127.0.0.1");
  expect(await add("--end-sentinel")).toMatchObject({ exitCode: 0 });
  await expect
    .poll(master)
    .toMatchObject({ text: expect.stringContaining("is sharded") as unknown });
  expect(await add()).toMatchObject({ exitCode: 0 });
});

test("the CLI does not take a cluster port for a sharded cluster, and a client on that port follows its keys once there are shards", async () => {
  const cluster = new ShardedCluster();
  onTestFinished(() => cluster.close());
  const first = await cluster.prepareShard({ hasClusterPorts: true });
  await cluster.startShard(0);
  await first.newestLevel();
  const [port] = first.clusterPorts;
  const client = new Cluster([{ host: "127.0.0.1", port }]);
  onTestFinished(() => client.disconnect());
  expect(await client.set("a", "1")).toBe("OK");

  // The manual's backup user may not run FERRITE.STATUS, which would say whether there are shards.
  await first.call(0, ..."ACL SETUSER backup on >secret +ferrite.backup +ping %R~*".split(" "));
  const passwordFile = join(first.directory, "backup.password");
  writeFileSync(passwordFile, "secret", { mode: 0o600 });
  const login = ["--port", String(port), "--user", "backup", "--login-password-file", passwordFile];
  const backup = [FERRITE, "backup", join(first.directory, "backup"), ...login];
  expect(await runProgram(process.execPath, backup)).toMatchObject({ exitCode: 0 });

  await cluster.addShard();
  await cluster.rebalance();
  expect(await cluster.ownerOf("a")).toBe(1);
  expect(await client.get("a")).toBe("1");
  expect(await client.incr("b")).toBe(1);
});
