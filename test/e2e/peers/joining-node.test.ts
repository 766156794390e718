/**
 * Tests complete nodes, not just their network layer, as they join a cluster, rejoin it with an empty disk, or all change their
 * addresses at once (O05, O07, R53).
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseConfig, startNode, type NodeConfig, type NodeHandle } from "@ferrite/node";
import { pino } from "pino";
import { afterEach, beforeEach, expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { RespClient, type RespValue } from "../harness/resp-client.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";

const NAMES = ["node-1", "node-2", "node-3"];
const POLL_OPTIONS = { timeout: 60_000, interval: 50 };

let fixture: PeerFixture;
const started = new Set<NodeHandle>();
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await Promise.all([...started].map((node) => node.stop()));
  started.clear();
  await fixture.close();
});

const dataOf = (name: string): string => join(fixture.directory, name, "data");

async function configuration(
  name: string,
  addresses: Readonly<Record<string, string>>,
  more: Readonly<Record<string, string>> = {},
): Promise<NodeConfig> {
  const files = await fixture.nodeFiles(name);
  const own = addresses[name];
  const peers = Object.entries(addresses).filter(([other]) => other !== name);
  const values: Record<string, string> = {
    "node-name": name,
    dir: dataOf(name),
    port: "0",
    "http-port": "no",
    peers: peers.map(([other, address]) => `${other}=${address}`).join(","),
    "peer-announce": own,
    "peer-port": own.split(":")[1],
    "gossip-port": "no",
    "peer-tls-cert-file": files.certFile,
    "peer-tls-key-file": files.keyFile,
    "peer-tls-ca-cert-file": files.caFile ?? "",
    ...more,
  };
  const flags = Object.entries(values).map(([key, value]) => ({ name: key, value, flag: key }));
  const { config } = parseConfig(
    { flags, environment: {}, file: null },
    { hostname: "host", workingDirectory: fixture.directory, isTerminal: false },
  );
  return config;
}

async function start(config: NodeConfig): Promise<NodeHandle> {
  const node = await startNode({ config });
  started.add(node);
  return node;
}

async function stop(node: NodeHandle): Promise<void> {
  started.delete(node);
  await node.stop();
}

async function call(node: NodeHandle, ...words: string[]): Promise<RespValue> {
  const client = await RespClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
  try {
    return await client.call(...words);
  } finally {
    client.close();
  }
}

/** Retries a command until it returns the expected reply, because there may be no leader yet. */
async function eventually(node: NodeHandle, words: string[], expected: RespValue): Promise<void> {
  await expect.poll(() => call(node, ...words), POLL_OPTIONS).toEqual(expected);
}

async function trio(): Promise<{ nodes: NodeHandle[]; addresses: Record<string, string> }> {
  const addresses = await freeAddresses(NAMES);
  const configs = await Promise.all(NAMES.map((name) => configuration(name, addresses)));
  const nodes = await Promise.all(configs.map((config) => start(config)));
  await eventually(nodes[0], ["SET", "k", "1"], "OK");
  return { nodes, addresses };
}

/** Returns the IDs of the voting members, according to this node's Raft log. */
function votersOf(node: NodeHandle): string[] {
  const members = node.replica.members();
  return members.filter(({ learner }) => !learner).map(({ id }) => id);
}

