/** `ferrite standby promote`: surveys the standby nodes, has the operator confirm the plan, and waits for the new cluster. */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  LEADER_SILENCE_MS,
  requestPromotion,
  isOrderedSource,
  missingVoters,
  type NodeState,
  type PromotionPlan,
  type Survey,
  type PlannedShard,
} from "@ferrite/node";
import { confirmClusterId } from "../backup/recover-command.ts";
import { CliError, refusal } from "../errors.ts";
import { readSettings } from "../start/given-settings.ts";
import type { World } from "../world.ts";

const FIRST_SHARD = 0;

/**
 * Continues an interrupted promotion, and otherwise plans one with the ID `newId`. The sources repeat these checks, but
 * only the command sees all shards before the first one changes. @throws CliError
 */
export function planPromotion(
  { states }: Survey,
  givenUp: readonly string[],
  newId: string,
): PromotionPlan {
  const [self] = states;
  const { region } = self;
  if (isVoter(self) && !hasLeft(self)) throw refusal(`${self.name} is a voter, not a standby`);
  const running = states.find((state) => givenUp.includes(state.name) && isOrderedSource(state));
  if (running !== undefined) {
    throw refusal(`the source ${running.name} is running; omit --without, or stop it first`);
  }
  const left = states.filter(hasLeft);
  const without = [...new Set([...givenUp, ...left.flatMap(({ plan }) => plan!.without)])];
  const id = [...left, ...states].find(({ plan }) => plan !== null)?.plan?.id ?? newId;
  const ids = new Set([FIRST_SHARD, ...states.flatMap(shardIdsOf)]);
  const shards = [...ids]
    .toSorted((one, other) => one - other)
    .flatMap((shardId) => {
      const own = states.filter((state) => state.shardId === shardId);
      const formed = own.filter(hasLeft);
      refuseTwoClusters(formed);
      if (formed.length > 0) return formed[0].plan!.shards.filter((one) => one.id === shardId);
      refuseLivePrimary(own, region);
      const shard = planShard(own, region, without);
      if (shard === null) refuseSilentShard(shardId, states, without);
      return shard ?? [];
    });
  return { id, region, without, shards };
}

function shardIdsOf({ shardId, shards, plan }: NodeState): readonly number[] {
  return [shardId, ...[...shards, ...(plan?.shards ?? [])].map(({ id }) => id)];
}

/** Whether the node has followed its order into a new cluster. */
function hasLeft({ plan, genesis }: NodeState): boolean {
  return plan?.shards.every(({ clusterId }) => clusterId !== genesis.clusterId) ?? false;
}

function refuseLivePrimary(states: readonly NodeState[], region: string): void {
  const advice = `use \`ferrite standby switch ${region}\`, which loses nothing, or stop the old members first`;
  const voter = states.find(isVoter);
  if (voter !== undefined) throw refusal(`the voter ${voter.name} is running; ${advice}`);
  const following = states.find(({ hasLeader }) => hasLeader);
  if (following !== undefined) throw refusal(`${following.name} still has a leader; ${advice}`);
}

/** Returns null if no node of the shard responds in the region. */
function planShard(
  responding: readonly NodeState[],
  region: string,
  without: readonly string[],
): PlannedShard | null {
  const isKept = ({ name }: { readonly name: string }): boolean => !without.includes(name);
  const present = responding.filter(isKept);
  const states = present.filter((state) => state.region === region);
  const source =
    states.find(isOrderedSource) ??
    states
      .toSorted(
        (a, b) =>
          Number(a.isIncomplete) - Number(b.isIncomplete) || b.term - a.term || b.index - a.index,
      )
      .at(0);
  if (source === undefined) return null;
  refuseTwoClusters(present);
  const { clusterId } = source.genesis;
  const names = present.map(({ name }) => name);
  const earlier = present
    .flatMap(({ plan }) => plan?.shards.find((shard) => shard.clusterId === clusterId) ?? [])
    .find((shard) => !names.includes(shard.source) && !without.includes(shard.source));
  if (earlier !== undefined) {
    throw refusal(
      `the source ${earlier.source} does not respond, and may be forming the new cluster; run the ` +
        `command again once it has started, or keep it stopped and add --without ${earlier.source}`,
    );
  }
  const missing = missingVoters(source.electorate, names, without);
  if (missing.length > 0) {
    const count = `only ${names.length} of ${source.electorate.length} standby nodes respond`;
    throw refusal(`${count}, and a promotion needs a majority; ${startOrGiveUp(missing)}`);
  }
  const known = [...states.flatMap(({ standbys }) => standbys), ...states].filter(isKept);
  const elsewhere = present.filter((state) => state.region !== region).map(({ name }) => name);
  const nodes = new Map(known.map(({ name, peerAddress }) => [name, { name, peerAddress }]));
  const sorted = [...nodes.values()]
    .filter(({ name }) => !elsewhere.includes(name))
    .toSorted((a, b) => a.name.localeCompare(b.name));
  return { id: source.shardId, clusterId, source: source.name, nodes: sorted };
}

