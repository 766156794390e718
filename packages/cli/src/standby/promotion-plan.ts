/** Decides from the states of the standby nodes how they are promoted, and describes that. It has no I/O. */
import type { NodeState, PlannedShard, PromotionPlan, Survey } from "@ferrite/node";
import { CliError } from "../errors.ts";

const FIRST_SHARD = 0;

/** Keeps the plan of an interrupted promotion, so that no shard gets two sources. @throws CliError */
export function planPromotion({ states }: Survey, without: readonly string[]): PromotionPlan {
  const [{ region }] = states;
  const standbys = states.filter(
    (state) => state.region === region && !without.includes(state.name),
  );
  const begun = standbys.find(({ plan }) => plan !== null && mayHaveBegun(plan, states))?.plan;
  if (begun === undefined) refuseLivePrimary(states, region);
  const running = states.find((state) => without.includes(state.name) && isOrderedSource(state));
  if (running !== undefined) {
    throw refusal(`the source ${running.name} is running; omit --without, or stop it first`);
  }
  const ids = new Set([
    ...standbys.map(({ shardId }) => shardId),
    ...(begun?.shards.map(({ id }) => id) ?? []),
  ]);
  if (!ids.has(FIRST_SHARD)) throw refusal("no standby node of the first shard responds");
  const shards = [...ids]
    .toSorted((one, other) => one - other)
    .flatMap((id) => {
      const own = standbys.filter(({ shardId }) => shardId === id);
      // A node that was down may have missed a change of the source, so the new cluster's plan counts.
      const planned = (own.find(hasLeft)?.plan ?? begun)?.shards.find((shard) => shard.id === id);
      return planShard(own, planned, without) ?? [];
    });
  return { region, shards };
}

/** False if every source responds and has missed the order. Such a plan has changed nothing and may be out of date. */
function mayHaveBegun({ shards }: PromotionPlan, states: readonly NodeState[]): boolean {
  return (
    states.some(hasLeft) ||
    shards.some(({ source, clusterId }) => {
      const state = states.find(({ name }) => name === source);
      return state === undefined || isOrderedSource(state) || state.genesis.clusterId !== clusterId;
    })
  );
}

function isOrderedSource({ name, plan }: NodeState): boolean {
  return plan?.shards.some(({ source }) => source === name) ?? false;
}

/** Whether the node has followed its order into a new cluster. */
function hasLeft({ plan, genesis }: NodeState): boolean {
  return plan?.shards.every(({ clusterId }) => clusterId !== genesis.clusterId) ?? false;
}

function refuseLivePrimary(states: readonly NodeState[], region: string): void {
  const [self] = states;
  if (isVoter(self)) throw refusal(`${self.name} is a voter, not a standby`);
  const advice = `use \`ferrite standby switch ${region}\`, which loses nothing, or stop the old members first`;
  const voter = states.find(isVoter);
  if (voter !== undefined) throw refusal(`the voter ${voter.name} is running; ${advice}`);
  const following = states.find(({ hasLeader }) => hasLeader);
  if (following !== undefined) throw refusal(`${following.name} still has a leader; ${advice}`);
}

function planShard(
  states: readonly NodeState[],
  begun: PlannedShard | undefined,
  without: readonly string[],
): PlannedShard | null {
  const isKept = ({ name }: { readonly name: string }): boolean => !without.includes(name);
  refuseTwoClusters(states.filter(hasLeft));
  const hasBegun = states.some(({ genesis }) => genesis.clusterId !== begun?.clusterId);
  if (begun !== undefined && (hasBegun || !without.includes(begun.source))) {
    return { ...begun, nodes: begun.nodes.filter(isKept) };
  }
  const source = states
    .toSorted(
      (a, b) =>
        Number(a.isIncomplete) - Number(b.isIncomplete) || b.term - a.term || b.index - a.index,
    )
    .at(0);
  if (source === undefined) return null;
  const { clusterId } = source.genesis;
  refuseTwoClusters(states);
  const known = [...states.flatMap(({ standbys }) => standbys), ...states].filter(isKept);
  const nodes = new Map(known.map(({ name, peerAddress }) => [name, { name, peerAddress }]));
  const sorted = [...nodes.values()].toSorted((a, b) => a.name.localeCompare(b.name));
  return { id: source.shardId, clusterId, source: source.name, nodes: sorted };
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
  const shardIds = new Set(states.flatMap((state) => state.shardIds));
  const lines = [`cluster       ${plan.shards[0].clusterId}`, `region        ${plan.region}`];
  for (const { id, clusterId, source, nodes } of plan.shards) {
    if (shardIds.size > 0) lines.push(`shard ${id}`);
    for (const { name } of nodes) {
      const state = states.find((one) => one.name === name);
      const reason =
        silent.find((one) => one.name === name)?.reason ?? "this node does not know it";
      const text =
        state === undefined ? `does not respond: ${reason}` : stateText(state, clusterId);
      lines.push(`${name === source ? "source " : "standby"}       ${name}: ${text}`);
    }
  }
  for (const id of shardsWithoutStandby(plan, states)) {
    lines.push(`lost          shard ${id}, of which no standby node responds`);
  }
  return lines;
}

export function shardsWithoutStandby(
  plan: PromotionPlan,
  states: readonly NodeState[],
): readonly number[] {
  const ids = new Set(states.flatMap(({ shardIds }) => shardIds));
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

function refusal(reason: string): CliError {
  return new CliError("refused", `nothing was changed: ${reason}`);
}