it("a new node reports why it is not ready, and after MEMBER ADD gets the data and becomes a voter", async () => {
  const { nodes, addresses } = await trio();
  const own = await freeAddresses(["node-4"]);
  const [httpPort] = await freePorts(1);
  const known = { ...own, "node-1": addresses["node-1"] };
  const config = await configuration("node-4", known, { "http-port": String(httpPort) });
  const starting = start(config);
  const readiness = async (): Promise<string> => {
    const response = await fetch(`http://127.0.0.1:${httpPort}/readyz`).catch(() => null);
    return response === null ? "" : `${response.status} ${await response.text()}`;
  };
  await expect
    .poll(readiness, POLL_OPTIONS)
    .toMatch(/^503 \[-\]cluster failed: .*ferrite member add node-4/);
  expect(await (await fetch(`http://127.0.0.1:${httpPort}/livez`)).text()).toBe("ok\n");
  await expect
    .poll(() => call(nodes[1], "FERRITE.MEMBER", "ADD", "node-4"), POLL_OPTIONS)
    .not.toHaveProperty("text");
  const joined = await starting;
  expect(joined.clusterId).toBe(nodes[0].clusterId);
  await expect.poll(() => votersOf(joined).length, POLL_OPTIONS).toBe(4);
  await eventually(joined, ["GET", "k"], "1");
  await expect.poll(readiness, POLL_OPTIONS).toMatch(/^200/);
  // genesis.json records how the cluster was formed. It names this node as the file's owner, so the node can restart although it is
  // not a founding member.
  const genesis: unknown = JSON.parse(readFileSync(join(dataOf("node-4"), "genesis.json"), "utf8"));
  expect(genesis).toMatchObject({ owner: joined.nodeId, clusterId: joined.clusterId });
  await stop(joined);
  const again = await start(config);
  await eventually(again, ["SET", "k", "2"], "OK");
  expect(again.nodeId).toBe(joined.nodeId);
});

it("a member that lost its disk rejoins under the same name with a new node ID, and its old ID is refused afterwards (O07)", async () => {
  const { nodes, addresses } = await trio();
  const old = nodes[2];
  await stop(old);
  const kept = readFileSync(join(dataOf("node-3"), "identity.json"));
  rmSync(dataOf("node-3"), { recursive: true });
  const config = await configuration("node-3", addresses);
  const replacement = await start(config);
  expect(replacement.nodeId).not.toBe(old.nodeId);
  expect(replacement.clusterId).toBe(old.clusterId);
  await expect.poll(() => votersOf(nodes[0]).includes(replacement.nodeId), POLL_OPTIONS).toBe(true);
  await expect.poll(() => votersOf(nodes[0]).includes(old.nodeId), POLL_OPTIONS).toBe(false);
  await eventually(replacement, ["GET", "k"], "1");
  // Restores the relevant parts of the old disk: the old node's identity, and the genesis file that lists it as a founding member.
  const { clusterId } = replacement;
  await stop(replacement);
  const founders: unknown = JSON.parse(
    readFileSync(join(dataOf("node-1"), "genesis.json"), "utf8"),
  );
  rmSync(dataOf("node-3"), { recursive: true });
  mkdirSync(dataOf("node-3"), { recursive: true });
  const identity = { ...(JSON.parse(kept.toString()) as object), hasLog: false };
  writeFileSync(join(dataOf("node-3"), "identity.json"), JSON.stringify(identity));
  const file = { ...(founders as object), owner: old.nodeId };
  writeFileSync(join(dataOf("node-3"), "genesis.json"), JSON.stringify(file));
  const back = await start(config);
  expect(back.clusterId).toBe(clusterId);
  const ended = await back.stopped;
  expect(String(ended)).toMatch(/was removed from cluster .* empty data directory/);
});

it("a single-node cluster grows to three nodes, and its original node restarts with peers configured, but founds no second cluster after it has lost its disk", async () => {
  const addresses = await freeAddresses(NAMES);
  const alone = await configuration("node-1", addresses, { peers: "" });
  const first = await start(alone);
  expect(first.addresses.peer).toBe(addresses["node-1"]);
  await eventually(first, ["SET", "k", "1"], "OK");
  const nodes = [first];
  for (const name of ["node-2", "node-3"]) {
    const added = call(first, "FERRITE.MEMBER", "ADD", name);
    const known = { [name]: addresses[name], "node-1": addresses["node-1"] };
    nodes.push(await start(await configuration(name, known)));
    await added;
    await expect.poll(() => votersOf(first).length, POLL_OPTIONS).toBe(nodes.length);
  }
  await eventually(nodes[2], ["GET", "k"], "1");
  await stop(first);
  const again = await start(await configuration("node-1", addresses));
  await eventually(again, ["SET", "k", "2"], "OK");
  await eventually(nodes[1], ["GET", "k"], "2");
  await stop(again);
  rmSync(dataOf("node-1"), { recursive: true });
  await expectToWait(alone, /says that \\"node-1\\" is a member of cluster .* set peers or seeds/);
  await eventually(await start(await configuration("node-1", addresses)), ["GET", "k"], "2");
});

