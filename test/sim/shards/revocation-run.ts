/**
 * A user is deleted while shard 2 may be partitioned from the other shards. No node accepts the user after the reply
 * OK, and any other reply names shard 2. The seed chooses the scenario.
 */
import { Violation } from "../invariants/observer.ts";
import { saveState } from "./saved-state.ts";
import { DEFAULT_USER, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import { STALENESS_MS, type SimShards } from "./sim-shards.ts";

type Rule = "serve" | "refuse";
type Proposal = Parameters<
  NonNullable<SimShards["nodes"][number]["replica"]>["access"]["propose"]
>[0];

export const SCENARIOS = [
  "serve, connected",
  "serve, isolated",
  "refuse, connected",
  "refuse, isolated",
  "the isolated shard misses the switch to refuse",
  "the first shard is restored from before the switch to serve",
] as const;

/** @throws Violation */
export function runRevocation(seed: number): void {
  const scenario = SCENARIOS[(seed - 1) % SCENARIOS.length];
  const shards = startCluster(seed);
  const honouring = (): number =>
    shards.nodes.filter((node) => node.honouredUsers().length > 0).length;
  const added = changeUsers(shards, { kind: "set", name: "shop", rules: ["on", "nopass"] }, () => {
    if (honouring() < shards.nodes.length)
      throw new Violation("shared users", "a node lacks a new user");
  });
  expectReply(added, null);
  const isRestored = scenario.includes("restored");
  if (scenario.startsWith("refuse") || isRestored) {
    expectReply(setRule(shards, "refuse"), null);
    // Let the first shard learn that the others have the rule.
    shards.run(STALENESS_MS / 2);
  }
  const backup = saveState(shards.groups[0].leader.replica!.machine);
  if (isRestored) expectReply(setRule(shards, "serve"), null);
  const isCut = !scenario.endsWith("connected");
  if (isCut) isolate(shards, 2);
  if (scenario.includes("misses")) expectReply(setRule(shards, "refuse"), "shard 2");
  if (isRestored) {
    for (const node of shards.groups[0].nodes) node.kill();
    shards.replace(shards.groups[0], backup);
    const { clusterId } = backup.header.shard!;
    shards.until("shard 1 joins again", () =>
      shards.groups[1].nodes.every(
        ({ replica }) => replica!.machine.shards.record!.map.shards[0].clusterId !== clusterId,
      ),
    );
  }
  const deleted = changeUsers(shards, { kind: "delete", names: ["shop"] }, () => {
    if (honouring() > 0) throw new Violation("shared users", "a node honours a deleted user");
  });
  const isLacking = isCut && scenario !== "refuse, isolated";
  expectReply(deleted, isLacking ? "shard 2" : null);
  if (isLacking) {
    shards.run(2 * STALENESS_MS);
    if (servingNodes(shards, 2) < 3)
      throw new Violation("liveness", "an isolated shard has stopped serving");
  }
  shards.links.isCut = () => false;
  shards.until("the deletion everywhere", () => isLeaderIdle(shards) && honouring() === 0);
}

function expectReply(errorText: string | null, lacking: string | null): void {
  const isRight =
    lacking === null
      ? errorText === null
      : errorText?.startsWith(`INCOMPLETE the change is committed, but ${lacking} has`);
  if (isRight !== true) throw new Violation("shared users", `the reply is ${errorText ?? "OK"}`);
}

export function isolate({ links }: SimShards, shardId: number): void {
  links.isCut = (from, to) => from.startsWith(`s${shardId}`) !== to.startsWith(`s${shardId}`);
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
