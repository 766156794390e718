/**
 * Checks that the TLS links between nodes follow the cluster membership as nodes join, move, lose their disk or are removed (O05,
 * O07, R53).
 */
import { randomUUID } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type {
  JoinRequest,
  LinkedMembers,
} from "../../../packages/node/src/engine/membership/membership-ports.ts";
import type { Member } from "../../../packages/node/src/engine/membership/member.ts";
import type { PeerPayload } from "../../../packages/node/src/cluster/replica/transport.ts";
import { until } from "../harness/cluster.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { NodeChanges, TestNode } from "./peer-fixture.ts";
import { RawPeer, helloOf } from "./raw-peer.ts";
import { FEATURE_LEVEL_MAX } from "../../../packages/node/src/engine/feature-level.ts";

const NAMES = ["node-1", "node-2", "node-3"];
const limits = { joinAskIntervalMs: 50, reconnectDelayMaxMs: 100, unknownPeerDelayFactor: 1 };
const samplePayload = (requestId: number): PeerPayload => ({
  kind: "copiesAnswer",
  requestId,
  count: 1,
});

let fixture: PeerFixture;
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await fixture.close();
});

interface Trio {
  readonly nodes: readonly [TestNode, TestNode, TestNode];
  readonly addresses: Record<string, string>;
}

async function trio(changes: NodeChanges = {}): Promise<Trio> {
  const { nodes, addresses } = await fixture.cluster(NAMES, { limits, ...changes });
  return { nodes: nodes as unknown as Trio["nodes"], addresses };
}

function memberOf(node: TestNode): Member {
  const { id, name } = node.identity;
  return { id, name, peerAddress: node.network.address, clientAddress: "" };
}

function linked(members: readonly TestNode[], changes: Partial<LinkedMembers> = {}): LinkedMembers {
  const defaults = { welcome: [], removed: [], featureLevel: 0 };
  return { members: members.map(memberOf), ...defaults, ...changes };
}

/** Creates a node with an empty disk that knows only the given peer addresses. */
async function newcomer(name: string, known: Record<string, string>, changes: NodeChanges = {}) {
  const own = await freeAddresses([name]);
  const files = await fixture.nodeFiles(name);
  return await fixture.node(name, files, { ...known, ...own }, { limits, ...changes });
}

function requestsAt(node: TestNode): JoinRequest[] {
  const requests: JoinRequest[] = [];
  node.network.onJoinRequest((request) => {
    requests.push(request);
    fixture.eventWaiter.happened();
  });
  return requests;
}

const seen = (condition: () => boolean): Promise<void> => fixture.eventWaiter.until(condition);

/** Checks that a message is delivered in each direction. */
async function expectDelivery(a: TestNode, b: TestNode): Promise<void> {
  await a.connectedTo(b);
  await b.connectedTo(a);
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    const before = to.received.length;
    expect(from.network.send(to.identity.id, samplePayload(1))).toBe(true);
    await seen(() => to.received.slice(before).some((each) => each.from === from.identity.id));
  }
}

