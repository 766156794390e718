import { randomBytes, randomUUID } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { genesisOf } from "../../../packages/node/src/cluster/transport/bootstrap/genesis.ts";
import type { Genesis } from "../../../packages/node/src/engine/membership/member.ts";
import type { PeerPayload } from "../../../packages/node/src/cluster/replica/transport.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { NodeChanges, TestNode } from "./peer-fixture.ts";
import { TcpProxy } from "./tcp-proxy.ts";
import { eventually } from "../harness/eventually.ts";

let fixture: PeerFixture;
const proxies: TcpProxy[] = [];
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await fixture.close();
  await Promise.all(proxies.splice(0).map((proxy) => proxy.close()));
});

const NAMES = ["node-1", "node-2", "node-3"];
const samplePayload = (requestId: number): PeerPayload => ({
  kind: "copiesAnswer",
  requestId,
  count: 1,
});

async function trio(): Promise<[TestNode, TestNode, TestNode]> {
  return (await fixture.cluster(NAMES)).nodes as [TestNode, TestNode, TestNode];
}

/** Starts two connected nodes that have formed a cluster. The first reaches the second through a proxy. */
async function proxiedPair(
  changes: NodeChanges = {},
): Promise<{ first: TestNode; second: TestNode; proxy: TcpProxy }> {
  const addresses = await freeAddresses(["node-1", "node-2"]);
  const proxy = await TcpProxy.to(addresses["node-2"]);
  proxies.push(proxy);
  const throughProxy = { ...addresses, "node-2": proxy.address };
  const first = await fixture.node(
    "node-1",
    await fixture.nodeFiles("node-1"),
    throughProxy,
    changes,
  );
  const second = await fixture.node(
    "node-2",
    await fixture.nodeFiles("node-2"),
    addresses,
    changes,
  );
  await Promise.all([first.network.start(), second.network.start()]);
  await Promise.all([first.network.form(), second.network.form()]);
  first.network.activate();
  second.network.activate();
  await first.connectedTo(second);
  await second.connectedTo(first);
  // The hello that announces the activation may still be in the queue.
  await eventually(() => expect(first.network.queuedBytes(second.identity.id)).toBe(0));
  return { first, second, proxy };
}

describe("a peer network", () => {
  it("forms one cluster, connects every pair of nodes and delivers messages", async () => {
    const nodes = await trio();
    const [a, b, c] = nodes;
    expect(b.network.genesis).toEqual(a.network.genesis);
    expect(c.network.genesis).toEqual(a.network.genesis);
    expect(a.network.genesis?.members.map((each) => each.name)).toEqual(NAMES);
    for (const node of nodes) {
      expect(node.persisted).toEqual([a.network.genesis]);
      expect(node.changes.filter((change) => change.startsWith("connected"))).toHaveLength(2);
    }
    const ends = { from: a.identity.id, to: b.identity.id };
    const entries = [{ index: 8, term: 3, kind: 0 as const, data: randomBytes(100_000) }];
    const message = {
      kind: "append",
      ...ends,
      term: 3,
      previousIndex: 7,
      previousTerm: 2,
      entries,
      commit: 6,
    } as const;
    expect(a.network.send(b.identity.id, { kind: "raft", message })).toBe(true);
    a.network.flush();
    await b.receivedCount(1);
    expect(b.received[0]).toMatchObject({
      from: a.identity.id,
      payload: { kind: "raft", message },
    });
    expect(c.received).toEqual([]);
  });

  it("delivers many small and large messages in order, stamped with the sender's time", async () => {
    let timeMs = 5000;
    const { first, second } = await proxiedPair({ logicalNowMs: () => timeMs });
    const sent: PeerPayload[] = [];
    for (let i = 0; i < 500; i++) {
      timeMs = 5000 + i;
      const payload: PeerPayload =
        i % 5 === 0 ? { kind: "forward", batch: randomBytes((i * 97) % 50_000) } : samplePayload(i);
      sent.push(payload);
      expect(first.network.send(second.identity.id, payload)).toBe(true);
      if (i % 7 === 0) {
        first.network.flush();
      }
    }
    await second.receivedCount(sent.length);
    expect(second.received.map((each) => each.payload)).toEqual(sent);
    expect(second.received.map((each) => each.senderTimeMs)).toEqual(sent.map((_, i) => 5000 + i));
  });

  it("automatically sends all messages that were queued in one event loop tick as one batch", async () => {
    const [a, b] = await trio();
    // Retries, because a new link may send its own initial frames in between.
    await eventually(async () => {
      const before = a.network.counters.bytesSent;
      const received = b.received.length;
      for (let i = 0; i < 10; i++) {
        a.network.send(b.identity.id, samplePayload(i));
      }
      expect(a.network.counters.bytesSent).toBe(before);
      await b.receivedCount(received + 10);
      expect(a.network.counters.bytesSent).toBe(before + 10 * 36);
    });
  });

  it("does not send to unknown nodes or to itself", async () => {
    const [a] = await trio();
    expect(a.network.send(randomUUID(), samplePayload(1))).toBe(false);
    expect(a.network.send(a.identity.id, samplePayload(1))).toBe(false);
    expect(a.network.connected(a.identity.id)).toBe(false);
    expect(a.network.counters.droppedNoLink).toBe(2);
  });

  it("encrypts everything that it sends", async () => {
    const { first, second, proxy } = await proxiedPair();
    const secret = "the-secret-value-of-a-key";
    for (let i = 0; i < 100; i++) {
      first.network.send(second.identity.id, {
        kind: "forward",
        batch: Buffer.from(secret.repeat(50)),
      });
    }
    await second.receivedCount(100);
    const wire = Buffer.concat(proxy.captured);
    expect(wire.length).toBeGreaterThan(100 * secret.length * 50);
    expect(wire.includes(secret)).toBe(false);
    expect(wire.includes(first.identity.id)).toBe(false);
    expect(wire.includes("clusterId")).toBe(false);
  });

  it("of a single node needs no certificates or port, and forms its cluster immediately", async () => {
    const node = await fixture.node("alone", null, {});
    await node.network.start();
    const genesis = await node.network.form();
    node.network.activate();
    expect(genesis.members).toHaveLength(1);
    expect(node.persisted).toEqual([genesis]);
    expect(await node.network.form()).toEqual(genesis);
  });
});

