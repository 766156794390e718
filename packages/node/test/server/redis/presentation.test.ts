/** How a node of an unsharded cluster presents itself on each of its ports. The errors are those of Redis 8.8. */
import { describe, expect, it, onTestFinished } from "vitest";
import { releasePorts, reservePorts } from "../../../../cli/src/embedding/start-cluster.ts";
import type { MemberView } from "../../../src/cluster/replica/replica-view.ts";
import { parseConfig } from "../../../src/config/parse-config.ts";
import {
  GIVING_UP_MS_MAX,
  MISDIRECTED_REPORT_MS,
} from "../../../src/server/monitoring/misdirected-clients.ts";
import { RawClient } from "./support/raw-client.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

const DISABLED = "-ERR This instance has cluster support disabled\r\n";
const LIBRARIES = ["", "go-redis(,go1.27)", "ioredis", "rueidis", "GlidePy", "SE.Redis"];
const OF_CLUSTERS = [
  ..."HELP,INFO,KEYSLOT a,MYID,MYSHARDID,NODES,REPLICAS a,SHARDS,SLAVES a,SLOTS"
    .split(",")
    .map((words) => `CLUSTER ${words}`),
  "CLUSTER COUNTKEYSINSLOT 1",
  "cluster links",
  "READONLY",
  "READWRITE",
  "ASKING",
];

const LEADER: MemberView = {
  id: "0b1b2c3d-0000-4000-8000-000000000002",
  name: "node-b",
  peerAddress: "10.0.0.2:16379",
  clientAddress: "10.0.0.2:6379",
  learner: false,
  isSelf: false,
  isLeader: true,
  connected: true,
  matchIndex: null,
};

const ask = (client: RawClient, request: string): Promise<string> =>
  client.ask(...request.split(" "));

/** A follower with a cluster port, and a connection to each of its ports. */
async function startFollower(leaderPort: number | null = 7379) {
  const [port] = await reservePorts(1);
  onTestFinished(() => releasePorts([port]));
  const test = await startTestServer({
    config: { clusterClientPort: port },
    settings: { match: () => [["cluster-enabled", "no"]] },
    peerClusterPorts: () => ({ plain: leaderPort, tls: 7380 }),
  });
  test.replica.roleNow = "follower";
  test.replica.extraMembers = [LEADER];
  const cluster = await RawClient.connect(port);
  test.clients.push(cluster);
  return { test, port, cluster, standalone: await test.connect() };
}

describe.each(LIBRARIES)("to the client library %j, a follower", (library) => {
  it("is a standalone master on its data port", async () => {
    const { standalone: client } = await startFollower();
    await client.ask("CLIENT", "SETINFO", "LIB-NAME", library);
    for (const request of OF_CLUSTERS) expect(await ask(client, request), request).toBe(DISABLED);
    expect(await client.ask("ROLE")).toBe("*3\r\n$6\r\nmaster\r\n:10\r\n*0\r\n");
    expect(await client.ask("INFO")).toMatch(
      /redis_mode:standalone[^]*role:master\r\nconnected_slaves:0[^]*cluster_enabled:0/,
    );
    expect(await client.ask("HELLO")).toContain("standalone\r\n$4\r\nrole\r\n$6\r\nmaster");
    expect(await ask(client, "CONFIG GET cluster-enabled")).toContain("\r\nno\r\n");
    expect(await ask(client, "HOTKEYS START METRICS 1 CPU SLOTS 1 5")).toContain("non-cluster");
    expect(await ask(client, "REPLICAOF NO ONE")).toBe("+OK\r\n");
  });

  it("is a replica of the leader's cluster port on its own cluster port", async () => {
    const { cluster: client, port } = await startFollower();
    await client.ask("CLIENT", "SETINFO", "LIB-NAME", library);
    for (const request of OF_CLUSTERS)
      expect(await ask(client, request), request).not.toBe(DISABLED);
    expect(await client.ask("ROLE")).toContain("slave\r\n$8\r\n10.0.0.2\r\n:7379\r\n");
    const info = await client.ask("INFO");
    expect(info).toMatch(/redis_mode:cluster[^]*role:slave[^]*master_port:7379[^]*_enabled:1/);
    expect(info).toContain(`tcp_port:${port}\r\n`);
    expect(await client.ask("HELLO")).toContain("cluster\r\n$4\r\nrole\r\n$7\r\nreplica");
    expect(await ask(client, "CONFIG GET cluster-enabled")).toContain("\r\nyes\r\n");
    expect(await ask(client, "HOTKEYS START METRICS 1 CPU SLOTS 1 5")).toBe("+OK\r\n");
    const nodes = await ask(client, "CLUSTER NODES");
    expect(nodes).toContain(` 127.0.0.1:${port}@${port + 10_000} myself,slave `);
    expect(nodes).toMatch(/ 10\.0\.0\.2:7379@17379 master .* 0-16383\n/);
    expect(await ask(client, "CLUSTER SHARDS")).toContain(":7379\r\n$8\r\ntls-port\r\n:7380\r\n");
  });

  it("is a replica on its data port if it has a Sentinel port", async () => {
    const { test, standalone: client } = await startFollower();
    test.change({ sentinelPort: 26_379 });
    await client.ask("CLIENT", "SETINFO", "LIB-NAME", library);
    expect(await client.ask("ROLE")).toContain("slave\r\n$8\r\n10.0.0.2\r\n:6379\r\n");
    expect(await client.ask("INFO", "replication")).toContain("role:slave");
    expect(await client.ask("HELLO")).toContain("role\r\n$7\r\nreplica");
    expect(await ask(client, "CLUSTER INFO")).toBe(DISABLED);
  });
});

