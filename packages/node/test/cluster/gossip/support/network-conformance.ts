/** Conformance tests for both gossip networks: libp2p and the in-memory model. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { AUTHOR_MESSAGES } from "../../../../src/cluster/gossip/limits.ts";
import type {
  GossipMessage,
  GossipNetwork,
  GossipTopic,
  NetworkEvents,
} from "../../../../src/cluster/gossip/network.ts";

/** Opens networks and advances their time. */
export interface NetworkWorld {
  open(
    events: NetworkEvents,
  ): Promise<{ readonly network: GossipNetwork; readonly address: string }>;
  /** Waits a few seconds at most for the condition, and returns whether it holds. */
  until(condition: () => boolean): Promise<boolean>;
  /** Waits long enough for any message in flight to arrive. */
  pass(): Promise<void>;
  close(): Promise<void>;
}

/** A node that records what it receives. */
export class Listener implements NetworkEvents {
  readonly texts: string[] = [];
  readonly authors: string[] = [];
  readonly neighbours: string[] = [];
  /** Selects the messages to accept and forward. */
  takes: (message: GossipMessage) => boolean = () => true;
  network!: GossipNetwork;
  address = "";

  onMessage(message: GossipMessage): boolean {
    this.texts.push(Buffer.from(message.payload).toString());
    this.authors.push(message.author);
    return this.takes(message);
  }

  onNeighbour(key: string): void {
    this.neighbours.push(key);
  }

  say(text: string, topic: GossipTopic = "facts"): void {
    this.network.publish(topic, Buffer.from(text));
  }

  /** Admits `speakers` and connects to `neighbours`. The node with the lower key dials. */
  follow(speakers: readonly Listener[], neighbours: readonly Listener[] = speakers): void {
    this.network.follow({
      speakers: new Set(speakers.map(({ network }) => network.key)),
      neighbours: neighbours.map(({ network, address }) => {
        return { key: network.key, address, isDialed: this.network.key < network.key };
      }),
    });
  }
}

/** Connects all listeners to each other. */
export function connectAll(...listeners: readonly Listener[]): void {
  for (const each of listeners) each.follow(listeners.filter((other) => other !== each));
}

export function describeNetwork(name: string, newWorld: () => NetworkWorld): void {
  describe(`a gossip network ${name}`, () => {
    let world: NetworkWorld;

    beforeEach(() => {
      world = newWorld();
    });

    afterEach(() => world.close());

    async function listeners(count: number): Promise<readonly Listener[]> {
      return await Promise.all(
        Array.from({ length: count }, async () => {
          const listener = new Listener();
          const { network, address } = await world.open(listener);
          listener.network = network;
          listener.address = address;
          return listener;
        }),
      );
    }

    async function connected(count: number): Promise<readonly Listener[]> {
      const all = await listeners(count);
      connectAll(...all);
      await heardBy(all, count - 1);
      return all;
    }

    async function heardBy(all: readonly Listener[], neighbours: number): Promise<void> {
      const isReady = (): boolean => all.every(({ network }) => network.hearing === neighbours);
      expect(await world.until(isReady)).toBe(true);
    }

    it("delivers a message to each member once, with its author", async () => {
      const [first, second, third] = await connected(3);
      first.say("hello");
      second.say("bye", "announcements");
      await world.until(
        () => third.texts.length >= 2 && first.texts.length > 0 && second.texts.length > 0,
      );
      await world.pass();
      expect(third.texts.toSorted()).toEqual(["bye", "hello"]);
      expect(third.authors.toSorted()).toEqual([first.network.key, second.network.key].toSorted());
      expect([first.texts, second.texts]).toEqual([["bye"], ["hello"]]);
    });

    it("reports each subscribed neighbour once", async () => {
      const [first, second] = await connected(2);
      await world.pass();
      expect(first.neighbours).toEqual([second.network.key]);
    });

    it("forwards only accepted messages through a shared neighbour", async () => {
      const [first, middle, last] = await listeners(3);
      middle.takes = ({ payload }) => Buffer.from(payload).toString() !== "refused";
      first.follow([middle, last], [middle]);
      middle.follow([first, last]);
      last.follow([first, middle], [middle]);
      await heardBy([first, last], 1);
      await heardBy([middle], 2);
      // The mesh between them takes a heartbeat to form.
      expect(
        await world.until(() => {
          if (last.texts.length === 0) first.say("taken");
          return last.texts.length > 0;
        }),
      ).toBe(true);
      first.say("refused");
      await world.until(() => middle.texts.includes("refused"));
      await world.pass();
      expect(new Set(last.texts)).toEqual(new Set(["taken"]));
      expect(new Set(last.authors)).toEqual(new Set([first.network.key]));
    });

    it("(S37) refuses connections from a non-member and sends it nothing", async () => {
      const [first, second, outsider] = await listeners(3);
      connectAll(first, second);
      // The outsider knows the members, but they do not know it.
      outsider.network.follow({
        speakers: new Set([first, second].map(({ network }) => network.key)),
        neighbours: [first, second].map(({ network, address }) => {
          return { key: network.key, address, isDialed: true };
        }),
      });
      await heardBy([first, second], 1);
      await world.until(() => first.network.counters.strangersRefused > 0);
      first.say("secret");
      outsider.say("made up");
      await world.until(() => second.texts.length > 0);
      await world.pass();
      expect([second.texts, outsider.texts, first.texts]).toEqual([["secret"], [], []]);
      expect(outsider.network.hearing).toBe(0);
      expect(first.network.counters.strangersRefused).toBeGreaterThan(0);
    });

    it("disconnects a removed member", async () => {
      const [first, second, removed] = await connected(3);
      connectAll(first, second);
      await heardBy([first, second], 1);
      expect(await world.until(() => removed.network.hearing === 0)).toBe(true);
      first.say("secret");
      removed.say("still here");
      await world.until(() => second.texts.length > 0);
      await world.pass();
      expect([second.texts, removed.texts, first.texts]).toEqual([["secret"], [], []]);
    });

    it("disconnects a flooding member and stays connected to the others", async () => {
      const [first, second, flooder] = await connected(3);
      first.takes = () => false;
      // If a node forwarded the whole flood, its neighbours would treat it as flooding too.
      second.takes = () => second.texts.length <= AUTHOR_MESSAGES.burst;
      const flood = 700;
      for (let at = 0; at < flood; at++) flooder.say(`${at}`);
      expect(await world.until(() => first.network.counters.floodsEnded > 0)).toBe(true);
      await world.until(() => second.network.counters.floodsEnded > 0);
      await heardBy([first, second], 1);
      second.say("well");
      expect(await world.until(() => first.texts.includes("well"))).toBe(true);
      expect(first.texts.length).toBeLessThan(flood);
    });

    it("counts received messages and bytes", async () => {
      const [first, second] = await connected(2);
      const { messagesReceived, bytesReceived } = second.network.counters;
      first.say("x".repeat(500));
      await world.until(() => second.texts.length > 0);
      const { counters } = second.network;
      expect(counters.messagesReceived - messagesReceived).toBe(1);
      expect(counters.bytesReceived - bytesReceived).toBeGreaterThan(600);
      expect(counters.bytesReceived - bytesReceived).toBeLessThan(800);
    });
  });
}
