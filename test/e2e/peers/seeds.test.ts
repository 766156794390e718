/** Links between nodes that know addresses and not names, over real TLS. */
import { createServer, type Socket } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { JoinRequest } from "../../../packages/node/src/engine/membership/membership-ports.ts";
import type { SeedSource } from "../../../packages/node/src/cluster/transport/options.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { NodeChanges, TestNode } from "./peer-fixture.ts";

const FOUNDERS = ["node-0", "node-1", "node-2"];
const limits = { joinAskIntervalMs: 50, reconnectDelayMaxMs: 100, searchDelayMaxMs: 200 };

let room: PeerFixture;
let addresses: Record<string, string>;
beforeEach(async () => {
  room = new PeerFixture();
  addresses = await freeAddresses([...FOUNDERS, "node-3", "node-4"]);
});
afterEach(async () => {
  await room.close();
});

/** `look` gives what the test says at that moment. */
function seedsAt(look: () => readonly string[]): SeedSource {
  return { look: async () => look(), problem: null, onChange: () => () => undefined };
}

async function start(
  name: string,
  look: () => readonly string[],
  { joinToken = "", ...changes }: NodeChanges & { readonly joinToken?: string } = {},
): Promise<TestNode> {
  const discovery = { founders: FOUNDERS, seeds: seedsAt(look), joinToken: () => joinToken };
  const own = { [name]: addresses[name] };
  const files = await room.nodeFiles(name);
  const node = await room.node(name, files, own, { discovery, limits, ...changes });
  await node.network.start();
  return node;
}

async function form(nodes: readonly TestNode[]): Promise<readonly string[]> {
  const formed = await Promise.all(nodes.map(({ network }) => network.form()));
  for (const { network } of nodes) network.activate();
  for (const node of nodes) await node.connectedTo(...nodes.filter((other) => other !== node));
  return formed.map(({ clusterId }) => clusterId);
}

it("Nodes that find only one of the others form one cluster through it", async () => {
  const nodes = [
    await start("node-1", () => [addresses["node-0"]]),
    await start("node-2", () => [addresses["node-0"]]),
    await start("node-0", () => []),
  ];
  expect(new Set(await form(nodes)).size).toBe(1);
});

it("Nodes behind one address that leads to each of them in turn find each other all the same", async () => {
  let turn = 0;
  const nodes: TestNode[] = [];
  // What a balancer does, seen from here: one place, and somebody else each time.
  const look = (): readonly string[] => [addresses[FOUNDERS[turn++ % FOUNDERS.length]]];
  for (const name of FOUNDERS) nodes.push(await start(name, look));
  expect(new Set(await form(nodes)).size).toBe(1);
});

it("Nodes that say an address at which nobody reaches them, as pods do that know their host name alone, are found by the seeds", async () => {
  const look = (): readonly string[] => FOUNDERS.map((name) => addresses[name]);
  const nodes: TestNode[] = [];
  for (const name of FOUNDERS)
    nodes.push(await start(name, look, { announce: addresses["node-4"] }));
  expect(new Set(await form(nodes)).size).toBe(1);
  const [left, ...others] = nodes;
  const { id } = left.identity;
  const { genesis } = left.network;
  await left.network.stop();
  // It comes back somewhere else, and says the same.
  addresses["node-0"] = addresses["node-3"];
  const back = await start("node-0", look, {
    identity: { id, name: "node-0" },
    genesis,
    announce: addresses["node-4"],
  });
  await form([back, ...others]);
});

it("A seed that is the node itself, nobody, or a node of another token is no harm, and the last is told", async () => {
  const look = (): readonly string[] => Object.values(addresses);
  const nodes = [await start("node-4", look, { clusterToken: "another" })];
  for (const name of FOUNDERS) nodes.push(await start(name, look));
  const [stranger, ...founders] = nodes;
  expect(new Set(await form(founders)).size).toBe(1);
  await stranger.logged(/cluster tokens of .* differ: set the same cluster-token on both/);
  expect(stranger.network.genesis).toBeNull();
});