describe("a new node", () => {
  it("that is not invited gets instructions for joining, keeps retrying, and persists nothing", async () => {
    const { nodes, addresses } = await trio();
    const [a] = nodes;
    const joiner = await newcomer("node-4", { "node-1": addresses["node-1"] });
    await joiner.network.start();
    const forming = joiner.network.form();
    await joiner.logged(/"node-1" refuses this node: .*ferrite member add node-4/);
    expect(joiner.network.formationProblem).toMatch(/member-join auto/);
    expect(await a.refused("unknownMember")).toMatchObject({ peer: "node-4" });
    expect(joiner.persisted).toEqual([]);
    const requests = requestsAt(a);
    a.network.setMembers(linked(nodes, { welcome: ["node-4"] }));
    await seen(() => requests.length > 0);
    expect(joiner.persisted).toEqual([]);
    await joiner.network.stop();
    await expect(forming).rejects.toThrow(/stopped/);
  });

  it("sends only join requests until it is a member, then adopts the cluster's founding record (genesis) and connects to all members (O07)", async () => {
    const { nodes, addresses } = await trio();
    const [a] = nodes;
    const requests = requestsAt(a);
    a.network.setMembers(linked(nodes, { welcome: ["node-4"] }));
    const joiner = await newcomer(
      "node-4",
      { "node-1": addresses["node-1"] },
      {
        clientAnnounce: "10.0.0.4:6379",
        tlsAddress: "10.0.0.4:6380",
        featureLevel: 33,
        version: "9.9.9",
      },
    );
    await joiner.network.start();
    const forming = joiner.network.form();
    await seen(() => requests.length >= 2);
    expect(requests[0]).toEqual({
      id: joiner.identity.id,
      name: "node-4",
      peerAddress: joiner.network.address,
      clientAddress: "10.0.0.4:6379",
      tlsAddress: "10.0.0.4:6380",
      featureLevel: 33,
      version: "9.9.9",
      region: "",
      hasJoinToken: false,
    });
    expect(a.network.featureLevelOf(joiner.identity.id)).toBe(33);
    expect(joiner.network.formationProblem).toMatch(
      /Asking to join cluster .*ferrite member add node-4/,
    );
    expect(a.network.connected(joiner.identity.id)).toBe(false);
    expect(joiner.persisted).toEqual([]);
    const all = [...nodes, joiner];
    for (const node of nodes) node.network.setMembers(linked(all));
    expect(await forming).toEqual(a.network.genesis);
    joiner.network.activate();
    // The new node was configured with only one member, and has learned of the other two from that member.
    for (const node of nodes) await expectDelivery(joiner, node);
  });

  it("with any name may ask to join if joining is open to all", async () => {
    const { nodes, addresses } = await trio();
    const [a] = nodes;
    const requests = requestsAt(a);
    a.network.setMembers(linked(nodes, { welcome: "anybody" }));
    const joiner = await newcomer("node-9", { "node-1": addresses["node-1"] });
    await joiner.network.start();
    await seen(() => requests.some(({ name }) => name === "node-9"));
  });

  it("that falsely claims to be an active member has its messages dropped", async () => {
    const { nodes, addresses } = await trio();
    const [a] = nodes;
    a.network.setMembers(linked(nodes, { welcome: ["node-4"] }));
    const peer = await RawPeer.connect(
      addresses["node-1"],
      await fixture.nodeFiles("node-4"),
      "node-1",
    );
    const genesis = a.network.genesis;
    const id = randomUUID();
    const members = nodes.map(memberOf).map(({ clientAddress: _client, ...hint }) => hint);
    peer.sayHello(helloOf("node-4", id, { genesis, active: true, members }));
    await seen(() => a.logText.includes("A node asks to join"));
    peer.send(samplePayload(5));
    await seen(() => {
      a.network.flush();
      return a.network.counters.framesReceived > 0;
    });
    await expect.poll(() => a.network.counters.droppedInactive).toBe(1);
    expect(a.received).toEqual([]);
    expect(a.network.connected(id)).toBe(false);
    peer.socket.destroy();
  });

  it("is refused when too many nodes are already asking to join", async () => {
    const { nodes, addresses } = await trio({ limits: { ...limits, askingNodesMax: 1 } });
    const [a] = nodes;
    a.network.setMembers(linked(nodes, { welcome: "anybody" }));
    const peers: RawPeer[] = [];
    for (const name of ["node-4", "node-5"]) {
      const peer = await RawPeer.connect(
        addresses["node-1"],
        await fixture.nodeFiles(name),
        "node-1",
      );
      peers.push(peer);
      peer.sayHello(helloOf(name, randomUUID()));
      if (name === "node-4") await seen(() => a.logText.includes("A node asks to join"));
    }
    await peers[1].closed;
    expect(peers[1].refusals[0]).toMatchObject({ reason: "tooManyAsking" });
    peers[0].socket.destroy();
  });

  it("stops counting towards the limit of joining nodes when it disconnects, even if it sent a discovery inquiry after its join request", async () => {
    const { nodes, addresses } = await trio({ limits: { ...limits, askingNodesMax: 1 } });
    const [a] = nodes;
    a.network.setMembers(linked(nodes, { welcome: "anybody" }));
    const requests = requestsAt(a);
    for (const name of ["node-4", "node-5"]) {
      const peer = await RawPeer.connect(
        addresses["node-1"],
        await fixture.nodeFiles(name),
        "node-1",
      );
      const id = randomUUID();
      peer.sayHello(helloOf(name, id));
      await Promise.race([seen(() => requests.some((request) => request.id === id)), peer.closed]);
      expect(peer.refusals).toEqual([]);
      peer.sayHello(helloOf(name, id, { inquiry: true }));
      peer.socket.end();
      await peer.closed;
      await seen(
        () =>
          a.logText.split("A peer link was closed").length > ["node-4", "node-5"].indexOf(name) + 1,
      );
    }
  });

  it("joins a single-node cluster that has certificates and a peer port", async () => {
    const { nodes } = await fixture.cluster(["node-1"], { limits });
    const [a] = nodes;
    const joiner = await newcomer("node-2", { "node-1": a.network.address });
    a.network.setMembers(linked([a], { welcome: ["node-2"] }));
    const requests = requestsAt(a);
    await joiner.network.start();
    const forming = joiner.network.form();
    await seen(() => requests.length > 0);
    a.network.setMembers(linked([a, joiner]));
    expect((await forming).members).toHaveLength(1);
    joiner.network.activate();
    await expectDelivery(a, joiner);
  });
});

