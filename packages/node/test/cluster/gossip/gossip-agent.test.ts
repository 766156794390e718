/**
 * Tests how the gossip agent validates the contents of messages. Signatures are left out, because the network layer verifies them
 * first.
 */
import { describe, expect, it } from "vitest";
import { GossipAgent, type DropReason } from "../../../src/cluster/gossip/gossip-agent.ts";
import { AUTHOR_MESSAGES, PAYLOAD_BYTES_MAX } from "../../../src/cluster/gossip/limits.ts";
import {
  GOSSIP_TOPICS,
  type GossipGroup,
  type GossipTopic,
} from "../../../src/cluster/gossip/network.ts";
import { encodeGossipUpdate } from "../../../src/cluster/gossip/update-codec.ts";
import type { GossipUpdate, Stamp } from "../../../src/cluster/gossip/updates.ts";
import { factsOf, SimulatedCluster } from "./support/simulated-cluster.ts";
import { VirtualClock } from "./support/virtual-clock.ts";

const SELF = "00000000-0000-4000-8000-000000000001";
const HONEST = { id: "00000000-0000-4000-8000-000000000002", name: "n2", key: "22".repeat(32) };
const MISBEHAVING = {
  id: "00000000-0000-4000-8000-000000000003",
  name: "n3",
  key: "33".repeat(32),
};

const UPDATES: Readonly<Record<GossipTopic, GossipUpdate>> = {
  facts: { topic: "facts", facts: factsOf(MISBEHAVING.name) },
  suspicions: { topic: "suspicions", suspicions: [{ id: HONEST.id, incarnation: 1 }] },
  announcements: { topic: "announcements", announcement: "leaving" },
};

/** A gossip agent to which the test delivers messages directly. */
class Receiver {
  readonly clock = new VirtualClock();
  readonly groups: GossipGroup[] = [];
  readonly agent: GossipAgent;

  constructor() {
    this.agent = new GossipAgent(
      { id: SELF, incarnation: 1 },
      {
        clock: this.clock,
        random: () => 0.5,
        wantFacts: () => undefined,
        changed: () => undefined,
      },
    );
    this.agent.begin({
      key: "11".repeat(32),
      hearing: 0,
      counters: {
        messagesReceived: 0,
        bytesReceived: 0,
        floodsEnded: 0,
        deafEnded: 0,
        strangersRefused: 0,
      },
      follow: (group) => this.groups.push(group),
      publish: () => undefined,
      close: () => Promise.resolve(),
    });
    this.follow(HONEST, MISBEHAVING);
    this.say(HONEST.key, { topic: "facts", facts: factsOf(HONEST.name) });
  }

  follow(...members: readonly (typeof HONEST)[]): void {
    this.agent.follow(
      members.map(({ id, name, key }) => {
        return { id, name, introduction: { key, proof: "", address: "127.0.0.1:7946" } };
      }),
    );
  }

  observe(author: string, topic: GossipTopic, payload: Uint8Array): boolean {
    return this.agent.onMessage({ author, topic, payload });
  }

  say(
    author: string,
    update: GossipUpdate,
    stamp: Stamp = { incarnation: 5, sequence: 5 },
  ): boolean {
    return this.observe(author, update.topic, encodeGossipUpdate({ stamp, update }));
  }

  /** The non-zero counts of dropped messages, by reason. */
  dropped(): Partial<Record<DropReason, number>> {
    return Object.fromEntries(Object.entries(this.agent.dropped).filter(([, count]) => count > 0));
  }
}