describe("when a peer stops or its link breaks", () => {
  it("the other nodes are notified when the peer refuses connections, and again when it reconnects", async () => {
    const { nodes, addresses } = await fixture.cluster(NAMES);
    const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
    await c.network.stop();
    await a.changed(`refused ${c.identity.id}`);
    await b.changed(`refused ${c.identity.id}`);
    expect(a.changes.filter((change) => change === `disconnected ${c.identity.id}`)).toHaveLength(
      1,
    );
    expect(a.network.connected(c.identity.id)).toBe(false);
    expect(a.network.send(c.identity.id, samplePayload(1))).toBe(false);
    expect(a.network.connected(b.identity.id)).toBe(true);
    a.changes.length = 0;
    const again = await fixture.node("node-3", await fixture.nodeFiles("node-3"), addresses, {
      identity: c.identity,
      genesis: c.network.genesis,
    });
    await again.network.start();
    expect(await again.network.form()).toEqual(a.network.genesis);
    again.network.activate();
    await again.connectedTo(a, b);
    await a.connectedTo(again);
    expect(a.changes.at(-1)).toBe(`connected ${c.identity.id}`);
    a.network.send(c.identity.id, samplePayload(7));
    await again.receivedCount(1);
  });

  it("a link that was reset is redialed and delivers messages again", async () => {
    const { first, second, proxy } = await proxiedPair();
    for (let round = 1; round <= 3; round++) {
      first.changes.length = 0;
      proxy.cut();
      await first.changed(`disconnected ${second.identity.id}`);
      await first.changed(`connected ${second.identity.id}`);
      expect(first.changes).not.toContain(`refused ${second.identity.id}`);
      first.network.send(second.identity.id, samplePayload(round));
      await second.receivedCount(round);
    }
    expect(first.network.counters.linksLost).toBe(3);
    expect(first.network.counters.linksOpened).toBe(4);
  });

  it("queued frames are sent before a graceful stop", async () => {
    const [a, b] = await trio();
    for (let i = 0; i < 100; i++) {
      a.network.send(b.identity.id, samplePayload(i));
    }
    await a.network.stop();
    await b.receivedCount(100);
    expect(b.received.at(-1)?.payload).toEqual(samplePayload(99));
  });

  it("a node can stop while it still waits for its cluster to form", async () => {
    const addresses = await freeAddresses(NAMES);
    const node = await fixture.node("node-1", await fixture.nodeFiles("node-1"), addresses);
    await node.network.start();
    const forming = node.network.form();
    await node.network.stop();
    await expect(forming).rejects.toThrow(/stopped before its cluster was formed/);
  });
});

