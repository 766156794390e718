import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  CONTACT_TIMEOUT_MS,
  EXCHANGE_INTERVAL_MS,
  LeaderHints,
  type HintPorts,
} from "../../../src/cluster/shards/leader-hints.ts";
import { GOSSIP_OFF } from "../../../src/cluster/replica/members/gossip-view.ts";
import { LIVENESS_OFF } from "../../../src/cluster/replica/members/liveness-view.ts";
import { FakeShards, memberNamed, shardIdOf } from "./fake-shards.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts fake nodes. The letter of a name is the node's shard, and node 1 of each shard (a1, b1) is its leader in term 1. */
function start(names: readonly string[], region = "") {
  const network = new FakeShards(names);
  const beliefs = new Map(names.map((name) => [name, { leader: `${name[0]}1`, term: 1 }]));
  let seed = 1;
  const nodes = names.map((name) => {
    const belief = beliefs.get(name)!;
    const { members } = network.map.shards[shardIdOf(name)];
    const replica = {
      nodeId: name,
      term: () => belief.term,
      leaderId: () => belief.leader,
      leaderSilenceMs: () => 0,
      appliedIndex: () => 42,
      members: () =>
        members.map((member) => ({
          ...member,
          isSelf: member.name === name,
          connected: !network.dead.has(member.name),
          matchIndex: null,
        })),
      membership: { all: () => members.map(({ id }) => ({ id, tlsAddress: `${id}:6380` })) },
      gossip: GOSSIP_OFF,
      liveness: LIVENESS_OFF,
    } as unknown as HintPorts["replica"];
    const shards = network.node(name);
    const leaders: string[] = [];
    const hints = new LeaderHints({
      shards,
      replica,
      hasPlaintextPort: true,
      region,
      sharedRevisions: () => ({ first: "first", revisions: [] }),
      onNewLeader: (_shardId, leader) => void leaders.push(leader),
      nowMs: () => Date.now(),
      after: (delayMs, run) => {
        const timer = setTimeout(run, delayMs);
        return () => clearTimeout(timer);
      },
      random: () => (seed = (seed * 48_271) % 0x7fff_ffff) / 0x7fff_ffff,
    });
    return { name, shards, hints, leaders };
  });
  const node = (name: string) => nodes.find((each) => each.name === name)!;
  const round = (milliseconds = 5): void => {
    for (const { hints } of nodes) hints.check();
    vi.advanceTimersByTime(milliseconds);
  };
  const elect = (leader: string, term: number, believers: readonly string[]): void => {
    for (const name of believers) Object.assign(beliefs.get(name)!, { leader, term });
  };
  const masterOf = (shardId: number, at: string): string =>
    node(at).hints.statusOf(shardId).nodes[0].name;
  return { network, nodes, node, round, elect, masterOf };
}

const SIX = ["a1", "a2", "a3", "b1", "b2", "b3"];