describe.each(GOSSIP_TOPICS)("a misbehaving member on the topic %s", (topic) => {
  const update = UPDATES[topic];

  it("has its malformed messages dropped and not forwarded", () => {
    const receiver = new Receiver();
    const before = receiver.agent.heard();
    const good = encodeGossipUpdate({ stamp: { incarnation: 5, sequence: 5 }, update });
    const malformed = [
      new Uint8Array(),
      Buffer.from("hello"),
      good.subarray(0, -1),
      good.subarray(1),
    ];
    for (const lie of malformed) expect(receiver.observe(MISBEHAVING.key, topic, lie)).toBe(false);
    expect(receiver.agent.heard()).toEqual(before);
    expect(receiver.dropped()).toEqual({ malformed: malformed.length });
  });

  it("has its outdated and repeated messages dropped", () => {
    const receiver = new Receiver();
    expect(receiver.say(MISBEHAVING.key, update, { incarnation: 5, sequence: 5 })).toBe(true);
    const before = receiver.agent.heard();
    expect(receiver.say(MISBEHAVING.key, update, { incarnation: 5, sequence: 5 })).toBe(false);
    expect(receiver.say(MISBEHAVING.key, update, { incarnation: 5, sequence: 4 })).toBe(false);
    expect(receiver.say(MISBEHAVING.key, update, { incarnation: 4, sequence: 99 })).toBe(false);
    expect(receiver.agent.heard()).toEqual(before);
    expect(receiver.dropped()).toEqual({ outdated: 3 });
  });

  it("has its oversized messages dropped", () => {
    const receiver = new Receiver();
    const before = receiver.agent.heard();
    const good = encodeGossipUpdate({ stamp: { incarnation: 5, sequence: 5 }, update });
    const long = Buffer.concat([good, Buffer.alloc(PAYLOAD_BYTES_MAX + 1 - good.length)]);
    expect(receiver.observe(MISBEHAVING.key, topic, long)).toBe(false);
    expect(receiver.agent.heard()).toEqual(before);
    expect(receiver.dropped()).toEqual({ tooLarge: 1 });
  });

  it("is rate limited without affecting other members", () => {
    const receiver = new Receiver();
    const flood = 10_000;
    let taken = 0;
    for (let sequence = 1; sequence <= flood; sequence++) {
      taken += Number(receiver.say(MISBEHAVING.key, update, { incarnation: 5, sequence }));
    }
    expect(taken).toBe(AUTHOR_MESSAGES.burst);
    expect(receiver.dropped()).toEqual({ tooMany: flood - taken });
    // The member cannot reset its rate limit by changing its key. It may send again only after some time has passed.
    const renamed = { ...MISBEHAVING, key: "44".repeat(32) };
    receiver.follow(HONEST, renamed);
    expect(receiver.say(renamed.key, update)).toBe(false);
    receiver.clock.run(1000);
    expect(receiver.say(renamed.key, update)).toBe(true);
    const facts = factsOf(HONEST.name, 2_000_000);
    expect(
      receiver.say(HONEST.key, { topic: "facts", facts }, { incarnation: 5, sequence: 6 }),
    ).toBe(true);
    expect(receiver.agent.heard()).toHaveLength(2);
  });

  it("cannot change the state that is recorded for another member", () => {
    const receiver = new Receiver();
    const [honest] = receiver.agent.heard();
    expect(receiver.say(MISBEHAVING.key, update)).toBe(true);
    expect(receiver.agent.heard().find(({ id }) => id === HONEST.id)).toEqual(honest);
  });

  it("is ignored once it has been removed and its key is no longer known", () => {
    const receiver = new Receiver();
    receiver.follow(HONEST);
    expect(receiver.say(MISBEHAVING.key, update)).toBe(false);
    expect(receiver.agent.heard().map(({ id }) => id)).toEqual([HONEST.id]);
    expect(receiver.groups.at(-1)?.speakers).toEqual(new Set([HONEST.key]));
    expect(receiver.dropped()).toEqual({});
  });
});

it("a gossiped status update is dropped if its author uses another member's name", () => {
  const receiver = new Receiver();
  const before = receiver.agent.heard();
  expect(receiver.say(MISBEHAVING.key, { topic: "facts", facts: factsOf(HONEST.name) })).toBe(
    false,
  );
  expect(receiver.agent.heard()).toEqual(before);
  expect(receiver.dropped()).toEqual({ untrue: 1 });
});

it("the recorded state of a member, such as that it has left, is reset when the member restarts with a new key", () => {
  const cluster = new SimulatedCluster(3);
  const [first, second] = cluster.members;
  cluster.clock.run(5000);
  second.agent.announce("leaving");
  cluster.clock.run(100);
  const stateOf = () => first.agent.heard().find(({ id }) => id === second.id);
  expect(stateOf()?.hasLeft).toBe(true);
  first.agent.follow([
    {
      id: second.id,
      name: second.name,
      introduction: { key: "55".repeat(32), proof: "", address: "127.0.0.1:7946" },
    },
  ]);
  expect(stateOf()).toMatchObject({ hasLeft: false, heardAtMs: null });
});