describe("a peer that does not read", () => {
  it("makes the sender's queue fill up to its limit, after which further frames are refused until the peer reads again", async () => {
    const { first, second, proxy } = await proxiedPair({ limits: { queueBytesMax: 1_000_000 } });
    proxy.hold();
    const batch = randomBytes(100_000);
    let taken = 0;
    while (first.network.send(second.identity.id, { kind: "forward", batch })) {
      taken++;
      first.network.flush();
      await new Promise((resolve) => setImmediate(resolve));
      expect(first.network.queuedBytes(second.identity.id)).toBeLessThanOrEqual(1_000_000);
    }
    expect(first.network.counters.droppedQueueFull).toBe(1);
    expect(first.network.connected(second.identity.id)).toBe(true);
    proxy.release();
    await second.receivedCount(taken);
    while (!first.network.send(second.identity.id, samplePayload(1))) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    await second.receivedCount(taken + 1);
  });

  it("may be sent one frame that exceeds the queue limit if the queue is empty, but no frame that exceeds the frame size limit", async () => {
    const limits = { queueBytesMax: 1000, frameBytesMax: 300_000 };
    const { first, second } = await proxiedPair({ limits });
    expect(
      first.network.send(second.identity.id, { kind: "forward", batch: Buffer.alloc(200_000) }),
    ).toBe(true);
    expect(first.network.send(second.identity.id, samplePayload(1))).toBe(false);
    await second.receivedCount(1);
    expect(
      first.network.send(second.identity.id, { kind: "forward", batch: Buffer.alloc(300_000) }),
    ).toBe(false);
    expect(first.network.counters.droppedTooLarge).toBe(1);
  });

  it("loses its link after the stall timeout", async () => {
    const { first, second, proxy } = await proxiedPair({ limits: { stallTimeoutMs: 100 } });
    proxy.hold();
    for (let i = 0; i < 20; i++) {
      first.network.send(second.identity.id, { kind: "forward", batch: randomBytes(1_000_000) });
    }
    await first.changed(`disconnected ${second.identity.id}`);
    // The count may exceed 1, because an earlier link may have timed out too if the test process stalled.
    expect(first.network.counters.linksStalled).toBeGreaterThan(0);
    expect(first.logText).toMatch(/read nothing for 100 ms/);
  });
});

describe("O06: cluster formation", () => {
  it("waits for every expected node, and logs which one is missing", async () => {
    const addresses = await freeAddresses(NAMES);
    const nodes: TestNode[] = [];
    for (const name of NAMES) {
      nodes.push(await fixture.node(name, await fixture.nodeFiles(name), addresses));
    }
    const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
    await Promise.all([a.network.start(), b.network.start()]);
    const forming = Promise.all([a.network.form(), b.network.form()]);
    await a.logged(/Waiting for node-3 to form the cluster/);
    expect(a.network.formationProblem).toMatch(/Waiting for/);
    expect(a.network.genesis).toBeNull();
    await c.network.start();
    const late = await c.network.form();
    const [one, two] = await forming;
    expect(one).toEqual(late);
    expect(two).toEqual(late);
    expect(a.network.formationProblem).toBeNull();
  });

  it("sends the genesis record (the list of founding members) to a founding member that has not persisted it", async () => {
    const { nodes, addresses } = await fixture.cluster(NAMES);
    const [a, , c] = nodes as [TestNode, TestNode, TestNode];
    await c.network.stop();
    // Simulates a node that crashed before it persisted the genesis record.
    const late = await fixture.node("node-3", await fixture.nodeFiles("node-3"), addresses, {
      identity: c.identity,
    });
    await late.network.start();
    expect(await late.network.form()).toEqual(a.network.genesis);
    expect(late.persisted).toEqual([a.network.genesis]);
  });

  it("does not complete for a node whose peers belong to two different clusters", async () => {
    const addresses = await freeAddresses(NAMES);
    const ids = NAMES.map(() => randomUUID());
    const members = NAMES.map((name, i) => ({
      id: ids[i] as string,
      name,
      peerAddress: addresses[name],
      clientAddress: "",
    }));
    const clusters: (Genesis | null)[] = [
      null,
      genesisOf("token", members),
      { ...genesisOf("token", members), clusterId: randomUUID() },
    ];
    const nodes: TestNode[] = [];
    for (const [i, name] of NAMES.entries()) {
      const identity = { id: ids[i] as string, name };
      const genesis = clusters[i] ?? null;
      nodes.push(
        await fixture.node(name, await fixture.nodeFiles(name), addresses, { identity, genesis }),
      );
    }
    const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
    // Wait until the node that has no cluster yet has heard from both peers, so that it sees the conflict before it decides.
    await Promise.all(nodes.map((node) => node.network.start()));
    await fixture.eventWaiter.until(() => a.network.counters.linksAccepted === 2);
    const forming = a.network.form();
    await a.logged(/The peers belong to different clusters/);
    await b.logged(/"reason":"wrongCluster"/);
    expect(b.network.connected(c.identity.id)).toBe(false);
    expect(a.network.genesis).toBeNull();
    await a.network.stop();
    await expect(forming).rejects.toThrow(/stopped/);
  });

  it("fails on a node that cannot persist the genesis record (the list of founding members), and that node does not use the record", async () => {
    const addresses = await freeAddresses(NAMES.slice(0, 2));
    const broken = await fixture.node("node-1", await fixture.nodeFiles("node-1"), addresses, {
      persistGenesis: async () => {
        throw new Error("the disk is gone");
      },
    });
    const good = await fixture.node("node-2", await fixture.nodeFiles("node-2"), addresses);
    await Promise.all([broken.network.start(), good.network.start()]);
    const others = good.network.form();
    await expect(broken.network.form()).rejects.toThrow("the disk is gone");
    // The other node may still form the cluster. The broken node has already agreed to it, and stays a member so that it can take
    // part once its disk works again.
    expect((await others).members).toHaveLength(2);
    expect(broken.network.genesis).toBeNull();
    expect(() => {
      broken.network.activate();
    }).toThrow(/before its cluster is formed/);
  });
});
