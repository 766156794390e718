import { randomBytes, randomUUID } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { Message } from "@ferrite/raft";
import { CutFrame } from "../../../packages/node/src/cluster/transport/codec/fragment.ts";
import {
  FRAGMENT_BYTES,
  HEADER_BYTES,
} from "../../../packages/node/src/cluster/transport/codec/frame.ts";
import { FrameWriter } from "../../../packages/node/src/cluster/transport/codec/frame-writer.ts";
import {
  payloadBodyBytes,
  writePayload,
} from "../../../packages/node/src/cluster/transport/codec/payload-codec.ts";
import type { Genesis } from "../../../packages/node/src/engine/membership/member.ts";
import type { PeerPayload } from "../../../packages/node/src/cluster/replica/transport.ts";
import { PeerFixture, freeAddresses } from "./peer-fixture.ts";
import type { Received, TestNode } from "./peer-fixture.ts";
import { RawPeer, helloOf } from "./raw-peer.ts";
import { TcpProxy } from "./tcp-proxy.ts";

const MEBIBYTE = 1024 * 1024;
const PEER = randomUUID();
const SELF = randomUUID();
const GENESIS: Genesis = {
  clusterId: randomUUID(),
  members: [
    { id: SELF, name: "node-1", peerAddress: "127.0.0.1:1", clientAddress: "" },
    { id: PEER, name: "node-2", peerAddress: "127.0.0.1:1", clientAddress: "" },
  ],
};

let fixture: PeerFixture;
const proxies: TcpProxy[] = [];
beforeEach(() => {
  fixture = new PeerFixture();
});
afterEach(async () => {
  await fixture.close();
  await Promise.all(proxies.splice(0).map((proxy) => proxy.close()));
});

/** Two connected nodes. The link from the first to the second has limited bandwidth. */
async function slowPair(bytesPerMs: number): Promise<readonly [TestNode, TestNode]> {
  const names = ["node-1", "node-2"];
  const addresses = await freeAddresses(names);
  const proxy = await TcpProxy.to(addresses["node-2"], { bytesPerMs });
  proxies.push(proxy);
  const seen = [{ ...addresses, "node-2": proxy.address }, addresses];
  const nodes: TestNode[] = [];
  for (const [i, name] of names.entries()) {
    nodes.push(await fixture.node(name, await fixture.nodeFiles(name), seen[i]));
  }
  await Promise.all(nodes.map((node) => node.network.start()));
  await Promise.all(nodes.map((node) => node.network.form()));
  for (const node of nodes) node.network.activate();
  const [first, second] = nodes as [TestNode, TestNode];
  await first.connectedTo(second);
  await second.connectedTo(first);
  return [first, second];
}

function heartbeat(readRound: number): PeerPayload {
  const message: Message = {
    kind: "heartbeat",
    from: SELF,
    to: PEER,
    term: 1,
    commit: 0,
    readRound,
  };
  return { kind: "raft", message };
}

function isHeartbeat({ payload }: Received): boolean {
  return payload.kind === "raft" && payload.message.kind === "heartbeat";
}