/** Starts a node that must log why it founds no cluster, and stops it after the time in which it would have done so. */
async function expectToWait(config: NodeConfig, reason: RegExp): Promise<void> {
  const lines: string[] = [];
  const stopping = new AbortController();
  const logger = pino({}, { write: (line) => lines.push(line) });
  const starting = startNode({ config, logger, signal: stopping.signal });
  await expect.poll(() => lines.join(""), POLL_OPTIONS).toMatch(reason);
  setTimeout(() => stopping.abort(), 2000);
  await expect(starting).rejects.toThrow("stopped before its cluster was formed");
}

it.each([1, 3])(
  "%i founders with a founded-file that lose all disks wait until those files are deleted",
  async (count) => {
    const names = NAMES.slice(0, count);
    const addresses = await freeAddresses(names);
    const fileOf = (name: string): string => join(fixture.directory, name, "founded");
    const configs = await Promise.all(
      names.map((name) => configuration(name, addresses, { "founded-file": fileOf(name) })),
    );
    const nodes = await Promise.all(configs.map((config) => start(config)));
    await Promise.all(nodes.map((node) => stop(node)));
    for (const name of names) rmSync(dataOf(name), { recursive: true });
    await Promise.all(
      configs.map((config) => expectToWait(config, /is empty, but .* `ferrite restore`/)),
    );
    for (const name of names) rmSync(fileOf(name));
    const [next] = await Promise.all(configs.map((config) => start(config)));
    expect(next.clusterId).not.toBe(nodes[0].clusterId);
  },
);

it("after two of three nodes are removed, the remaining node restarts with or without peers, and a new node can join it", async () => {
  const { nodes, addresses } = await trio();
  for (const name of ["node-3", "node-2"]) {
    await expect
      .poll(() => call(nodes[0], "FERRITE.MEMBER", "REMOVE", name, "WAIT", "30000"), POLL_OPTIONS)
      .toContain("done");
  }
  for (const node of nodes) await stop(node);
  const alone = await start(await configuration("node-1", addresses, { peers: "" }));
  await eventually(alone, ["GET", "k"], "1");
  await stop(alone);
  const last = await start(await configuration("node-1", addresses));
  await eventually(last, ["SET", "k", "2"], "OK");
  rmSync(dataOf("node-2"), { recursive: true });
  await call(last, "FERRITE.MEMBER", "ADD", "node-2");
  await eventually(await start(await configuration("node-2", addresses)), ["GET", "k"], "2");
});

it("a member of a three-node cluster refuses to start if its peers are no longer configured, and loses no data", async () => {
  const { nodes, addresses } = await trio();
  await stop(nodes[0]);
  await expect(start(await configuration("node-1", addresses, { peers: "" }))).rejects.toThrow(
    "neither peers nor seeds are set",
  );
  const again = await start(await configuration("node-1", addresses));
  expect(again.nodeId).toBe(nodes[0].nodeId);
  await eventually(again, ["GET", "k"], "1");
});

it("when all nodes change their addresses at once, they reconnect if they know one node's new address (O05, R53)", async () => {
  const { nodes, addresses } = await trio();
  for (const node of nodes) await stop(node);
  const moved = await freeAddresses(NAMES);
  const again = await Promise.all(
    NAMES.map(async (name) => {
      const known = { ...addresses, "node-1": moved["node-1"], [name]: moved[name] };
      return await start(await configuration(name, known));
    }),
  );
  for (const node of again) {
    await expect
      .poll(() => node.replica.members().every(({ connected }) => connected), POLL_OPTIONS)
      .toBe(true);
  }
  await eventually(again[2], ["SET", "k", "2"], "OK");
  // The member table on every node has the new addresses too.
  for (const node of again) {
    const known = (): string[] => node.replica.members().map(({ peerAddress }) => peerAddress);
    await expect.poll(known, POLL_OPTIONS).toEqual(NAMES.map((name) => moved[name]));
  }
});
