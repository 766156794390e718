/**
 * One short test of every major capability, on one cluster of three real processes with mutual TLS, gossip and encryption at rest.
 * The tests run in order. The suites of `.ci/run` cover the details.
 */
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster } from "../e2e/harness/cluster.ts";
import { eventually } from "../e2e/harness/eventually.ts";
import { filesBelow } from "../e2e/harness/files-below.ts";
import { runProgram } from "../e2e/harness/program.ts";
import { Load } from "../e2e/load/load.ts";
import { post } from "../promises/stored-data/answers-life.ts";

const NODES = [0, 1, 2];
const WRITES = 32;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.prepare({
    nodes: 4,
    founders: NODES.length,
    settings: {
      "gossip-port": "auto",
      "at-rest-encryption": "yes",
      "at-rest-key-file": "at-rest.key",
    },
  });
  const key = randomBytes(32).toString("hex");
  writeFileSync(join(cluster.directory, "at-rest.key"), key, { mode: 0o600 });
  await start(NODES);
  await cluster.newestLevel();
});
afterAll(async () => {
  await cluster?.close();
});

async function start(nodes: readonly number[]): Promise<void> {
  for (const node of nodes) cluster.spawn(node);
  await Promise.all(nodes.map((node) => cluster.ready(node)));
}

function connect(node: number): Redis {
  const client = new Redis({ port: cluster.nodes[node].port });
  onTestFinished(() => client.disconnect());
  return client;
}

/** Runs the `ferrite` program, which must succeed, and returns its output. */
async function ferrite(...words: readonly string[]): Promise<string> {
  const result = await runProgram(process.execPath, [FERRITE, ...words]);
  expect(result.exitCode, result.errorOutput).toBe(0);
  return result.output;
}

const to = (node: number): string[] => ["--port", String(cluster.nodes[node].port)];

it.each([
  ["SET string value", "GET string", "value"],
  ["HSET hash field value", "HGET hash field", "value"],
  ["RPUSH list a b", "LRANGE list 0 -1", ["a", "b"]],
  ["SADD set a", "SMEMBERS set", ["a"]],
  ["ZADD ranks 2 b 1 a", "ZRANGE ranks 0 -1", ["a", "b"]],
  ["XADD stream 1-1 field value", "XRANGE stream - +", [["1-1", ["field", "value"]]]],
  ["SETBIT bits 9 1", "BITCOUNT bits", 1],
  ["PFADD visitors a b", "PFCOUNT visitors", 2],
  ["GEOADD map 13 38 a", "GEOSEARCH map FROMLONLAT 13 38 BYRADIUS 1 km", ["a"]],
  ["BF.ADD bloom a", "BF.EXISTS bloom a", 1],
  ["VADD vectors VALUES 2 1 0 a", "VSIM vectors VALUES 2 1 1", ["a"]],
  [`JSON.SET json $ {"a":[1,2]}`, "JSON.GET json $.a[1]", "[2]"],
  ["FT.CREATE index PREFIX 1 no-such: SCHEMA t TAG", "FT.SEARCH index *", [0]],
])("the cluster replicates %s to every node", async (write, read, expected) => {
  await cluster.call(0, ...write.split(" "));
  for (const node of NODES) expect(await cluster.call(node, ...read.split(" "))).toEqual(expected);
});

it("a key that was set with an expiry on one node expires on another", async () => {
  expect(await cluster.call(0, "SET", "brief", "1", "PX", "50")).toBe("OK");
  await eventually(async () => expect(await cluster.call(1, "EXISTS", "brief")).toBe(0));
});

it("the cluster runs transactions and scripts", async () => {
  const replies = await connect(1).multi().incr("counter").incrby("counter", 2).exec();
  expect(replies?.map(([, reply]) => reply)).toEqual([1, 3]);
  expect(await connect(2).eval("return redis.call('INCR', KEYS[1])", 1, "counter")).toBe(4);
});