/** The slot map does not say which members are standby nodes, so the operator must give up all of them. */
function refuseSilentShard(
  id: number,
  states: readonly NodeState[],
  without: readonly string[],
): void {
  if (id === FIRST_SHARD) throw refusal("no standby node of the first shard responds");
  const names = states.flatMap(({ shards, plan }) => [
    ...(shards.find((shard) => shard.id === id)?.names ?? []),
    ...(plan?.shards.find((shard) => shard.id === id)?.nodes.map(({ name }) => name) ?? []),
  ]);
  const missing = missingVoters([...new Set(names)], [], without);
  if (missing.length === 0) return;
  throw refusal(`no standby node of shard ${id} responds; ${startOrGiveUp(missing)}`);
}

function startOrGiveUp(names: readonly string[]): string {
  return `start the absent nodes, or give them up permanently with --without ${names.join(" ")}`;
}

function refuseTwoClusters([first, ...others]: readonly NodeState[]): void {
  const foreign = others.find(({ genesis }) => genesis.clusterId !== first.genesis.clusterId);
  if (foreign === undefined) return;
  throw refusal(
    `${first.name} and ${foreign.name} belong to different clusters; stop one, and leave it out with --without`,
  );
}

/** What the operator confirms. */
export function planLines(plan: PromotionPlan, { states, silent }: Survey): readonly string[] {
  const isSharded = states.some(({ shards }) => shards.length > 0);
  const lines = [`cluster       ${plan.shards[0].clusterId}`, `region        ${plan.region}`];
  for (const { id, clusterId, source, nodes } of plan.shards) {
    if (isSharded) lines.push(`shard ${id}`);
    for (const { name } of nodes) {
      const state = states.find((one) => one.name === name);
      const reason =
        silent.find((one) => one.name === name)?.reason ?? "this node does not know it";
      const text =
        state === undefined ? `does not respond: ${reason}` : stateText(state, clusterId);
      lines.push(`${name === source ? "source " : "standby"}       ${name}: ${text}`);
    }
  }
  if (plan.without.length > 0) lines.push(`given up      ${plan.without.join(", ")}`);
  for (const id of shardsWithoutStandby(plan, states)) {
    lines.push(`lost          shard ${id}, of which no standby node responds`);
  }
  return lines;
}

export function shardsWithoutStandby(
  plan: PromotionPlan,
  states: readonly NodeState[],
): readonly number[] {
  const ids = new Set(states.flatMap(({ shards }) => shards.map(({ id }) => id)));
  return [...ids].filter((id) => !plan.shards.some((shard) => shard.id === id));
}

function stateText(state: NodeState, formerClusterId: string): string {
  if (state.genesis.clusterId !== formerClusterId) return "already in the new cluster";
  const { keys, term, index, timeMs, isIncomplete } = state;
  const text = `${keys} keys, up to term ${term}, index ${index}, last write ${new Date(timeMs).toISOString()}`;
  return isIncomplete ? `${text}; its data is incomplete` : text;
}

export function isVoter({ name, voters }: NodeState): boolean {
  return voters.includes(name);
}

/** The promotion continues after this time. Large data may take longer, because every node loads all of it. */
export const PROMOTION_WAIT_MS = 3_600_000;
const POLL_MS = 250;
const RESUME = "run the command again to continue the promotion";

export interface PromoteFlags extends Readonly<Record<string, unknown>> {
  readonly yesIGiveUpTheOtherMembers?: string;
  readonly without?: readonly string[];
}

type Ask = (plan: PromotionPlan | null) => Promise<Survey | string>;

