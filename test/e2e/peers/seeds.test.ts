/**
 * Tests peer discovery over real TLS. Nodes know the names of the founding members and some seed addresses, but not which node is
 * at which address.
 */
import { createServer, type Socket } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { JoinRequest } from "../../../packages/node/src/engine/membership/membership-ports.ts";
import type { SeedSource } from "../../../packages/node/src/cluster/transport/options.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { NodeChanges, TestNode } from "./peer-fixture.ts";

const FOUNDERS = ["node-0", "node-1", "node-2"];
const limits = { joinAskIntervalMs: 50, reconnectDelayMaxMs: 100, searchDelayMaxMs: 200 };

let fixture: PeerFixture;
let addresses: Record<string, string>;
beforeEach(async () => {
  fixture = new PeerFixture();
  addresses = await freeAddresses([...FOUNDERS, "node-3", "node-4"]);
});
afterEach(async () => {
  await fixture.close();
});

/** Returns a seed source that calls `lookUp` for every lookup. */
function seedsAt(lookUp: () => readonly string[]): SeedSource {
  return { look: async () => lookUp(), problem: null, onChange: () => () => undefined };
}

async function start(
  name: string,
  lookUp: () => readonly string[],
  { joinToken = "", ...changes }: NodeChanges & { readonly joinToken?: string } = {},
): Promise<TestNode> {
  const discovery = { founders: FOUNDERS, seeds: seedsAt(lookUp), joinToken: () => joinToken };
  const own = { [name]: addresses[name] };
  const files = await fixture.nodeFiles(name);
  const node = await fixture.node(name, files, own, { discovery, limits, ...changes });
  await node.network.start();
  return node;
}

async function form(nodes: readonly TestNode[]): Promise<readonly string[]> {
  const formed = await Promise.all(nodes.map(({ network }) => network.form()));
  for (const { network } of nodes) network.activate();
  for (const node of nodes) await node.connectedTo(...nodes.filter((other) => other !== node));
  return formed.map(({ clusterId }) => clusterId);
}

it("Two nodes whose only seed is a third node form one cluster with it", async () => {
  const nodes = [
    await start("node-1", () => [addresses["node-0"]]),
    await start("node-2", () => [addresses["node-0"]]),
    await start("node-0", () => []),
  ];
  expect(new Set(await form(nodes)).size).toBe(1);
});

it("Nodes behind a round-robin load balancer find each other", async () => {
  let turn = 0;
  const nodes: TestNode[] = [];
  // Simulates the load balancer: each lookup leads to another node.
  const lookUp = (): readonly string[] => [addresses[FOUNDERS[turn++ % FOUNDERS.length]]];
  for (const name of FOUNDERS) nodes.push(await start(name, lookUp));
  expect(new Set(await form(nodes)).size).toBe(1);
});

it("Nodes that announce an unreachable address, as pods that know only their hostname do, are found through the seeds", async () => {
  const lookUp = (): readonly string[] => FOUNDERS.map((name) => addresses[name]);
  const nodes: TestNode[] = [];
  for (const name of FOUNDERS)
    nodes.push(await start(name, lookUp, { announce: addresses["node-4"] }));
  expect(new Set(await form(nodes)).size).toBe(1);
  const [left, ...others] = nodes;
  const { id } = left.identity;
  const { genesis } = left.network;
  await left.network.stop();
  // The node restarts at another address, and still announces the unreachable one.
  addresses["node-0"] = addresses["node-3"];
  const back = await start("node-0", lookUp, {
    identity: { id, name: "node-0" },
    genesis,
    announce: addresses["node-4"],
  });
  await form([back, ...others]);
});

it("Nodes form a cluster even if some seeds are their own address, are unreachable or have another cluster token, and the node with the other token logs the mismatch", async () => {
  const lookUp = (): readonly string[] => Object.values(addresses);
  const nodes = [await start("node-4", lookUp, { clusterToken: "another" })];
  for (const name of FOUNDERS) nodes.push(await start(name, lookUp));
  const [outsider, ...founders] = nodes;
  expect(new Set(await form(founders)).size).toBe(1);
  await outsider.logged(/cluster tokens of .* differ: set the same cluster-token on both/);
  expect(outsider.network.genesis).toBeNull();
});