describe("when a member is replaced or removed,", () => {
  it("a new node with the same name waits while the old node is connected, and replaces it once it has stopped (O07)", async () => {
    const { nodes, addresses } = await trio();
    const [a, b, c] = nodes;
    const requests = requestsAt(a);
    const replacement = await newcomer("node-3", { "node-1": addresses["node-1"] });
    await replacement.network.start();
    const forming = replacement.network.form();
    await replacement.logged(/two nodes have one name/);
    expect(requests).toEqual([]);
    expect(a.network.connected(c.identity.id)).toBe(true);
    await c.network.stop();
    await seen(() => requests.length > 0);
    expect(requests[0]).toMatchObject({ id: replacement.identity.id, name: "node-3" });
    const now = linked([a, b, replacement], { removed: [c.identity.id] });
    a.network.setMembers(now);
    b.network.setMembers(now);
    expect(await forming).toEqual(a.network.genesis);
    replacement.network.activate();
    await expectDelivery(replacement, a);
    await expectDelivery(replacement, b);
  });

  it("the removed node is notified of its removal, and is notified again if it restarts with its old disk", async () => {
    const { nodes, addresses } = await trio();
    const [a, b, c] = nodes;
    const notices: string[] = [];
    c.network.onRemoved((text) => {
      notices.push(text);
      fixture.eventWaiter.happened();
    });
    const now = linked([a, b], { removed: [c.identity.id] });
    a.network.setMembers(now);
    await seen(() => notices.length > 0);
    b.network.setMembers(now);
    expect(notices[0]).toMatch(
      /"node-1" says: .* was removed from cluster .* empty data directory/,
    );
    await c.network.stop();
    const back = await fixture.node("node-3", await fixture.nodeFiles("node-3"), addresses, {
      limits,
      identity: c.identity,
      genesis: c.network.genesis,
    });
    const again: string[] = [];
    back.network.onRemoved((text) => {
      again.push(text);
      fixture.eventWaiter.happened();
    });
    await back.network.start();
    await back.network.form();
    back.network.activate();
    await seen(() => again.length > 0);
    expect(again).toHaveLength(1);
    expect(a.network.connected(c.identity.id)).toBe(false);
    // A listener that registers late is notified too.
    back.network.onRemoved((text) => again.push(text));
    expect(again[1]).toBe(again[0]);
  });

  it("only a cluster member can announce the removal: a notice from an outside peer is ignored", async () => {
    const { nodes, addresses } = await trio();
    const [a] = nodes;
    const notices: string[] = [];
    a.network.onRemoved((text) => notices.push(text));
    const peer = await RawPeer.connect(
      addresses["node-1"],
      await fixture.nodeFiles("node-2"),
      "node-1",
    );
    peer.refuse({ reason: "removed", text: "you are out" });
    await a.logged(/A peer refuses this node.*"reason":"removed"/);
    await peer.closed;
    expect(notices).toEqual([]);
  });
});