describe("hints about the leader of each shard", () => {
  it("come from the slot map at first, and later include the addresses that the map lacks", () => {
    const { node, round } = start(["a1", "b1"]);
    expect(node("a1").hints.statusOf(1)).toMatchObject({
      isInContact: false,
      nodes: [{ clientAddress: "host:7011", tlsAddress: null, isUp: false }],
    });
    round();
    expect(node("a1").hints.statusOf(1)).toMatchObject({
      term: 1,
      isInContact: true,
      nodes: [{ name: "b1", tlsAddress: "b1:6380", isUp: true, appliedIndex: 42 }],
    });
    expect(node("a1").hints.statusOf(7).nodes).toEqual([]);
  });

  it("reach a node within one round trip of its start if the node has a region, even when most members of the other shard are down", () => {
    const { network, node } = start([...SIX, "b4", "b5", "b6"], "west");
    for (const name of ["b2", "b3", "b4", "b5", "b6"]) network.dead.add(name);
    for (const name of ["a2", "a3"]) node(name).hints.check();
    vi.advanceTimersByTime(5);
    for (const name of ["a2", "a3"]) expect(node(name).hints.statusOf(1).isInContact).toBe(true);
  });

  it("reach all nodes at once from a new leader, and a deposed leader cannot override them", () => {
    const { node, round, elect, masterOf } = start(SIX);
    round();
    elect("b3", 2, ["b2", "b3"]);
    for (let step = 0; step < 20; step++) {
      round(step === 0 ? 5 : EXCHANGE_INTERVAL_MS);
      expect(["a1", "a2", "a3"].map((name) => masterOf(1, name))).toEqual(["b3", "b3", "b3"]);
    }
    expect(node("a2").leaders).toEqual(["b1", "b3"]);
  });

  it("spread by gossip to a node that missed the announcement", () => {
    const { network, round, elect, masterOf } = start(SIX);
    round();
    network.dead.add("a2");
    elect("b2", 2, ["b1", "b2", "b3"]);
    round();
    expect(masterOf(1, "a2")).toBe("b1");
    network.dead.clear();
    round(EXCHANGE_INTERVAL_MS);
    expect(masterOf(1, "a2")).toBe("b2");
  });

  it("expire when a shard has lost its leader, however often they are forwarded, and a running node of that shard is then reported as its master", () => {
    const { network, node, round, masterOf } = start([...SIX, "c1"]);
    round();
    network.dead.add("b1").add("b2");
    expect(masterOf(1, "b3")).toBe("b3");
    round(CONTACT_TIMEOUT_MS - 100);
    expect(node("a1").hints.statusOf(1).isInContact).toBe(true);
    round(200);
    expect(node("a1").hints.statusOf(1).isInContact).toBe(false);
    round(CONTACT_TIMEOUT_MS);
    expect(masterOf(1, "a1")).toBe("b3");
    expect(node("a1").hints.statusOf(2).isInContact).toBe(true);
  });

  it("keep all nodes informed about 20 shards with about one call per node per second", () => {
    const letters = "a b c d e f g h i j k l m n o p q r s t".split(" ");
    const { network, nodes, round } = start(letters.flatMap((each) => [`${each}1`, `${each}2`]));
    round();
    network.callCount = 0;
    round(20 * EXCHANGE_INTERVAL_MS);
    expect(network.callCount / 20 / nodes.length).toBeLessThan(1.2);
    for (const { hints } of nodes) {
      expect(letters.filter((_, id) => !hints.statusOf(id).isInContact)).toEqual([]);
    }
  });

  it("are ignored if they are malformed or carry another cluster ID than the slot map has for that shard", () => {
    const { node, round, masterOf } = start(["a1", "b1"]);
    round();
    const [valid] = node("b1").hints.statusOf(1).nodes;
    const hint = {
      shardId: 1,
      clusterId: "c1",
      term: 9,
      ageMs: 0,
      nodes: [{ ...valid, name: "x" }],
    };
    const send = (body: unknown): void => {
      const call = { kind: "hints", body, timeoutMs: 100 };
      node("b1").shards.calls.callMember(0, memberNamed("a1"), call, () => undefined);
      round();
    };
    send(null);
    send([null, 5, { ...hint, nodes: [] }, { ...hint, clusterId: "restored" }]);
    send([{ ...hint, ageMs: Number.NaN }]);
    send([{ ...hint, nodes: [{ ...hint.nodes[0], clientAddress: "host:1\r\n+OK" }] }]);
    expect(masterOf(1, "a1")).toBe("b1");
    send([hint]);
    expect(masterOf(1, "a1")).toBe("x");
  });

  it("use no timer in an unsharded cluster or after the hint exchange has been stopped", () => {
    const { node, round } = start(["a1", "b1"]);
    node("a1").shards.slots.restore(null);
    round();
    expect(vi.getTimerCount()).toBe(1);
    node("b1").hints.stop();
    round();
    expect(vi.getTimerCount()).toBe(0);
  });
});
