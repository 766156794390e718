/**
 * Tests a node's Sentinel port, on which it emulates Redis Sentinel: the replies, the access control, and the behaviour without a
 * quorum.
 */
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { until } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { ConnectionLost, RespClient } from "../../e2e/harness/resp-client.ts";
import { REDIS_SERVER, missingRedis } from "../redis-server.ts";
import { startSentinelCluster, type SentinelCluster } from "./sentinel-cluster.ts";

const ADDRESS = ["SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop"];
const tlsPorts = await freePorts(3);
const sentinelTlsPorts = await freePorts(3);
let sentinels: SentinelCluster;

beforeAll(async () => {
  sentinels = await startSentinelCluster((index, { directory }) => ({
    "sentinel-master-name": "shop",
    "sentinel-tls-port": String(sentinelTlsPorts[index]),
    "tls-port": String(tlsPorts[index]),
    "tls-cert-file": join(directory, "certs", `node${index + 1}.crt`),
    "tls-key-file": join(directory, "certs", `node${index + 1}.key`),
    "acl-max-staleness-ms": "4000",
  }));
});
afterAll(() => sentinels.close());

async function connect(index: number): Promise<RespClient> {
  const client = await RespClient.connect(sentinels.ports[index]);
  onTestFinished(() => client.close());
  return client;
}

function error(text: string): unknown {
  return { text: expect.stringContaining(text) };
}

/** Runs a SENTINEL subcommand, and returns the values of `field` in all records of the reply. */
async function column(client: RespClient, field: string, ...words: string[]): Promise<Set<string>> {
  const records = (await client.call("SENTINEL", ...words)) as string[][];
  return new Set(records.map((record) => record[record.indexOf(field) + 1]));
}

it("a Sentinel port reports the leader as master, the followers as replicas, and the other nodes' Sentinel ports", async () => {
  const [first, ...others] = sentinels.cluster.nodes.map(({ port }) => String(port));
  const client = await connect(2);
  expect(await client.call(...ADDRESS)).toEqual(["127.0.0.1", first]);
  expect(await column(client, "flags", "MASTERS")).toEqual(new Set(["master"]));
  expect(await column(client, "port", "REPLICAS", "shop")).toEqual(new Set(others));
  expect(await column(client, "port", "SENTINELS", "shop")).toEqual(
    new Set(sentinels.ports.slice(0, 2).map(String)),
  );
  expect(await client.call("SENTINEL", "CKQUORUM", "shop")).toMatch(/^OK 3 usable/);
  expect(await client.call("SENTINEL", "MYID")).toMatch(/^[0-9a-f]{40}$/);
  expect(await client.call("SENTINEL", "HELP")).toContain("REPLICAS <master-name>");
  expect(await client.call("ROLE")).toEqual(["sentinel", ["shop"]]);
  expect(await client.call("HELLO")).toContain("sentinel");
  expect(await client.call("INFO")).toMatch(/redis_mode:sentinel.*master0:name=shop,status=ok/s);
});

it("a Sentinel port rejects unknown master names, data commands and reconfiguration", async () => {
  const client = await connect(1);
  expect(await client.call(...ADDRESS.with(2, "other"))).toBeNull();
  expect(await client.call("SENTINEL", "FAILOVER", "other")).toEqual(error("No such master"));
  expect(await client.call("SENTINEL", "REMOVE", "shop")).toEqual(error("FERRITE.MEMBER"));
  expect(await client.call("SET", "key", "x".repeat(2 ** 21))).toEqual(error("unknown command"));
  expect(await client.call("CLIENT", "TRACKING", "ON")).toEqual(error("unknown subcommand"));
  expect(await sentinels.cluster.call(1, ...ADDRESS)).toEqual(error("unknown command"));
});

it("a Sentinel port gives TLS clients the nodes' TLS ports, and refuses plaintext clients if require-tls is set", async () => {
  const options = { ca: readFileSync(join(sentinels.cluster.directory, "certs", "ca.crt")) };
  const client = await RespClient.connectTls(sentinelTlsPorts[2], options);
  const admin = await RespClient.connectTls(tlsPorts[2], options);
  expect(await admin.call("CONFIG", "SET", "require-tls", "yes")).toBe("OK");
  expect(await client.call(...ADDRESS)).toEqual(["127.0.0.1", String(tlsPorts[0])]);
  expect(await column(client, "port", "SENTINELS", "shop")).toEqual(
    new Set(sentinelTlsPorts.slice(0, 2).map(String)),
  );
  expect(await (await connect(2)).call(...ADDRESS)).toEqual(error("TLS required"));
  await admin.call("CONFIG", "SET", "require-tls", "no");
});

