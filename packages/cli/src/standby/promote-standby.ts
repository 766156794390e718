/** `ferrite standby promote`: surveys the standby nodes, has the operator confirm the plan, and waits for the new cluster. */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  LEADER_SILENCE_MS,
  requestPromotion,
  type NodeState,
  type PromotionPlan,
  type Survey,
} from "@ferrite/node";
import { confirmClusterId } from "../backup/recover-command.ts";
import { CliError, refusal } from "../errors.ts";
import { readSettings } from "../start/given-settings.ts";
import type { World } from "../world.ts";
import { isVoter, planLines, planPromotion, shardsWithoutStandby } from "./promotion-plan.ts";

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
  const states = await awaitCluster(world, ask, {
    plan,
    hasResponded,
    waitsForRepair: lostShards.length === 0,
  });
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

interface Awaited {
  readonly plan: PromotionPlan;
  readonly hasResponded: (name: string) => boolean;
  /** False if a shard is lost, because the repair of the slot map then needs the operator. */
  readonly waitsForRepair: boolean;
}

/** Returns the states of the nodes that responded to the survey, once all of them are voters of the new cluster. @throws CliError */
async function awaitCluster(
  world: World,
  ask: Ask,
  awaited: Awaited,
): Promise<readonly NodeState[]> {
  const { plan, hasResponded, waitsForRepair } = awaited;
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