it("A new node with the join-token may ask to join without an invitation, and a node with a wrong token logs why it is refused", async () => {
  const joinToken = "the token of the cluster";
  const lookUp = (): readonly string[] => [addresses["node-0"]];
  const nodes: TestNode[] = [];
  for (const name of FOUNDERS) nodes.push(await start(name, lookUp, { joinToken }));
  await form(nodes);
  const requests: JoinRequest[] = [];
  for (const { network } of nodes) {
    network.onJoinRequest((request) => {
      requests.push(request);
      fixture.eventWaiter.happened();
    });
  }
  const outsider = await start("node-4", lookUp, { joinToken: "the token of another" });
  const forming = outsider.network.form();
  await outsider.logged(/its join-token is not that of this node/);
  const joiner = await start("node-3", lookUp, { joinToken });
  const joining = joiner.network.form();
  await fixture.eventWaiter.until(() => requests.length > 0);
  expect(new Set(requests.map(({ name }) => name))).toEqual(new Set(["node-3"]));
  expect(requests[0].hasJoinToken).toBe(true);
  expect(JSON.stringify([...nodes, outsider, joiner].map((node) => node.logText))).not.toContain(
    joinToken,
  );
  await Promise.all([outsider.network.stop(), joiner.network.stop()]);
  await expect(forming).rejects.toThrow(/stopped/);
  await expect(joining).rejects.toThrow(/stopped/);
});

it("A stream of change notifications from the seed source does not block seed lookups, and does not cause one lookup per notification", async () => {
  const discovery = { founders: FOUNDERS, joinToken: () => "" };
  let lookups = 0;
  let notify: () => void = () => undefined;
  const look = async (): Promise<readonly string[]> => {
    lookups++;
    fixture.eventWaiter.happened();
    return [];
  };
  const seeds: SeedSource = {
    look,
    problem: null,
    onChange: (listener) => {
      notify = listener;
      return () => undefined;
    },
  };
  await start("node-0", () => [], { discovery: { ...discovery, seeds } });
  let notifications = 0;
  const more = setInterval(() => {
    notifications++;
    notify();
  }, 1);
  await fixture.eventWaiter.until(() => lookups >= 5);
  clearInterval(more);
  expect(notifications).toBeGreaterThan(lookups);
});

it("A node limits its concurrent discovery connections to seed addresses, and times out a connection that gets no reply", async () => {
  const inquiriesMax = 3;
  const open = new Set<Socket>();
  let most = 0;
  let all = 0;
  const silent = createServer((socket) => {
    open.add(socket);
    all++;
    most = Math.max(most, open.size);
    fixture.eventWaiter.happened();
    socket.on("error", () => undefined).on("close", () => open.delete(socket));
    // The socket must be read for its close to be noticed.
    socket.resume();
  });
  const port = Number(addresses["node-4"].split(":")[1]);
  await new Promise<void>((resolve) => silent.listen(port, "127.0.0.1", resolve));
  const lookUp = (): readonly string[] => Array.from({ length: 10 }, () => addresses["node-4"]);
  // The handshake timeout is a full second, because a process stall longer than the timeout could make a connection time out,
  // restart and time out again in one tick.
  const few = { ...limits, inquiriesMax, handshakeTimeoutMs: 1000 };
  const node = await start("node-0", lookUp, { limits: few });
  await fixture.eventWaiter.until(() => all >= 10);
  await node.network.stop();
  for (const socket of open) socket.destroy();
  await new Promise((resolve) => silent.close(resolve));
  // The upper bound is loose, because the server may notice that one connection has closed only after the next has opened.
  expect(most).toBeGreaterThanOrEqual(inquiriesMax);
  expect(most).toBeLessThan(2 * inquiriesMax + 1);
});

it("A removed node that still responds at a seed address does not become a peer again, so its later shutdown is not reported", async () => {
  let lookups = 0;
  const all = (): readonly string[] => FOUNDERS.map((name) => addresses[name]);
  const nodes = [
    await start(
      "node-0",
      () => {
        lookups++;
        fixture.eventWaiter.happened();
        return all();
      },
      { limits: { ...limits, unknownPeerDelayFactor: 1 } },
    ),
    await start("node-1", all),
    await start("node-2", all),
  ];
  await form(nodes);
  const [stays, missing, removed] = nodes;
  const { id } = removed.identity;
  const members = stays.network.genesis!.members.filter((member) => member.id !== id);
  const someLookups = (): Promise<void> => {
    const before = lookups;
    return fixture.eventWaiter.until(() => lookups > before + 2);
  };
  await missing.network.stop();
  stays.network.setMembers({ members, welcome: [], removed: [id], featureLevel: 0 });
  await someLookups();
  const logged = stays.logs.length;
  await removed.network.stop();
  await someLookups();
  const missed = stays.logs
    .slice(logged)
    .filter(({ message }) => message === "A peer cannot be reached");
  expect(missed.map(({ fields }) => fields["peer"])).not.toContain("node-2");
});