it("a Sentinel port enforces the cluster's ACL users, and records denials in the audit log", async () => {
  const admin = await sentinels.cluster.client(1);
  await admin.call("ACL", "SETUSER", "admin", "on", ">admin-secret", "+@all", "~*", "&*");
  await admin.call("AUTH", "admin", "admin-secret");
  await admin.call("ACL", "SETUSER", "app", "on", ">app-secret");
  await admin.call("ACL", "SETUSER", "default", "off");
  const client = await connect(1);
  expect(await client.call(...ADDRESS)).toEqual(error("NOAUTH"));
  expect(await client.call("AUTH", "app", "wrong")).toEqual(error("WRONGPASS"));
  expect(await client.call("AUTH", "app", "app-secret")).toBe("OK");
  expect(await client.call(...ADDRESS)).toEqual(error("NOPERM"));
  await admin.call("ACL", "SETUSER", "app", "+cluster|nodes");
  expect(await client.call(...ADDRESS)).toHaveLength(2);
  expect(await client.call("SUBSCRIBE", "+switch-master")).toEqual(error("NOPERM"));
  expect(await client.call("SENTINEL", "FAILOVER", "shop")).toEqual(error("NOPERM"));
  await expect
    .poll(async () => JSON.stringify(await admin.call("FERRITE.AUDIT", "RECENT", "20")), {
      timeout: 10_000,
    })
    .toContain("failover");
  await admin.call("ACL", "DELUSER", "app");
  await until("the deleted user is disconnected", () => !client.isOpen);
  await admin.call("ACL", "SETUSER", "default", "on");
});

it("a Sentinel port publishes and audits a failover, and does not relay messages published on the data port", async () => {
  const { cluster, ports } = sentinels;
  const subscriber = new Redis(ports[1], "127.0.0.1");
  onTestFinished(() => subscriber.disconnect());
  const events: string[] = [];
  subscriber.on("pmessage", (_, channel, message) => events.push(`${channel} ${message}`));
  await subscriber.psubscribe("+switch-master", "+slave");
  expect(await cluster.call(1, "PUBLISH", "+switch-master", "other")).toBe(0);
  expect(await (await connect(1)).call("SENTINEL", "FAILOVER", "shop")).toBe("OK");
  await until("the events arrive", () => events.length >= 3);
  const { port } = cluster.nodes[await cluster.leader()];
  const slave: unknown = expect.stringMatching(`^\\+slave slave .* @ shop 127.0.0.1 ${port}$`);
  expect(events).toEqual([
    `+switch-master shop 127.0.0.1 ${cluster.nodes[0].port} 127.0.0.1 ${port}`,
    slave,
    slave,
  ]);
  await expect
    .poll(async () => JSON.stringify(await cluster.call(1, "FERRITE.AUDIT", "RECENT", "20")), {
      timeout: 10_000,
    })
    .toContain("sentinel|failover");
});

it.skipIf(missingRedis() !== null)(
  "a node warns when a real Redis Sentinel monitors it",
  async () => {
    const { cluster } = sentinels;
    const file = join(cluster.directory, "sentinel.conf");
    const [port] = await freePorts(1);
    writeFileSync(
      file,
      `bind 127.0.0.1\nport ${port}\nsentinel monitor shop 127.0.0.1 ${cluster.nodes[1].port} 2\n`,
    );
    const child = spawn(REDIS_SERVER, [file, "--sentinel"], {
      stdio: "ignore",
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    await cluster.says(1, "set sentinel-port on every node");
    expect(JSON.stringify(await cluster.call(1, "FERRITE.DOCTOR"))).toContain("sentinel-port");
  },
);

it("a node that loses the quorum disconnects its clients, and its Sentinel port reports no master until the quorum is back", async () => {
  const { cluster, links } = sentinels;
  await sentinels.leadFromFirst();
  expect(cluster.log(1).split("a Redis Sentinel monitors").length).toBeLessThanOrEqual(2);
  const before = [await connect(0), await cluster.client(0)];
  links.isolate(0);
  await until("its clients are closed", () => before.every(({ isOpen }) => !isOpen));
  for (const command of ["INCR", "GET", "SUBSCRIBE"]) {
    await expect(cluster.call(0, command, "key")).rejects.toThrow(ConnectionLost);
  }
  const client = await connect(0);
  expect(await client.call(...ADDRESS)).toBeNull();
  expect(await client.call("SENTINEL", "MASTER", "shop")).toEqual(error("NOQUORUM"));
  await expect
    .poll(() => cluster.call(0, "PING"), { timeout: 30_000 })
    .toEqual(error("CLUSTERDOWN"));
  expect(await column(client, "flags", "MASTERS")).toEqual(new Set(["s_down,master,disconnected"]));
  await expect(client.call("AUTH", "admin", "admin-secret")).rejects.toThrow(ConnectionLost);
  links.heal();
  const later = await connect(0);
  await expect.poll(() => later.call(...ADDRESS), { timeout: 30_000 }).toHaveLength(2);
  await cluster.ready(0);
  // Poll, because a quorum confirmation that was requested during the partition may expire just after it made the node ready.
  await expect.poll(() => cluster.call(0, "INCR", "key"), { timeout: 30_000 }).toBe(1);
});