describe("while a large value is being sent to a peer,", () => {
  it("heartbeats overtake the value, but ordered messages wait behind it", async () => {
    const [first, second] = await slowPair(48 * 1024);
    const large = randomBytes(48 * MEBIBYTE);
    const to = second.identity.id;
    expect(first.network.send(to, { kind: "forward", batch: large })).toBe(true);
    expect(first.network.send(to, { kind: "copiesAnswer", requestId: 7, count: 1 })).toBe(true);
    first.network.flush();
    // Each heartbeat is sent once the previous one has arrived.
    let round = 0;
    const hasArrived = (): boolean =>
      second.received.some(({ payload }) => payload.kind === "forward");
    while (!hasArrived()) {
      round++;
      expect(first.network.send(to, heartbeat(round))).toBe(true);
      first.network.flush();
      await fixture.eventWaiter.until(
        () => second.received.filter(isHeartbeat).length === round || hasArrived(),
      );
    }
    // Several heartbeats must have arrived before the value did. Each waits only for the socket and kernel buffers, about 4 MiB.
    expect(round).toBeGreaterThan(5);
    await fixture.eventWaiter.until(() => second.received.length === round + 2);
    const ordered = second.received.filter((received) => !isHeartbeat(received));
    expect(ordered.map(({ payload }) => payload.kind)).toEqual(["forward", "copiesAnswer"]);
    const { payload } = ordered[0];
    expect(payload.kind === "forward" && large.equals(payload.batch)).toBe(true);
    const pieces = Math.ceil((large.length + HEADER_BYTES) / (FRAGMENT_BYTES - 28));
    expect(first.network.counters.fragmentsSent).toBe(pieces);
    expect(second.network.counters.fragmentsReceived).toBe(pieces);
  });

  it("a graceful stop still delivers the entire value", async () => {
    const [first, second] = await slowPair(64 * 1024);
    const large = randomBytes(8 * MEBIBYTE);
    first.network.send(second.identity.id, { kind: "forward", batch: large });
    first.network.send(second.identity.id, { kind: "copiesAnswer", requestId: 7, count: 1 });
    await first.network.stop();
    await second.receivedCount(2);
    const { payload } = second.received[0];
    expect(payload.kind === "forward" && large.equals(payload.batch)).toBe(true);
  });
});

describe("a peer that sends a large frame, which must be split into fragments,", () => {
  let node: TestNode;
  beforeEach(async () => {
    const addresses = await freeAddresses(["node-1", "node-2"]);
    const identity = { id: SELF, name: "node-1" };
    const changes = { identity, genesis: GENESIS };
    node = await fixture.node("node-1", await fixture.nodeFiles("node-1"), addresses, changes);
    await node.network.start();
    await node.network.form();
    node.network.activate();
  });

  async function rawPeer(): Promise<RawPeer> {
    return RawPeer.connect(node.network.address, await fixture.nodeFiles("node-2"), "node-1");
  }

  async function member(): Promise<RawPeer> {
    const peer = await rawPeer();
    peer.sayHello(helloOf("node-2", PEER, { genesis: GENESIS, active: true }));
    return peer;
  }

  function frame(): { readonly parts: Uint8Array[]; readonly bytes: number } {
    const writer = new FrameWriter();
    const payload: PeerPayload = { kind: "forward", batch: randomBytes(MEBIBYTE) };
    writePayload(writer, payload, 1, payloadBodyBytes(payload));
    return { bytes: writer.pendingBytes, parts: writer.take() };
  }

  function pieces(): Uint8Array[][] {
    const { parts, bytes } = frame();
    const cut = new CutFrame(parts, bytes);
    const all: Uint8Array[][] = [];
    while (cut.remainingBytes > 0) all.push(cut.next(1));
    return all;
  }

  async function isRefused(peer: RawPeer, text: RegExp): Promise<void> {
    await peer.closed;
    expect(peer.refusals[0]).toMatchObject({ reason: "badFrame" });
    expect(peer.refusals[0].text).toMatch(text);
    expect(node.received).toEqual([]);
    expect(node.network.counters.protocolErrors).toBe(1);
  }

  it("is refused if it sends a fragment before its hello message", async () => {
    const peer = await rawPeer();
    // Shortens the fragment to stay within the size limit of handshake frames.
    const [head, data] = pieces()[0];
    const short = Buffer.concat([head, data]).subarray(0, 1000);
    short.writeUInt32LE(short.length - 4, 0);
    peer.write(short);
    await isRefused(peer, /fragment arrived unexpectedly/);
  });

  it("is refused if it skips a fragment", async () => {
    const peer = await member();
    const all = pieces();
    peer.write(...all[0], ...all[2]);
    await isRefused(peer, /a piece begins at/);
  });

  it("is refused if it sends the frame in one piece", async () => {
    const peer = await member();
    peer.write(...frame().parts);
    await isRefused(peer, /is larger than the limit of 262144/);
  });

  it("has the frame delivered if it sends all fragments in order", async () => {
    const peer = await member();
    for (const piece of pieces()) peer.write(...piece);
    await node.receivedCount(1);
    expect(node.received[0].payload.kind).toBe("forward");
    peer.socket.destroy();
  });
});