it("a push and a PUBLISH on one node reach a blocked client and a subscriber on other nodes", async () => {
  const popped = connect(1).blpop("jobs", 0);
  const subscriber = connect(2);
  await subscriber.subscribe("news");
  const messages: string[] = [];
  subscriber.on("message", (_channel, message) => messages.push(message));
  await cluster.call(0, "RPUSH", "jobs", "first");
  expect(await popped).toEqual(["jobs", "first"]);
  await eventually(async () => {
    await cluster.call(0, "PUBLISH", "news", "hello");
    expect(messages).toContain("hello");
  });
});

it("a semantic cache entry that was inserted through one node is found through another", async () => {
  const [first, second] = cluster.nodes.map(({ httpPort }) => ({ port: httpPort }));
  const query = { model_id: "model", embedding: [0.5, 0.25, 0.1] };
  await post(first, "/insert", { ...query, query_text: "question", response: "cached" });
  const found = await post(second, "/query", { ...query, threshold: 0.9 });
  expect(found).toMatchObject({ hit: true, response: "cached" });
});

it("a new user's rules apply on another node, and the audit log records the change", async () => {
  await cluster.call(0, "ACL", "SETUSER", "shop", "on", ">secret", "~shop:*", "+@all");
  const client = connect(1);
  await eventually(() => client.auth("shop", "secret"));
  expect(await client.set("shop:1", "1")).toBe("OK");
  await expect(client.get("string")).rejects.toThrow("NOPERM");
  const records = await cluster.call(0, "FERRITE.AUDIT", "SINCE", "0");
  expect(records).toContainEqual(expect.stringContaining("~shop:*"));
});

it("a node serves metrics, the web console, gossip data and `ferrite status`", async () => {
  const get = async (path: string): Promise<string> =>
    await (await fetch(`http://127.0.0.1:${cluster.nodes[0].httpPort}${path}`)).text();
  expect(await get("/metrics")).toContain("ferrite_build_info");
  expect(await get("/console")).toContain("<html");
  await eventually(async () => {
    const rows = await cluster.call(0, "FERRITE.GOSSIP");
    expect(JSON.stringify(rows)).toContain(`127.0.0.1:${cluster.nodes[2].httpPort}`);
  });
  expect(await ferrite("status", ...to(0))).toContain("node3");
});

it("the cluster loses no acknowledged write when the leader is killed", async () => {
  const leader = await cluster.leader();
  const load = new Load(cluster, { name: "load", nodes: NODES.filter((node) => node !== leader) });
  await load.start();
  await load.acknowledged(WRITES);
  await cluster.end(leader, "SIGKILL");
  load.mark();
  await load.acknowledged(WRITES);
  await load.stop();
  await start([leader]);
  for (const node of NODES) expect(await load.violations(node)).toEqual([]);
});

it("the data is encrypted on disk, and survives a kill of all nodes", async () => {
  const value = randomBytes(16).toString("hex");
  expect(await cluster.call(0, "SET", "durable", value)).toBe("OK");
  await cluster.endAll();
  const files = [...filesBelow(cluster.nodes[0].dataDir).values()];
  expect(files.length).toBeGreaterThan(0);
  expect(files.filter((file) => file.includes(value))).toEqual([]);
  await start(NODES);
  expect(await cluster.call(1, "GET", "durable")).toBe(value);
});

it("`ferrite member add` adds a node, which then has the existing data", async () => {
  cluster.spawn(3);
  await ferrite("member", "add", "node4", ...to(0));
  await cluster.ready(3);
  expect(await cluster.call(3, "GET", "string")).toBe("value");
});

it("a backup can be restored into a new cluster", async () => {
  const backup = join(cluster.directory, "smoke.backup");
  const keyFile = join(cluster.directory, "at-rest.key");
  await ferrite("backup", backup, "--key-file", keyFile, ...to(0));
  const restored = await TestCluster.prepare({ nodes: 1 });
  onTestFinished(() => restored.close());
  await ferrite(
    "restore",
    backup,
    "--key-file",
    keyFile,
    "--allow-plaintext",
    ...restored.flags(0),
  );
  restored.spawn(0);
  await restored.ready(0);
  expect(await restored.call(0, "HGET", "hash", "field")).toBe("value");
});
