/** One CONFIG SET at any of three nodes is one change of the whole cluster. */
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";
import { RespError, type RespValue } from "./harness/resp-client.ts";

const NODES = [0, 1, 2];
const KEYS = 1000;
const VALUE = "v".repeat(10_000);

let cluster: TestCluster;
let follower: number;
beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { "password-hash-iterations": "1000" } });
  await cluster.newestLevel();
  follower = ((await cluster.leader()) + 1) % NODES.length;
  const client = await cluster.client(0);
  await Promise.all(Array.from({ length: KEYS }, (_, key) => client.call("SET", `k${key}`, VALUE)));
  client.close();
});
afterAll(() => cluster.close());

function configSet(pairs: string): Promise<RespValue> {
  return cluster.call(follower, "CONFIG", "SET", ...pairs.split(" "));
}

async function expectEverywhere(name: string, value: string): Promise<void> {
  for (const node of NODES)
    expect(await cluster.call(node, "CONFIG", "GET", name)).toEqual([name, value]);
}

/** Each node's write is committed after any eviction that the change has caused. */
async function expectAllKeys(): Promise<void> {
  for (const node of NODES) expect(await cluster.call(node, "SET", "k0", VALUE)).toBe("OK");
  expect(await cluster.call(0, "DBSIZE")).toBe(KEYS);
}

it.each([
  ["noeviction", "maxmemory 256mb maxmemory-policy allkeys-lru"],
  ["volatile-lru", "maxmemory-policy allkeys-lru maxmemory 256mb"],
])("a cluster that is full under %s loses no key to CONFIG SET %s", async (policy, pairs) => {
  expect(await configSet(`maxmemory 4mb maxmemory-policy ${policy}`)).toBe("OK");
  await expectEverywhere("maxmemory", "4194304");
  for (const node of NODES) {
    const refusal = { text: expect.stringMatching(/^OOM /) };
    expect(await cluster.call(node, "SET", "more", "1")).toMatchObject(refusal);
  }
  expect(await configSet(pairs)).toBe("OK");
  await expectEverywhere("maxmemory", "268435456");
  await expectAllKeys();
});

it("less memory together with a disk quota moves values to disk and evicts none", async () => {
  expect(await configSet("maxmemory-policy allkeys-lru maxmemory 4mb maxdisk 1gb")).toBe("OK");
  await until("the data fits", async () => {
    const info = (await cluster.call(0, "INFO", "memory")) as string;
    return Number(/used_memory_dataset:(\d+)/.exec(info)![1]) < 4 * 1024 * 1024;
  });
  await expectAllKeys();
});

it("a CONFIG SET with one invalid pair changes nothing", async () => {
  const settings = (): Promise<RespValue[]> =>
    Promise.all(NODES.map((node) => cluster.call(node, "CONFIG", "GET", "*")));
  const before = await settings();
  for (const invalid of ["maxdisk much", "maxclients 4000000000"]) {
    const reply = await configSet(`maxmemory 9mb timeout 99 requirepass secret ${invalid}`);
    expect(reply).toBeInstanceOf(RespError);
  }
  expect(await settings()).toEqual(before);
});

it("a node that catches up by a snapshot enforces the cluster's maxmemory, and its later changes", async () => {
  const others = NODES.filter((node) => node !== follower);
  await cluster.end(follower, "SIGKILL");
  expect(await cluster.call(others[0], "CONFIG", "SET", "maxmemory", "120mb")).toBe("OK");
  // After restarting from snapshots, the other nodes lack the entry.
  for (const other of others) expect(await cluster.call(other, "SAVE")).toBe("OK");
  for (const other of others) await cluster.end(other, "SIGKILL");
  for (const node of NODES) cluster.spawn(node);
  for (const node of NODES) await cluster.ready(node);
  await cluster.says(follower, "installed a snapshot");
  const enforced = async (): Promise<string | undefined> =>
    (await cluster.info(follower, "memory")).get("maxmemory");
  await expectEverywhere("maxmemory", "125829120");
  expect(await enforced()).toBe("125829120");
  expect(await configSet("maxmemory 130mb")).toBe("OK");
  expect(await enforced()).toBe("136314880");
});

it("a password, the policy for new commands and settings change together, for a user who may only run CONFIG", async () => {
  const rules = ["on", "nopass", "+config"];
  expect(await cluster.call(0, "ACL", "SETUSER", "operator", ...rules)).toBe("OK");
  const clients = await Promise.all(NODES.map((node) => cluster.client(node)));
  onTestFinished(() => clients.forEach((client) => client.close()));
  await clients[follower].call("AUTH", "operator", "any");
  const pairs = ["requirepass", "secret", "acl-new-commands", "deny", "maxmemory", "100m"];
  expect(await clients[follower].call("CONFIG", "SET", ...pairs)).toBe("OK");
  for (const client of clients) {
    expect(await client.call("AUTH", "default", "wrong")).toBeInstanceOf(RespError);
    expect(await client.call("AUTH", "secret")).toBe("OK");
    expect(await client.call("CONFIG", "GET", "acl-new-commands")).toContain("deny");
    expect(await client.call("CONFIG", "GET", "maxmemory")).toContain("100000000");
  }
});
