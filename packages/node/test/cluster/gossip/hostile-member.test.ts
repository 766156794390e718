/** Members that connect normally and then violate the protocol, over real libp2p. */
import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { RPC } from "@chainsafe/libp2p-gossipsub/message";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { nameOf } from "../../../src/cluster/gossip/libp2p/guarded-gossipsub.ts";
import { Libp2pNetwork } from "../../../src/cluster/gossip/libp2p/libp2p-network.ts";
import { peerOf } from "../../../src/cluster/gossip/libp2p/peer-keys.ts";
import type { Neighbour } from "../../../src/cluster/gossip/network.ts";
import { HostileMember } from "./support/hostile-member.ts";
import { Listener } from "./support/network-conformance.ts";

const TIMEOUT_MS = 60_000;
const FACTS = nameOf("facts");

let victim: Listener;
let friend: Listener;
let hostile: HostileMember;

beforeEach(async () => {
  [victim, friend] = await Promise.all([listening(), listening()]);
  hostile = await HostileMember.open();
  follow(victim, friend);
  follow(friend, victim);
  await until(() => victim.network.hearing === 1 && friend.network.hearing === 1);
});

afterEach(async () => {
  await Promise.all([victim.network.close(), friend.network.close(), hostile.close()]);
});

/**
 * Makes `one` accept messages from `other` and from the hostile member. By default the hostile member is not a neighbour (a peer to
 * which a connection is kept), because a neighbour that subscribes to no topic is disconnected within seconds, which would cut the
 * tests short.
 */
function follow(one: Listener, other: Listener, ...neighbours: Neighbour[]): void {
  const { key } = other.network;
  one.network.follow({
    speakers: new Set([key, hostile.key]),
    neighbours: [{ key, address: other.address, isDialed: one === friend }, ...neighbours],
  });
}

function takeAsNeighbour(): void {
  follow(victim, friend, { key: hostile.key, address: "127.0.0.1:1", isDialed: false });
}

async function listening(): Promise<Listener> {
  const listener = new Listener();
  const network = await Libp2pNetwork.open({ address: "127.0.0.1", port: 0 }, listener);
  listener.network = network;
  listener.address = `127.0.0.1:${network.port}`;
  return listener;
}

async function until(condition: () => boolean): Promise<void> {
  const endMs = performance.now() + TIMEOUT_MS;
  while (!condition() && performance.now() < endMs) await pause(10);
  expect(condition()).toBe(true);
}

async function send(frames: Iterable<Uint8Array>): Promise<void> {
  const port = Number(victim.address.split(":")[1]);
  await hostile.write(await hostile.connect(port, victim.network.key), frames);
}

/** Expects that the attacked node receives messages only from the honest member. */
async function expectOnlyFriend(): Promise<void> {
  friend.say("well");
  await until(() => victim.texts.includes("well"));
  expect(new Set(victim.authors)).toEqual(new Set([friend.network.key]));
}

function* repeat(frame: Uint8Array, times: number): Generator<Uint8Array> {
  for (let at = 0; at < times; at++) yield frame;
}

/** A wire message with an invalid signature. */
function forged(author: string): RPC.Message {
  return {
    from: peerOf(author).toMultihash().bytes,
    data: Buffer.from("made up"),
    seqno: randomBytes(8),
    topic: FACTS,
    signature: randomBytes(64),
  };
}

it("a neighbouring member that connects but subscribes to no gossip topic is disconnected", async () => {
  takeAsNeighbour();
  const connection = await hostile.connect(
    Number(victim.address.split(":")[1]),
    victim.network.key,
  );
  await until(() => victim.network.counters.deafEnded > 0);
  await until(() => connection.status !== "open");
  await expectOnlyFriend();
});

it("messages with a forged author, no signature or an unknown topic are dropped", async () => {
  const { signature: _, ...unsigned } = forged(hostile.key);
  const messages = [
    forged(friend.network.key),
    forged(hostile.key),
    unsigned,
    { topic: FACTS, data: Buffer.from("nobody's") },
    { ...forged(hostile.key), topic: "elsewhere" },
  ];
  const before = victim.network.counters.messagesReceived;
  await send(messages.map((message) => RPC.encode({ messages: [message] })));
  await until(() => victim.network.counters.messagesReceived >= before + messages.length);
  await expectOnlyFriend();
});

it("peer records from a hostile member never reach the peer store", async () => {
  const consume = vi.spyOn(hostile.peerStorePrototype, "consumePeerRecord");
  onTestFinished(() => consume.mockRestore());
  const absent = await HostileMember.open();
  await absent.close();
  const peers = [
    { peerID: peerOf(absent.key).toMultihash().bytes, signedPeerRecord: randomBytes(99) },
  ];
  const control = {
    ihave: [],
    iwant: [],
    graft: [],
    prune: [{ topicID: FACTS, peers }],
    idontwant: [],
  };
  const before = victim.network.counters.messagesReceived;
  await send([RPC.encode({ control }), RPC.encode({ messages: [forged(hostile.key)] })]);
  await until(() => victim.network.counters.messagesReceived > before);
  await expectOnlyFriend();
  expect(consume).not.toHaveBeenCalled();
});

it.each([
  ["messages", { messages: [{ topic: FACTS, data: Buffer.alloc(900) }] }],
  ["subscriptions", { subscriptions: [{ subscribe: true, topic: "t".repeat(1000) }] }],
  [
    "IHAVE message IDs",
    {
      control: {
        ihave: [{ topicID: FACTS, messageIDs: Array.from({ length: 200 }, () => randomBytes(16)) }],
        iwant: [],
        graft: [],
        prune: [],
        idontwant: [],
      },
    },
  ],
] satisfies [string, Partial<RPC>][])(
  "a flood of %s closes the sender's connection",
  async (_, rpc) => {
    await send(repeat(RPC.encode(rpc), 20_000));
    await until(() => victim.network.counters.floodsEnded > 0);
    // The sender is now banned for a while, so hardly any of a second flood is received.
    const { floodsEnded, bytesReceived } = victim.network.counters;
    await send(repeat(RPC.encode(rpc), 1000)).catch(() => undefined);
    expect(victim.network.counters.floodsEnded).toBe(floodsEnded);
    expect(victim.network.counters.bytesReceived - bytesReceived).toBeLessThan(10_000);
    await expectOnlyFriend();
  },
);

it("an oversized or malformed frame is not buffered", async () => {
  // The writes below return only when the hostile member is disconnected. As a neighbour that does not subscribe, it is
  // disconnected within seconds.
  takeAsNeighbour();
  await send([randomBytes(1000)]);
  let written = 0;
  await send(
    (function* large() {
      for (; written < 100; written++) yield randomBytes(1024 * 1024);
    })(),
  );
  // The attacked node does not read the large frames, so backpressure stops the sender after a few of them.
  expect(written).toBeLessThan(5);
  await expectOnlyFriend();
});