it("A newcomer with the join-token is heard without an invitation, one with another token is told why not", async () => {
  const joinToken = "the token of the cluster";
  const look = (): readonly string[] => [addresses["node-0"]];
  const nodes: TestNode[] = [];
  for (const name of FOUNDERS) nodes.push(await start(name, look, { joinToken }));
  await form(nodes);
  const requests: JoinRequest[] = [];
  for (const { network } of nodes) {
    network.onJoinRequest((request) => {
      requests.push(request);
      room.happenings.happened();
    });
  }
  const stranger = await start("node-4", look, { joinToken: "the token of another" });
  const forming = stranger.network.form();
  await stranger.logged(/its join-token is not that of this node/);
  const joiner = await start("node-3", look, { joinToken });
  const joining = joiner.network.form();
  await room.happenings.until(() => requests.length > 0);
  expect(new Set(requests.map(({ name }) => name))).toEqual(new Set(["node-3"]));
  expect(requests[0].hasJoinToken).toBe(true);
  expect(JSON.stringify([...nodes, stranger, joiner].map((node) => node.logText))).not.toContain(
    joinToken,
  );
  await Promise.all([stranger.network.stop(), joiner.network.stop()]);
  await expect(forming).rejects.toThrow(/stopped/);
  await expect(joining).rejects.toThrow(/stopped/);
});

it("News of the seeds that does not end neither keeps a node from looking, nor has it look without a pause", async () => {
  const discovery = { founders: FOUNDERS, joinToken: () => "" };
  let looks = 0;
  let tell: () => void = () => undefined;
  const look = async (): Promise<readonly string[]> => {
    looks++;
    room.happenings.happened();
    return [];
  };
  const seeds: SeedSource = {
    look,
    problem: null,
    onChange: (listener) => {
      tell = listener;
      return () => undefined;
    },
  };
  await start("node-0", () => [], { discovery: { ...discovery, seeds } });
  let news = 0;
  const more = setInterval(() => {
    news++;
    tell();
  }, 1);
  await room.happenings.until(() => looks >= 5);
  clearInterval(more);
  expect(news).toBeGreaterThan(looks);
});

it("Only so many addresses are asked at the same time, and one that is silent is left", async () => {
  const inquiriesMax = 3;
  const open = new Set<Socket>();
  let most = 0;
  let all = 0;
  const silent = createServer((socket) => {
    open.add(socket);
    all++;
    most = Math.max(most, open.size);
    room.happenings.happened();
    socket.on("error", () => undefined).on("close", () => open.delete(socket));
    // It has to be read for its end to be noticed.
    socket.resume();
  });
  const port = Number(addresses["node-4"].split(":")[1]);
  await new Promise<void>((resolve) => silent.listen(port, "127.0.0.1", resolve));
  const look = (): readonly string[] => Array.from({ length: 10 }, () => addresses["node-4"]);
  // In one turn of a process that stood still for longer, one could be given up, begun anew and given up again.
  const few = { ...limits, inquiriesMax, handshakeTimeoutMs: 1000 };
  const node = await start("node-0", look, { limits: few });
  await room.happenings.until(() => all >= 10);
  await node.network.stop();
  for (const socket of open) socket.destroy();
  await new Promise((resolve) => silent.close(resolve));
  // The end of one may be noticed after the beginning of the next.
  expect(most).toBeGreaterThanOrEqual(inquiriesMax);
  expect(most).toBeLessThan(2 * inquiriesMax + 1);
});

it("A removed disk that still answers at the seeds is not taken for a peer again", async () => {
  let looks = 0;
  const all = (): readonly string[] => FOUNDERS.map((name) => addresses[name]);
  const nodes = [
    await start(
      "node-0",
      () => {
        looks++;
        room.happenings.happened();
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
  const someLooks = (): Promise<void> => {
    const before = looks;
    return room.happenings.until(() => looks > before + 2);
  };
  await missing.network.stop();
  stays.network.setMembers({ members, welcome: [], removed: [id], featureLevel: 0 });
  await someLooks();
  const logged = stays.logs.length;
  await removed.network.stop();
  await someLooks();
  const missed = stays.logs
    .slice(logged)
    .filter(({ message }) => message === "A peer cannot be reached");
  expect(missed.map(({ fields }) => fields["peer"])).not.toContain("node-2");
});
