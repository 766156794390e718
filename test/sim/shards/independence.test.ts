/** How a shard behaves without the first shard, and how the first shard reports it. */
import {
  BEHIND_AFTER_MS,
  FIRST_CONTACT_MS,
  INCOMPLETE_AFTER_MS,
  OUT_OF_CONTACT_WAIT_MS,
  type ShardChange,
} from "@ferrite/node/simulation";
import { expect, it } from "vitest";
import type { SimNode } from "../world/sim-node.ts";
import { changeUsers, isolate, replyOf, servingNodes, setRule } from "./revocation-run.ts";
import { saveState } from "./saved-state.ts";
import { DEFAULT_USER, firstMap, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import { STALENESS_MS, type SimShards } from "./sim-shards.ts";

const NEW_USER = { kind: "set", name: "shop", rules: ["on", "nopass"] } as const;

function isExcluded({ replica }: SimNode): boolean {
  return replica?.machine.shards.record?.excludedIndex !== undefined;
}

function restart(nodes: readonly SimNode[]): void {
  for (const node of nodes) node.kill();
  for (const node of nodes) node.start();
}

function changeMap(shards: SimShards, change: ShardChange): void {
  const first = shards.services.get(shards.groups[0].leader)!;
  expect(replyOf(shards, (done) => first.change(change, DEFAULT_USER, done))).toBeNull();
}

it("a shard serves without the first one, also after a restart, but only with its own quorum", () => {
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

it("a restarted shard waits only briefly for a first shard that does not reply", () => {
  const shards = startCluster(8);
  isolate(shards, 2);
  restart(shards.groups[2].nodes);
  shards.run(FIRST_CONTACT_MS);
  expect(servingNodes(shards, 2)).toBe(0);
  shards.until("the restart", () => servingNodes(shards, 2) === 3, 2 * FIRST_CONTACT_MS);
});

it("a group that was replaced while it was isolated stops as soon as it reaches the first shard", () => {
  const shards = startCluster(9);
  const former = shards.groups[2];
  const backup = saveState(former.leader.replica!.machine);
  const [lost, ...others] = former.nodes;
  lost.kill();
  const isFormer = (name: string): boolean => others.some(({ member }) => member.name === name);
  shards.links.isCut = (from, to) => isFormer(from) || isFormer(to);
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

it("a restored first shard that does not know a shard yet does not stop it", () => {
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
  for (let look = 0; look < 20; look++) {
    shards.run(STALENESS_MS / 10);
    expect(service.problem).toContain("has not invited");
  }
  expect(servingNodes(shards, 1)).toBe(3);
});

it("a user expires on an isolated shard", () => {
  const shards = startCluster(2);
  const { leader } = shards.groups[2];
  const rules = [
    "on",
    "nopass",
    `expire-at=${Math.ceil(leader.replica!.logicalNowMs() / 1000) + 2}`,
  ];
  expect(changeUsers(shards, { ...NEW_USER, rules })).toBeNull();
  isolate(shards, 2);
  expect(leader.honouredUsers()).toHaveLength(1);
  shards.run(2 * STALENESS_MS);
  expect([servingNodes(shards, 2), leader.honouredUsers()]).toEqual([3, []]);
});

it("a change waits only briefly for an isolated shard, which is reported as behind until it returns", () => {
  const shards = startCluster(3);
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
  expect(shards.groups[2].leader.honouredUsers()).toHaveLength(1);
});

it("the first shard remembers across a restart which shards refuse clients when isolated", () => {
  const shards = startCluster(4);
  expect(setRule(shards, "refuse")).toBeNull();
  shards.run(STALENESS_MS);
  isolate(shards, 2);
  restart(shards.groups[0].nodes);
  shards.run(STALENESS_MS);
  expect(changeUsers(shards, NEW_USER)).toBeNull();
  expect(servingNodes(shards, 2)).toBe(0);
});

it("a replaced group that returns serves no client, also after another restart without the first shard", () => {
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

it("a removed shard stops serving, and reports the refusal although other nodes of the first shard are down", () => {
  const shards = startCluster(6);
  const [first, , removed] = shards.groups;
  changeMap(shards, { kind: "remove", id: 2 });
  shards.until("the removal", () => firstMap(shards)!.shards.length === 2);
  first.nodes.find((node) => node !== first.leader)!.kill();
  shards.run(2 * STALENESS_MS);
  expect(servingNodes(shards, 2)).toBe(0);
  for (let look = 0; look < 20; look++) {
    shards.run(70);
    expect(shards.services.get(removed.leader)!.problem).toMatch(
      /^EXCLUDED this shard was removed/,
    );
  }
});

it("a call reports the reply of one member instead of the failed connections to the others", () => {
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
