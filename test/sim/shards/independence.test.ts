/**
 * Tests how a shard behaves when it cannot reach the other shards, and how the first shard, which keeps the slot map and the users,
 * reports that.
 */
import {
  BEHIND_AFTER_MS,
  FIRST_CONTACT_MS,
  INCOMPLETE_AFTER_MS,
  OUT_OF_CONTACT_WAIT_MS,
  type ShardService,
} from "@ferrite/node/simulation";
import { expect, it } from "vitest";
import type { SimNode } from "../world/sim-node.ts";
import { ClusterClient } from "./cluster-client.ts";
import { simulateRevocation } from "./move-run.ts";
import {
  changeMap,
  changeUsers,
  isolate,
  isolateNodes,
  replyOf,
  restart,
  servesKeys,
  servingNodes,
  setRule,
} from "./revocation-run.ts";
import { SCENARIOS, seedOfScenario } from "./revocation-scenarios.ts";
import { saveState } from "./saved-state.ts";
import { DEFAULT_USER, firstMap, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import { STALENESS_MS, type SimShards } from "./sim-shards.ts";

const NEW_USER = { kind: "set", name: "shop", rules: ["on", "nopass"] } as const;

function isExcluded({ replica }: SimNode): boolean {
  return replica?.machine.shards.record?.excludedIndex !== undefined;
}

function startWithServe(seed: number): SimShards {
  const shards = startCluster(seed);
  expect(setRule(shards, "serve")).toBeNull();
  return shards;
}

function firstService(shards: SimShards): ShardService {
  return shards.services.get(shards.groups[0].leader)!;
}

it.each(SCENARIOS)(
  "no shard authenticates a user once the user's deletion is acknowledged: %s",
  (scenario) => {
    const rounds = scenario.endsWith("at random") ? 8 : 1;
    for (let round = 0; round < rounds; round++) {
      expect(simulateRevocation(seedOfScenario(scenario) + round * SCENARIOS.length)).toEqual([]);
    }
  },
  300_000,
);

it("the other shards serve without interruption when the first shard stops replying", () => {
  const shards = startCluster(11);
  isolate(shards, 0);
  for (let check = 0; check < 200; check++) {
    shards.run(STALENESS_MS / 50);
    expect([servingNodes(shards, 1), servingNodes(shards, 2)]).toEqual([3, 3]);
  }
  restart([...shards.groups[1].nodes, ...shards.groups[2].nodes]);
  shards.until("the restart", () => servingNodes(shards, 1) + servingNodes(shards, 2) === 6);
});

it("the first shard, when isolated from a majority of the shards, fails its majority check but still accepts a change of the slot map", () => {
  const shards = startCluster(12);
  isolate(shards, 0);
  shards.run(STALENESS_MS);
  expect(replyOf(shards, (done) => firstService(shards).confirmMajority(done))).toMatch(
    /^CLUSTERDOWN .* majority of the shards/,
  );
  expect(firstService(shards).isMinority).toBe(true);
  changeMap(shards, { kind: "add", id: 1, names: ["s1n1"] });
  isolate(shards, 2);
  shards.until("the majority", () => !firstService(shards).isMinority);
});

it("when the two shards of a cluster are partitioned from each other, the first shard keeps serving and the second stops", () => {
  const shards = startCluster(13, 2);
  isolate(shards, 1);
  shards.run(STALENESS_MS);
  expect(shards.nodes.map((node) => servesKeys(shards, node))).toEqual([
    true,
    true,
    true,
    false,
    false,
    false,
  ]);
});

it("a first shard that is restored from a backup waits before it serves, so that its isolated former Raft group has time to stop", () => {
  const shards = startCluster(14);
  const former = shards.groups[0];
  const backup = saveState(former.leader.replica!.machine);
  const [lost, ...others] = former.nodes;
  lost.kill();
  shards.run(STALENESS_MS / 2);
  expect(others.map((node) => servesKeys(shards, node))).toEqual([true, true]);
  isolateNodes(shards, others);
  shards.replace(former, backup);
  shards.until(
    "both shards join",
    () => firstMap(shards)?.shards.filter(({ repair }) => repair?.hasRejoined).length === 2,
  );
  const joinedAtMs = shards.scheduler.nowMs;
  shards.run(STALENESS_MS / 2);
  const giveUp = { kind: "repair", revision: firstMap(shards)!.revision } as const;
  expect(
    replyOf(shards, (done) => firstService(shards).change(giveUp, DEFAULT_USER, done)),
  ).toContain("is about to report");
  shards.until("the repair", () => isLeaderIdle(shards));
  expect(shards.scheduler.nowMs - joinedAtMs).toBeGreaterThan(STALENESS_MS);
  shards.links.isCut = () => false;
  shards.run(STALENESS_MS);
  expect(others.map((node) => servesKeys(shards, node))).toEqual([false, false]);
});

it("a first shard that is restored from a backup claims no slots while it cannot reach a shard that owned none at the time of the backup", () => {
  const shards = startCluster(15, 2);
  const move = (slots: SimShards["groups"][number]["owned"], to: number): void => {
    changeMap(shards, { kind: "move", slots, to });
    shards.until("the move", () => isLeaderIdle(shards));
  };
  const slots = shards.groups[1].owned;
  move(slots, 0);
  const backup = saveState(shards.groups[0].leader.replica!.machine);
  move(slots, 1);
  const client = new ClusterClient(shards);
  client.ask("SET", "{a}old", "1");
  for (const node of shards.nodes) node.kill();
  shards.replace(shards.groups[0], backup);
  shards.run(15_000);
  expect(shards.groups[0].owned).toEqual([]);
  for (const node of shards.groups[1].nodes) node.start();
  shards.until("the repair", () => isLeaderIdle(shards));
  expect(shards.groups[1].owned).toEqual(slots);
  expect(saveState(shards.groups[1].leader.replica!.machine).keys.has("{a}old")).toBe(true);
});

it("a shard that was dropped from the slot map after a restore of the first shard regains its slots only when an operator adds it again", () => {
  const shards = startCluster(16);
  const [first, , absent] = shards.groups;
  const backup = saveState(first.leader.replica!.machine);
  for (const node of [...first.nodes, ...absent.nodes]) node.kill();
  // Tell the simulation's checks that the absent shard will lose its slots, although that shard's own Raft log still says that it
  // owns them.
  const slots = absent.owned;
  absent.owned = [];
  shards.groups.pop();
  shards.replace(first, backup);
  const awaited = (): unknown =>
    firstMap(shards)
      ?.shards.filter(({ repair }) => repair?.claims === null)
      .map(({ id }) => id)
      .join();
  shards.until("shard 1 reports", () => awaited() === "2");
  changeMap(shards, { kind: "repair", revision: firstMap(shards)!.revision });
  shards.until("the adoption", () => isLeaderIdle(shards));
  new ClusterClient(shards).ask("SET", "{a}new", "1");
  for (const node of absent.nodes) node.start();
  shards.run(3 * STALENESS_MS);
  expect(shards.services.get(absent.leader)!.problem).toContain("may have taken writes for them");
  expect(absent.nodes.filter((node) => servesKeys(shards, node))).toEqual([]);
  expect(firstMap(shards)!.shards).toHaveLength(2);
  changeMap(shards, { kind: "add", id: 2, names: absent.nodes.map(({ member }) => member.name) });
  shards.until("its return", () => String(firstMap(shards)!.shards.at(2)?.slots) === String(slots));
});

it("a shard with a quorum serves without the first shard, even after a restart", () => {
  const shards = startCluster(1);
  const [first, second] = shards.groups;
  for (const node of first.nodes) node.kill();
  shards.run(2 * STALENESS_MS);
  expect(servingNodes(shards, 1)).toBe(3);
  restart(second.nodes);
  shards.until("the restart", () => servingNodes(shards, 1) === 3);
  for (const node of second.nodes.slice(1)) node.kill();
  shards.run(STALENESS_MS);
  expect(servingNodes(shards, 1)).toBe(0);
});

it("with acl-isolated-shards serve, a restarted shard waits only briefly for an unreachable first shard", () => {
  const shards = startWithServe(8);
  isolate(shards, 2);
  restart(shards.groups[2].nodes);
  shards.run(FIRST_CONTACT_MS);
  expect(servingNodes(shards, 2)).toBe(0);
  shards.until("the restart", () => servingNodes(shards, 2) === 3, 2 * FIRST_CONTACT_MS);
});

it("with acl-isolated-shards serve, a shard's Raft group that was replaced while isolated stops serving once it reaches the first shard", () => {
  const shards = startWithServe(9);
  const former = shards.groups[2];
  const backup = saveState(former.leader.replica!.machine);
  const [lost, ...others] = former.nodes;
  lost.kill();
  isolateNodes(shards, others);
  shards.replace(former, backup);
  changeMap(shards, { kind: "add", id: 2, names: [lost.member.name] });
  shards.until("the replacement", () => servingNodes(shards, 2) === 1 && isLeaderIdle(shards));
  shards.run(STALENESS_MS);
  const refusals = (): unknown[] =>
    others.map(({ replica }) => replica!.access.credentialsRefusal()?.split(" ")[0]);
  expect(refusals()).toEqual([undefined, undefined]);
  shards.links.isCut = () => false;
  shards.until("the exclusion", () => others.every(isExcluded));
  expect(refusals()).toEqual(["CLUSTERDOWN", "CLUSTERDOWN"]);
});

it("a shard keeps serving although a restored first shard refuses it, if the restored slot map lacks a majority of the shards", () => {
  const shards = startCluster(10);
  const [first, second] = shards.groups;
  const state = saveState(first.leader.replica!.machine);
  const record = state.header.shard!;
  const map = { ...record.map, nextMoveId: 1, shards: record.map.shards.slice(0, 1) };
  for (const node of first.nodes) node.kill();
  shards.links.hasJoinToken = false;
  shards.replace(first, { ...state, header: { ...state.header, shard: { ...record, map } } });
  const service = shards.services.get(second.leader)!;
  shards.until("the refusal", () => service.problem?.includes("has not invited") === true);
  for (let check = 0; check < 20; check++) {
    shards.run(STALENESS_MS / 10);
    expect(service.problem).toContain("has not invited");
  }
  expect(servingNodes(shards, 1)).toBe(3);
});

it("with acl-isolated-shards serve, an isolated shard keeps serving but stops accepting a user that expires", () => {
  const shards = startWithServe(2);
  const { leader } = shards.groups[2];
  const rules = [
    "on",
    "nopass",
    `expire-at=${Math.ceil(leader.replica!.logicalNowMs() / 1000) + 2}`,
  ];
  expect(changeUsers(shards, { ...NEW_USER, rules })).toBeNull();
  isolate(shards, 2);
  expect(leader.acceptedUsers()).toHaveLength(1);
  shards.run(2 * STALENESS_MS);
  expect([servingNodes(shards, 2), leader.acceptedUsers()]).toEqual([3, []]);
});

it("with acl-isolated-shards serve, an ACL change waits only briefly for an isolated shard, which is reported as behind until it returns", () => {
  const shards = startWithServe(3);
  const behind = (): unknown => shards.services.get(shards.groups[0].leader)!.shardsBehind;
  const waitedMs = (): number => {
    const startMs = shards.scheduler.nowMs;
    expect(changeUsers(shards, NEW_USER)).toMatch(/^INCOMPLETE .* shard 2 has/);
    return shards.scheduler.nowMs - startMs;
  };
  shards.run(2000);
  isolate(shards, 2);
  expect(behind()).toEqual([]);
  expect(waitedMs() / INCOMPLETE_AFTER_MS).toBeCloseTo(1, 1);
  shards.run(BEHIND_AFTER_MS + 1000);
  expect(behind()).toEqual([2]);
  expect(waitedMs() / OUT_OF_CONTACT_WAIT_MS).toBeCloseTo(1, 0);
  restart(shards.groups[0].nodes);
  shards.run(BEHIND_AFTER_MS + 3000);
  expect(behind()).toEqual([2]);
  shards.links.isCut = () => false;
  shards.until("shard 2 catches up", () => String(behind()) === "");
  expect(shards.groups[2].leader.acceptedUsers()).toHaveLength(1);
});

it("a restarted first shard still knows that an isolated shard stops serving, so an ACL change succeeds without that shard", () => {
  const shards = startCluster(4);
  shards.run(STALENESS_MS);
  isolate(shards, 2);
  restart(shards.groups[0].nodes);
  shards.run(STALENESS_MS);
  expect(changeUsers(shards, NEW_USER)).toBeNull();
  expect(servingNodes(shards, 2)).toBe(0);
});

it("a shard's former Raft group serves no client when it returns after being replaced, even after a restart without the first shard", () => {
  const shards = startCluster(5);
  const [first, , former] = shards.groups;
  const backup = saveState(former.leader.replica!.machine);
  const serving = (): number =>
    former.nodes.filter(({ replica }) => replica?.access.credentialsRefusal() === null).length;
  for (const node of former.nodes) node.kill();
  shards.replace(former, backup);
  shards.run(2 * STALENESS_MS);
  expect(servingNodes(shards, 2), "a restored group that has not joined").toBe(0);
  changeMap(shards, { kind: "add", id: 2, names: ["s2n1"] });
  shards.until("the replacement", () => servingNodes(shards, 2) === 1 && isLeaderIdle(shards));
  const returning = former.nodes.slice(1);
  for (const node of returning) node.start();
  shards.until("the exclusion", () => serving() > 0 || returning.every(isExcluded));
  expect(serving()).toBe(0);
  for (const node of first.nodes) node.kill();
  restart(returning);
  shards.run(2 * STALENESS_MS);
  expect(serving()).toBe(0);
});

it("a removed shard stops serving, and keeps reporting that it was removed although one node of the first shard is down", () => {
  const shards = startCluster(6);
  const [first, , removed] = shards.groups;
  changeMap(shards, { kind: "remove", id: 2 });
  shards.until("the removal", () => firstMap(shards)!.shards.length === 2);
  first.nodes.find((node) => node !== first.leader)!.kill();
  shards.run(2 * STALENESS_MS);
  expect(servingNodes(shards, 2)).toBe(0);
  for (let check = 0; check < 20; check++) {
    shards.run(70);
    expect(shards.services.get(removed.leader)!.problem).toMatch(
      /^EXCLUDED this shard was removed/,
    );
  }
});

it("a call to another shard returns one member's error reply rather than the connection failures of the others", () => {
  const shards = startCluster(7);
  for (const node of shards.groups[2].nodes.slice(1)) node.kill();
  shards.services.get(shards.groups[2].nodes[0])!.stop();
  const { calls } = shards.services.get(shards.groups[1].leader)!;
  const call = { kind: "hints", body: [], timeoutMs: 1000 };
  for (const name of ["s2n1", "s2n2", "s2n3"]) {
    calls.prefer(2, name);
    const reply = replyOf(shards, (done) =>
      calls.call(2, call, (outcome) => done(outcome.ok ? null : outcome.errorText)),
    );
    expect(reply).toBe("CLUSTERDOWN the node is starting or stopping");
  }
});
