/** Whom a member believes. The network has checked who signed a message; here is what may be in it. */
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
const LIAR = { id: "00000000-0000-4000-8000-000000000003", name: "n3", key: "33".repeat(32) };

const NEWS: Readonly<Record<GossipTopic, GossipUpdate>> = {
  facts: { topic: "facts", facts: factsOf(LIAR.name) },
  suspicions: { topic: "suspicions", suspicions: [{ id: HONEST.id, incarnation: 1 }] },
  announcements: { topic: "announcements", announcement: "leaving" },
};

/** One member that hears what a test puts into its ear. */
class Ear {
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
    this.follow(HONEST, LIAR);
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

  /** Why messages were dropped, without what never was. */
  dropped(): Partial<Record<DropReason, number>> {
    return Object.fromEntries(Object.entries(this.agent.dropped).filter(([, count]) => count > 0));
  }
}

describe.each(GOSSIP_TOPICS)("a member that lies in its %s", (topic) => {
  const update = NEWS[topic];

  it("is not believed what is made up, and it goes no further", () => {
    const ear = new Ear();
    const before = ear.agent.heard();
    const good = encodeGossipUpdate({ stamp: { incarnation: 5, sequence: 5 }, update });
    const lies = [new Uint8Array(), Buffer.from("hello"), good.subarray(0, -1), good.subarray(1)];
    for (const lie of lies) expect(ear.observe(LIAR.key, topic, lie)).toBe(false);
    expect(ear.agent.heard()).toEqual(before);
    expect(ear.dropped()).toEqual({ malformed: lies.length });
  });

  it("is not believed what is old or was said before", () => {
    const ear = new Ear();
    expect(ear.say(LIAR.key, update, { incarnation: 5, sequence: 5 })).toBe(true);
    const before = ear.agent.heard();
    expect(ear.say(LIAR.key, update, { incarnation: 5, sequence: 5 })).toBe(false);
    expect(ear.say(LIAR.key, update, { incarnation: 5, sequence: 4 })).toBe(false);
    expect(ear.say(LIAR.key, update, { incarnation: 4, sequence: 99 })).toBe(false);
    expect(ear.agent.heard()).toEqual(before);
    expect(ear.dropped()).toEqual({ outdated: 3 });
  });

  it("is not read when it says too much at once", () => {
    const ear = new Ear();
    const before = ear.agent.heard();
    const good = encodeGossipUpdate({ stamp: { incarnation: 5, sequence: 5 }, update });
    const long = Buffer.concat([good, Buffer.alloc(PAYLOAD_BYTES_MAX + 1 - good.length)]);
    expect(ear.observe(LIAR.key, topic, long)).toBe(false);
    expect(ear.agent.heard()).toEqual(before);
    expect(ear.dropped()).toEqual({ tooLarge: 1 });
  });

  it("is not heard when it speaks too often, and others still are", () => {
    const ear = new Ear();
    const flood = 10_000;
    let taken = 0;
    for (let sequence = 1; sequence <= flood; sequence++) {
      taken += Number(ear.say(LIAR.key, update, { incarnation: 5, sequence }));
    }
    expect(taken).toBe(AUTHOR_MESSAGES.burst);
    expect(ear.dropped()).toEqual({ tooMany: flood - taken });
    // Another key does not help it, and time does.
    const renamed = { ...LIAR, key: "44".repeat(32) };
    ear.follow(HONEST, renamed);
    expect(ear.say(renamed.key, update)).toBe(false);
    ear.clock.run(1000);
    expect(ear.say(renamed.key, update)).toBe(true);
    const facts = factsOf(HONEST.name, 2_000_000);
    expect(ear.say(HONEST.key, { topic: "facts", facts }, { incarnation: 5, sequence: 6 })).toBe(
      true,
    );
    expect(ear.agent.heard()).toHaveLength(2);
  });

  it("changes no row but its own", () => {
    const ear = new Ear();
    const [honest] = ear.agent.heard();
    expect(ear.say(LIAR.key, update)).toBe(true);
    expect(ear.agent.heard().find(({ id }) => id === HONEST.id)).toEqual(honest);
  });

  it("is nobody once it was removed, and says nothing of itself without a key that was introduced", () => {
    const ear = new Ear();
    ear.follow(HONEST);
    expect(ear.say(LIAR.key, update)).toBe(false);
    expect(ear.agent.heard().map(({ id }) => id)).toEqual([HONEST.id]);
    expect(ear.groups.at(-1)?.speakers).toEqual(new Set([HONEST.key]));
    expect(ear.dropped()).toEqual({});
  });
});

it("a member that says that it is another one is not believed", () => {
  const ear = new Ear();
  const before = ear.agent.heard();
  expect(ear.say(LIAR.key, { topic: "facts", facts: factsOf(HONEST.name) })).toBe(false);
  expect(ear.agent.heard()).toEqual(before);
  expect(ear.dropped()).toEqual({ untrue: 1 });
});

it("a member that was started anew is believed, whatever its old self has said", () => {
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
