/**
 * A user is deleted while shards are partitioned. `SimShards` checks that no node accepts the user after the reply OK, and each
 * scenario checks the reply and which shards keep serving. The seed chooses the scenario.
 */
import type { ShardChange } from "@ferrite/node/simulation";
import { Violation } from "../invariants/observer.ts";
import type { SimNode } from "../world/sim-node.ts";
import { SCENARIOS, type Scenario } from "./revocation-scenarios.ts";
import { saveState } from "./saved-state.ts";
import { DEFAULT_USER, firstMap, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import { STALENESS_MS, type SimShards } from "./sim-shards.ts";

type Rule = "serve" | "majority";
type Proposal = Parameters<
  NonNullable<SimShards["nodes"][number]["replica"]>["access"]["propose"]
>[0];

const RUNS: Record<Scenario, (shards: SimShards) => void> = {
  "all shards are connected": (shards) => deleteUser(shards, null),
  "a shard is isolated and restarts": (shards) => {
    isolate(shards, 2);
    deleteUser(shards, null);
    restart(shards.groups[2].nodes);
    expectServing(shards, [0, 1]);
  },
  "a shard reaches only a shard other than the first": (shards) => {
    shards.links.isCut = (from, to) =>
      [from, to].map(shardOfNode).toSorted(byValue).join() === "0,2";
    deleteUser(shards, null);
    expectServing(shards, [0, 1, 2]);
  },
  "the first shard is isolated": (shards) => {
    isolate(shards, 0);
    deleteUser(shards, "shards 1, 2");
    expectServing(shards, [1, 2]);
  },
  "the change reaches a majority late": (shards) => {
    isolate(shards, 0);
    shards.scheduler.after(STALENESS_MS / 2, () => isolate(shards, 2));
    deleteUser(shards, null);
  },
  "an isolated shard follows serve": (shards) => {
    switchRule(shards, "serve");
    isolate(shards, 2);
    deleteUser(shards, "shard 2");
    expectServing(shards, [0, 1, 2]);
  },
  "an isolated shard misses the switch from serve": (shards) => {
    switchRule(shards, "serve");
    isolate(shards, 2);
    expectReply(setRule(shards, "majority"), "shard 2");
    deleteUser(shards, "shard 2");
  },
  "the first shard is restored from before the switch to serve": (shards) => {
    const backup = saveState(shards.groups[0].leader.replica!.machine);
    switchRule(shards, "serve");
    isolate(shards, 2);
    for (const node of shards.groups[0].nodes) node.kill();
    shards.replace(shards.groups[0], backup);
    const { clusterId } = backup.header.shard!;
    shards.until("shard 1 joins again", () =>
      shards.groups[1].nodes.every(
        ({ replica }) => replica!.machine.shards.record!.map.shards[0].clusterId !== clusterId,
      ),
    );
    deleteUser(shards, "shard 2");
  },
  "a shard is replaced while it is isolated": (shards) => {
    const former = shards.groups[2];
    const backup = saveState(former.leader.replica!.machine);
    const [lost, ...others] = former.nodes;
    lost.kill();
    shards.run(STALENESS_MS / 2);
    isolateNodes(shards, others);
    shards.replace(former, backup);
    changeMap(shards, { kind: "add", id: 2, names: [lost.member.name] });
    shards.until("the replacement", () => isLeaderIdle(shards));
    deleteUser(shards, null);
  },
  "two of five shards are isolated together": (shards) => {
    isolate(shards, 3, 4);
    deleteUser(shards, null);
    expectServing(shards, [0, 1, 2]);
  },
  "the first of five shards reaches only one other": (shards) => {
    isolate(shards, 0, 1);
    deleteUser(shards, "shards 2, 3, 4");
    expectServing(shards, [2, 3, 4]);
  },
  "two of five shards miss that they are no longer a majority": (shards) => {
    for (const id of [3, 4]) {
      changeMap(shards, { kind: "move", slots: shards.groups[id].owned, to: 0 });
      shards.until("the move", () => isLeaderIdle(shards));
    }
    shards.run(STALENESS_MS);
    isolate(shards, 1, 2);
    for (const id of [3, 4]) {
      changeMap(shards, { kind: "move", slots: [[id, id]], to: id });
      shards.until("the move", () => firstMap(shards)!.shards[id].slots.length > 0);
    }
    deleteUser(shards, "shards 1, 2");
  },
  "links between five shards fail at random": (shards) => {
    const { prng, scheduler, links } = shards;
    const endMs = scheduler.nowMs + 5 * STALENESS_MS;
    const change = (): void => {
      if (scheduler.nowMs >= endMs) return;
      const isCut = Array.from({ length: 25 }, () => prng.next() < 0.3);
      links.isCut = (from, to) => isCut[5 * shardOfNode(from) + shardOfNode(to)];
      scheduler.after(prng.next() * 2 * STALENESS_MS, change);
    };
    change();
    shards.run(prng.next() * STALENESS_MS);
    deleteUser(shards, undefined);
    shards.run(Math.max(endMs - scheduler.nowMs, 1));
  },
};

/** @throws Violation */
export function runRevocation(seed: number): void {
  const scenario = SCENARIOS[(seed - 1) % SCENARIOS.length];
  const shards = startCluster(seed, scenario.includes("five shards") ? 5 : 3);
  const accepting = (): number =>
    shards.nodes.filter((node) => node.acceptedUsers().length > 0).length;
  const added = changeUsers(shards, { kind: "set", name: "shop", rules: ["on", "nopass"] }, () => {
    if (accepting() < shards.nodes.length)
      throw new Violation("shared users", "a node lacks a new user");
  });
  expectReply(added, null);
  RUNS[scenario](shards);
  shards.links.isCut = () => false;
  shards.until("the deletion everywhere", () => isLeaderIdle(shards) && accepting() === 0);
}

/**
 * `lacking` names the shards that the reply must report as not having the deletion. It is null if the reply must be OK, and
 * undefined if any reply is allowed.
 */
function deleteUser(shards: SimShards, lacking: string | null | undefined): void {
  const { replica } = shards.prng.pick(shards.groups[0].nodes);
  const reply = replyOf(shards, (done) =>
    replica!.access.propose({ kind: "delete", names: ["shop"] }, 0, (outcome) => {
      if (outcome.ok) shards.deletedUsers.add("shop");
      shards.checkDeletedUsers();
      done(outcome.ok ? null : outcome.errorText);
    }),
  );
  if (lacking !== undefined) expectReply(reply, lacking);
}

function expectReply(errorText: string | null, lacking: string | null): void {
  const isRight =
    lacking === null
      ? errorText === null
      : errorText?.startsWith(`INCOMPLETE the change is committed, but ${lacking} ha`);
  if (isRight !== true) throw new Violation("shared users", `the reply is ${errorText ?? "OK"}`);
}

/** After the staleness limit, all nodes of these shards serve keys, and no other node does. */
function expectServing(shards: SimShards, shardIds: readonly number[]): void {
  shards.run(3 * STALENESS_MS);
  for (const node of shards.nodes) {
    const { name } = node.member;
    if (servesKeys(shards, node) === shardIds.includes(shardOfNode(name))) continue;
    throw new Violation(
      "liveness",
      `${name} ${servesKeys(shards, node) ? "serves" : "has stopped"}`,
    );
  }
}

export function servesKeys({ services }: SimShards, node: SimNode): boolean {
  return node.replica?.access.credentialsRefusal() === null && !services.get(node)!.isMinority;
}

function switchRule(shards: SimShards, rule: Rule): void {
  expectReply(setRule(shards, rule), null);
}

const shardOfNode = (name: string): number => Number(name[1]);
const byValue = (one: number, other: number): number => one - other;

/** Cuts the links between these shards and the others. */
export function isolate({ links }: SimShards, ...shardIds: readonly number[]): void {
  links.isCut = (from, to) =>
    shardIds.includes(shardOfNode(from)) !== shardIds.includes(shardOfNode(to));
}

export function isolateNodes({ links }: SimShards, nodes: readonly SimNode[]): void {
  const names = new Set(nodes.map(({ member }) => member.name));
  links.isCut = (from, to) => names.has(from) || names.has(to);
}

export function restart(nodes: readonly SimNode[]): void {
  for (const node of nodes) node.kill();
  for (const node of nodes) node.start();
}

export function changeMap(shards: SimShards, change: ShardChange): void {
  const first = shards.services.get(shards.groups[0].leader)!;
  const errorText = replyOf(shards, (done) => first.change(change, DEFAULT_USER, done));
  if (errorText !== null) throw new Violation("liveness", `the map is unchanged: ${errorText}`);
}

export function servingNodes({ groups }: SimShards, shardId: number): number {
  return groups[shardId].nodes.filter(
    ({ replica }) => replica?.access.credentialsRefusal() === null,
  ).length;
}

/** Runs a change until its reply, which is null for OK. */
export function replyOf(
  shards: SimShards,
  start: (done: (errorText: string | null) => void) => void,
): string | null {
  const replies: (string | null)[] = [];
  start((errorText) => replies.push(errorText));
  shards.until("the reply", () => replies.length > 0);
  return replies[0];
}

/** Proposes the change at a random node of shard 0 or 1. `atOk` runs at the moment of the reply OK. */
export function changeUsers(
  shards: SimShards,
  proposal: Proposal,
  atOk?: () => void,
): string | null {
  const { replica } = shards.prng.pick([...shards.groups[0].nodes, ...shards.groups[1].nodes]);
  return replyOf(shards, (done) =>
    replica!.access.propose(proposal, 0, (outcome) => {
      if (outcome.ok) atOk?.();
      done(outcome.ok ? null : outcome.errorText);
    }),
  );
}

export function setRule(shards: SimShards, rule: Rule): string | null {
  const service = shards.services.get(shards.groups[1].leader)!;
  return replyOf(shards, (done) =>
    service.changeSettings([["isolatedShards", rule]], DEFAULT_USER, done),
  );
}