/** @throws CliError */
export async function promoteStandby(world: World, flags: PromoteFlags): Promise<void> {
  const { config } = readSettings(world, flags);
  const ask: Ask = (plan) =>
    requestPromotion(config.dataDir, { plan }).catch((error: Error) => {
      throw new CliError("dataDirectory", error.message, { cause: error });
    });
  const { without = [], yesIGiveUpTheOtherMembers: given } = flags;
  const newId = randomUUID();
  const prepare = async (): Promise<{ survey: Survey; plan: PromotionPlan }> => {
    let survey = await ask(null);
    if (typeof survey !== "string" && survey.states.some(({ hasLeader }) => hasLeader)) {
      // The leader may have failed only a moment ago.
      await pause(LEADER_SILENCE_MS);
      survey = await ask(null);
    }
    if (typeof survey === "string")
      throw new CliError("unreachable", `nothing was changed: ${survey}`);
    return { survey, plan: planPromotion(survey, without, newId) };
  };
  const { survey, plan } = await prepare();
  for (const line of planLines(plan, survey)) world.print(line);
  await confirmClusterId(world, plan.shards[0].clusterId, given);
  // The primary region may have returned while the operator was reading.
  if (given === undefined && JSON.stringify((await prepare()).plan) !== JSON.stringify(plan)) {
    throw refusal("the standby has changed meanwhile; run the command again");
  }
  const ordered = await ask(plan);
  if (typeof ordered === "string") throw new CliError("unreachable", `${ordered}; ${RESUME}`);
  if (ordered.silent.length > 0) {
    const reasons = ordered.silent.map(
      ({ name, reason }) => `the source ${name} has not taken the order: ${reason}`,
    );
    throw new CliError("refused", `${reasons.join("; ")}; ${RESUME}`);
  }
  const hasResponded = (name: string): boolean =>
    survey.states.some((state) => state.name === name);
  const lostShards = shardsWithoutStandby(plan, survey.states);
  const states = await awaitCluster(world, ask, plan, hasResponded, lostShards.length === 0);
  const [first] = states.toSorted((one, other) => one.shardId - other.shardId);
  const voters = states.map(({ name }) => name).toSorted();
  world.print(
    `${plan.region} is the new cluster ${first.genesis.clusterId}, with the voters ${voters.join(", ")}`,
  );
  const absent = plan.shards
    .flatMap(({ nodes }) => nodes)
    .filter(({ name }) => !hasResponded(name));
  for (const { name } of absent)
    world.print(`${name} joins by itself if it starts within 24 hours`);
  const lossy = states.filter(({ loss }) => loss !== undefined);
  for (const { name, loss } of lossy) world.complain(`${name} has lost ${loss}`);
  if (lostShards.length > 0 || first.lostSlots > 0) {
    throw new CliError(
      "refused",
      "some slots have no data in this region; run `ferrite shard repair`",
    );
  }
  if (lossy.length > 0) {
    throw new CliError(
      "damaged",
      "the standby was promoted, but none of its nodes had an intact copy of some cold values",
    );
  }
}

/** Returns the states of the nodes that responded to the survey, once all of them are voters of the new cluster. @throws CliError */
async function awaitCluster(
  world: World,
  ask: Ask,
  plan: PromotionPlan,
  hasResponded: (name: string) => boolean,
  // False if a shard is lost, because the repair of the slot map then needs the operator.
  waitsForRepair: boolean,
): Promise<readonly NodeState[]> {
  const formerIds = new Set(plan.shards.map(({ clusterId }) => clusterId));
  const names = plan.shards
    .flatMap(({ nodes }) => nodes.map(({ name }) => name))
    .filter(hasResponded);
  const isServing = (state: NodeState): boolean => state.problem === null && !state.isRepairing;
  const printed = new Set<string>();
  const printOnce = (line: string): void => {
    if (!printed.has(line)) world.print(line);
    printed.add(line);
  };
  for (const endMs = Date.now() + PROMOTION_WAIT_MS; Date.now() < endMs; await pause(POLL_MS)) {
    // This node does not reply while it restarts.
    const survey = await ask(null);
    if (typeof survey === "string") {
      printOnce("waiting for this node to restart; its log shows the progress");
      continue;
    }
    for (const { name } of survey.silent.filter((one) => names.includes(one.name)))
      printOnce(`waiting for ${name} to restart; its log shows the progress`);
    const idle = survey.states.find(
      (state) =>
        state.plan === null &&
        formerIds.has(state.genesis.clusterId) &&
        plan.shards.some(({ source }) => source === state.name),
    );
    if (idle !== undefined) {
      const reason = idle.problem ?? "it was restarted";
      throw new CliError(
        "unreachable",
        `the source ${idle.name} has dropped the order (${reason}); ${RESUME}`,
      );
    }
    const voting = survey.states.filter(
      (state) =>
        names.includes(state.name) && !formerIds.has(state.genesis.clusterId) && isVoter(state),
    );
    const ready = waitsForRepair ? voting.filter(isServing) : voting;
    for (const { name } of ready)
      printOnce(`${name} ${waitsForRepair ? "serves clients" : "votes"} in the new cluster`);
    if (ready.length === names.length) return ready;
  }
  throw new CliError(
    "unreachable",
    "the promotion is not complete after an hour; `ferrite status` shows its progress",
  );
}