describe("a member", () => {
  it("that is removed loses its links, while the other members keep theirs", async () => {
    const { nodes } = await trio();
    const [a, b, c] = nodes;
    const now = linked([a, b], { removed: [c.identity.id] });
    a.network.setMembers(now);
    b.network.setMembers(now);
    await a.changed(`disconnected ${c.identity.id}`);
    await b.changed(`disconnected ${c.identity.id}`);
    expect(a.network.send(c.identity.id, samplePayload(1))).toBe(false);
    await expectDelivery(a, b);
    expect(a.network.counters.linksOpened).toBe(2);
  });

  it("that is removed but still listed in `peers` causes a log message, and is reported as unreachable only while a current member is unreachable too", async () => {
    const { nodes } = await trio();
    const [a, b, c] = nodes;
    await expectDelivery(a, b);
    await expectDelivery(a, c);
    const now = linked([a, b], { removed: [c.identity.id] });
    a.network.setMembers(now);
    b.network.setMembers(now);
    expect(a.logText).toContain("A configured peer is not a member of the cluster");
    const logged = a.logs.length;
    const isMissed = (): boolean =>
      a.logs
        .slice(logged)
        .some(({ fields, message }) => fields["peer"] === "node-3" && message.includes("reached"));
    await c.network.stop();
    const { dials } = a.network.counters;
    await until("several dials have failed", () => a.network.counters.dials > dials + 2);
    expect(isMissed()).toBe(false);
    await b.network.stop();
    await seen(isMissed);
  });

  it("whose release is too old for the cluster's feature level is refused, with a message that names the required version (O13)", async () => {
    const { nodes } = await trio();
    const [a, b, c] = nodes;
    a.network.setMembers(linked(nodes, { featureLevel: 22 }));
    await a.changed(`disconnected ${b.identity.id}`);
    await b.logged(/reached feature level 22.*run version 1\.2\.3 or a later one/);
    expect(a.network.featureLevelOf(a.identity.id)).toBe(FEATURE_LEVEL_MAX);
    expect(b.network.featureLevelOf(c.identity.id)).toBe(FEATURE_LEVEL_MAX);
  });

  it("that was down while all other members were replaced accepts its configured peers under their new node IDs", async () => {
    const { nodes } = await trio();
    const [a, b, c] = nodes;
    // The first node's member table is stale: it still lists the old node IDs.
    await b.network.stop();
    await c.network.stop();
    const own = await freeAddresses(["node-2"]);
    const replacement = await fixture.node(
      "node-2",
      await fixture.nodeFiles("node-2"),
      { ...own, "node-1": a.network.address },
      { limits, genesis: a.network.genesis },
    );
    await replacement.network.start();
    await replacement.network.form();
    replacement.network.setMembers(
      linked([a, replacement], { removed: [b.identity.id, c.identity.id] }),
    );
    replacement.network.activate();
    await expectDelivery(a, replacement);
    expect(a.network.connected(b.identity.id)).toBe(false);
  });
});

describe("the peer addresses of nodes", () => {
  it("may all change in one restart, because one correct address is enough to find all nodes (O05, R53)", async () => {
    const { nodes, addresses } = await trio();
    const genesis = nodes[0].network.genesis;
    await Promise.all(nodes.map((node) => node.network.stop()));
    // All nodes move. Each configuration has the new address of the first node only, and the addresses in the cluster's founding
    // record (genesis) are all outdated.
    const moved = await freeAddresses(NAMES);
    const known = { ...addresses, "node-1": moved["node-1"] };
    const again: TestNode[] = [];
    for (const [i, name] of NAMES.entries()) {
      const { identity } = nodes[i];
      const seenBy = { ...known, [name]: moved[name] };
      const files = await fixture.nodeFiles(name);
      again.push(await fixture.node(name, files, seenBy, { limits, identity, genesis }));
    }
    await Promise.all(again.map((node) => node.network.start()));
    await Promise.all(again.map((node) => node.network.form()));
    for (const node of again) node.network.activate();
    const [a, b, c] = again as [TestNode, TestNode, TestNode];
    await expectDelivery(a, b);
    await expectDelivery(b, c);
    await expectDelivery(c, a);
  });

  it("need not be configured for a member that moves while the others keep running", async () => {
    const { nodes } = await trio();
    const [a, b, c] = nodes;
    await c.network.stop();
    const own = await freeAddresses(["node-3"]);
    const back = await fixture.node("node-3", await fixture.nodeFiles("node-3"), own, {
      limits,
      identity: c.identity,
      genesis: c.network.genesis,
    });
    // The node has no configured peers. It uses the addresses in the cluster's founding record (genesis), which are still valid.
    await back.network.start();
    await back.network.form();
    back.network.activate();
    await expectDelivery(back, a);
    await expectDelivery(back, b);
  });
});