it("a follower stands in as the master for a leader without a cluster port", async () => {
  const { cluster, port } = await startFollower(null);
  expect(await ask(cluster, "CLUSTER NODES")).toMatch(
    new RegExp(`^\\$\\d+\r\n\\w+ 127.0.0.1:${port}@\\d+ myself,master .* 0-16383\n\r\n$`),
  );
  expect(await cluster.ask("ROLE")).toBe("*3\r\n$6\r\nmaster\r\n:10\r\n*0\r\n");
});

it("announce-cluster-mode makes the data port a cluster port that announces the data ports", async () => {
  const { test, standalone: client } = await startFollower();
  test.change({ announcesClusterMode: true });
  expect(await ask(client, "CLUSTER NODES")).toContain(" 10.0.0.2:6379@16379 master ");
  expect(await ask(client, "INFO cluster")).toContain("cluster_enabled:1");
  expect(await client.ask("HELLO")).toContain("ferrite_sharded\r\n$2\r\nno");
});

it.each([
  ["cluster-client-port 6379", "is the same as port"],
  ["cluster-client-port auto", "must be a fixed port"],
  ["cluster-client-tls-port 7380", "needs tls-port and its certificate"],
])("the setting %j is refused", (content, message) => {
  const host = { hostname: "n", workingDirectory: "/", isTerminal: false };
  expect(() => parseConfig({ file: { path: "ferrite.conf", content } }, host)).toThrow(message);
});

describe("a client that asks a standalone port for the topology", () => {
  async function visit(test: TestServer, requests: string, staysMs = 0): Promise<void> {
    const client = await test.connect();
    for (const request of requests.split(",")) await ask(client, request);
    test.clock.time += staysMs;
    client.destroy();
    await expect.poll(() => test.server.clientCount).toBe(0);
  }

  it.each([
    ["closes the connection", "CLUSTER SLOTS"],
    ["ends its discovery", "CLUSTER NODES,INFO"],
    ["repeats the request", "CLUSTER SLOTS,CLUSTER SLOTS,GET a"],
  ])("is reported once in an interval if it then %s", async (_what, requests) => {
    const test = await startTestServer();
    await visit(test, requests);
    await visit(test, requests);
    expect(test.warnings).toEqual([expect.stringContaining("cluster-client-port")]);
    expect(test.server.misdirectedClients.recentAddress).toMatch(/^127\.0\.0\.1:/);
    test.clock.time += MISDIRECTED_REPORT_MS;
    expect(test.server.misdirectedClients.recentAddress).toBeNull();
    await visit(test, requests);
    expect(test.warnings).toHaveLength(2);
  });

  it("is reported with the node's cluster port, if it has one", async () => {
    const test = await startTestServer();
    test.change({ clusterClientPort: 7001, clusterClientTlsPort: 7002 });
    await visit(test, "CLUSTER SLOTS");
    expect(test.warnings).toEqual([expect.stringMatching(/this node is 7001, or 7002 with TLS/)]);
  });

  it.each([
    ["CLUSTER INFO", 0],
    ["CLUSTER SLOTS,CLUSTER NODES,GET a", 0],
    ["CLUSTER SLOTS", GIVING_UP_MS_MAX + 1],
  ])("is not reported if it only probes with %s and stays for %d ms", async (requests, staysMs) => {
    const test = await startTestServer();
    await visit(test, requests, staysMs);
    expect(test.warnings).toEqual([]);
    expect(test.server.misdirectedClients.recentAddress).toBeNull();
  });
});
