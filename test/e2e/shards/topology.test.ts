/**
 * Uses a first shard of one node and a second shard of three. Tests what clients and monitoring learn about the second shard
 * through the first, including after the second shard's leader dies.
 */
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { RespClient, type RespValue } from "../harness/resp-client.ts";
import { freePorts } from "../harness/free-ports.ts";
import { until, type TestCluster } from "../harness/cluster.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

/** The slot of this hash tag belongs to the second shard. */
const HIGH = "{a}";
const cluster = new ShardedCluster({ settings: { shards: "2", "member-join": "auto" } });
let first: TestCluster;
let second: TestCluster;
let plain: RespClient;
let secure: RespClient;
let sentinelPort: number;
let tlsPorts: number[];

beforeAll(async () => {
  first = await cluster.prepareShard();
  second = await cluster.prepareShard({ nodes: 3 });
  [sentinelPort, ...tlsPorts] = await freePorts(5);
  const peerFile = (shard: TestCluster, index: number, name: string): string => {
    const flag = shard.flags(index).find((word) => word.startsWith(`peer-${name}=`))!;
    return flag.slice(flag.indexOf("=") + 1);
  };
  const tls = (shard: TestCluster, index: number, port: number): Record<string, string> => ({
    "tls-port": String(port),
    "tls-auth-clients": "no",
    "tls-cert-file": peerFile(shard, index, "tls-cert-file"),
    "tls-key-file": peerFile(shard, index, "tls-key-file"),
  });
  first.spawn(0, tls(first, 0, tlsPorts[3]));
  for (const { index } of second.nodes) {
    const sentinel = index === 0 ? { "sentinel-port": String(sentinelPort) } : {};
    second.spawn(index, { ...tls(second, index, tlsPorts[index]), ...sentinel });
  }
  await Promise.all([cluster.startShard(0), cluster.startShard(1)]);
  await cluster.settled(2);
  plain = await first.client(0);
  const ca = readFileSync(peerFile(first, 0, "tls-ca-cert-file"));
  secure = await RespClient.connectTls(tlsPorts[3], { ca, servername: first.nodes[0].name });
}, 120_000);

afterAll(() => cluster.close());

/** Returns the ports that CLUSTER SLOTS lists for the second shard, with the master's port first. */
async function listedPorts(client: RespClient): Promise<RespValue[]> {
  const rows = (await client.call("CLUSTER", "SLOTS")) as RespValue[][][];
  expect(rows.flatMap((row) => row.slice(0, 2))).toEqual([0, 8191, 8192, 16_383]);
  return rows[1].slice(2).map(([, port]) => port);
}

async function metrics(): Promise<string> {
  return (await fetch(`http://127.0.0.1:${first.nodes[0].httpPort}/metrics`)).text();
}

async function expectRedirectsToLeader(): Promise<number> {
  await until("the hint names the leader", async () => {
    return (await listedPorts(plain))[0] === second.nodes[await second.leader()].port;
  });
  const leader = await second.leader();
  const moved = (port: number): object => ({ text: `MOVED 15495 127.0.0.1:${port}` });
  expect(await plain.call("GET", HIGH)).toMatchObject(moved(second.nodes[leader].port));
  expect(await secure.call("GET", HIGH)).toMatchObject(moved(tlsPorts[leader]));
  expect((await listedPorts(secure))[0]).toBe(tlsPorts[leader]);
  return leader;
}

test("messages published by commands, transactions and scripts reach every node of another shard in order", async () => {
  const subscribers = await Promise.all(second.nodes.map(({ index }) => second.client(index)));
  for (const subscriber of subscribers) await subscriber.call("SUBSCRIBE", "news");
  const received = subscribers.map((subscriber) =>
    Promise.all([1, 2, 3, 4].map(() => subscriber.next())),
  );
  const replies = plain.pipeline([
    ["PUBLISH", "news", "1"],
    ["MULTI"],
    ["SET", "{b}", "x"],
    ["PUBLISH", "news", "2"],
    ["EXEC"],
    ["EVAL", "return redis.call('PUBLISH', 'news', '3')", "0"],
    ["PUBLISH", "news", "4"],
  ]);
  expect((await Promise.all(replies)).at(-1)).toBe(3);
  for (const messages of await Promise.all(received)) {
    expect(messages).toEqual(["1", "2", "3", "4"].map((text) => ["message", "news", text]));
  }
});

test("INFO in a script and CONFIG GET both show cluster mode, and the Sentinel port refuses to name a master", async () => {
  expect(await plain.call("EVAL", "return redis.call('INFO')", "0")).toMatch(/cluster_enabled:1/);
  expect(await plain.call("CONFIG", "GET", "cluster-enabled")).toEqual(["cluster-enabled", "yes"]);
  const sentinel = await RespClient.connect(sentinelPort);
  expect(await sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")).toMatchObject({
    text: expect.stringMatching(/^ERR this cluster is sharded/) as unknown,
  });
});

test("MOVED points to the other shard's current leader, and the metrics and CLUSTER INFO report when that shard loses its quorum", async () => {
  const leader = await expectRedirectsToLeader();
  const text = await metrics();
  for (const line of ["slots 8192", 'in_contact{shard_id="1"} 1', "move_pause_seconds_count 8"]) {
    expect(text).toContain(`ferrite_shard_${line}\n`);
  }
  await second.end(leader, "SIGKILL");
  const successor = await expectRedirectsToLeader();
  await until("the dead node is left out", async () => (await listedPorts(plain)).length === 2);
  await second.end(successor, "SIGKILL");
  await until("contact is lost", async () =>
    (await metrics()).includes('in_contact{shard_id="1"} 0'),
  );
  expect(await metrics()).toContain('ferrite_shard_behind{shard_id="1"} 0');
  // With only two shards, the first one keeps serving. It acknowledges an ACL change once enough time has passed that the
  // unreachable shard must have stopped serving.
  expect(await plain.call("ACL", "SETUSER", "late")).toBe("OK");
  expect(await metrics()).toContain('ferrite_shard_behind{shard_id="1"} 1');
  expect(await plain.call("CLUSTER", "INFO")).toMatch(/state:ok[^]*slots_pfail:8192/);
  const survivor = second.nodes.find(({ index }) => second.isRunning(index))!;
  await until(
    "the survivor is listed as the master",
    async () => (await listedPorts(plain))[0] === survivor.port,
  );
  expect(await plain.call("PUBLISH", "other", "x")).toBe(0);
});
