/** Decides from the states of the standby nodes how they are promoted, and describes that. It has no I/O. */
import {
  isOrderedSource,
  missingVoters,
  type NodeState,
  type PlannedShard,
  type PromotionPlan,
  type Survey,
} from "@ferrite/node";
import { refusal } from "../errors.ts";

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
