/** `ferrite standby`: makes the standby region the primary one. */
import { Command } from "commander";
import { withChange, changeMembership } from "../member/change-membership.ts";
import type { WaitFlags, ConnectionFlags } from "../connection/connection-options.ts";
import { addSettingOptions } from "../start/given-settings.ts";
import type { World } from "../world.ts";
import type { PromoteFlags } from "./promote-standby.ts";
import { setTimeout as pause } from "node:timers/promises";
import { withSession } from "../connection/operator-login.ts";
import { findShards, type FoundShard } from "../connection/shard-discovery.ts";
import { CliError, refusal, unreachable, badArgument } from "../errors.ts";
import { readStatus, type NodeReport } from "../status/node-report.ts";

/** A switch must not leave fewer voters than this, unless the cluster already has fewer. */
const VOTERS_MIN = 3;
const CATCH_UP_POLL_MS = 500;

type Step = readonly [action: "PROMOTE" | "DEMOTE", name: string];
type Group = Pick<NodeReport, "members" | "leaderId">;

/**
 * `ferrite standby switch`: exchanges the voters of each shard for the members in another region, one membership change at a time.
 * Each step follows from the current members, so running it again continues an interrupted switch. @throws CliError
 */
export async function switchRegion(world: World, flags: WaitFlags, region: string): Promise<void> {
  if (!flags.wait) throw badArgument("a switch has several steps, so it cannot run with --no-wait");
  const shards = (await findShards(world, flags))?.shards ?? [{ nodes: [{ name: "", flags }] }];
  const groups = await Promise.all(shards.map((shard) => reach(world, shard)));
  // All shards are checked before any is changed.
  const plans = groups.map(({ report }) => switchSteps(report, region));
  const progress = { ...world, print: (line: string): void => world.complain(line) };
  for (const [at, steps] of plans.entries()) {
    const shardFlags = {
      ...groups[at].flags,
      wait: true,
      waitTimeout: flags.waitTimeout,
      json: false,
    };
    for (const step of steps) await takeStep(progress, shardFlags, step);
  }
  const voters = groups.flatMap(({ report }) =>
    report.members.flatMap((member) => (member.region === region ? member.name : [])),
  );
  world.print(
    flags.json
      ? JSON.stringify({ region, voters }, null, 2)
      : `${region} is the primary region, with the voters ${voters.join(", ")}`,
  );
}

/**
 * Promotions and demotions alternate, so that the number of voters never falls. The leader is demoted last, which
 * costs a single leadership transfer. @throws CliError
 */
export function switchSteps({ members, leaderId }: Group, region: string): readonly Step[] {
  const unknown = members.find((member) => (member.region ?? "") === "");
  if (unknown !== undefined) {
    throw refusal(`the region of ${unknown.name} is unknown; it must run, with the region setting`);
  }
  const future = members.filter((member) => member.region === region);
  const voters = members.filter(({ learner }) => !learner);
  if (future.length < Math.min(VOTERS_MIN, voters.length)) {
    const names = voters.map(({ name }) => name).join(", ");
    throw refusal(`${region} has ${future.length} members, which are too few to replace ${names}`);
  }
  const absent = future.find(({ connected }) => !connected);
  if (absent !== undefined) throw refusal(`${absent.name} is not connected`);
  const promoted = future.filter(({ learner }) => learner);
  const rank = ({ id, connected }: Group["members"][number]): number =>
    Number(connected) + Number(id === leaderId);
  const demoted = voters
    .filter((member) => member.region !== region)
    .toSorted((a, b) => rank(a) - rank(b));
  const steps: Step[] = [];
  while (promoted.length + demoted.length > 0) {
    // The last demotion waits for all promotions.
    const promotes = promoted.splice(0, demoted.length > 1 ? 1 : Infinity);
    steps.push(...promotes.map(({ name }): Step => ["PROMOTE", name]));
    steps.push(...demoted.splice(0, 1).map(({ name }): Step => ["DEMOTE", name]));
  }
  return steps;
}

async function takeStep(world: World, flags: WaitFlags, step: Step): Promise<void> {
  const endMs = Date.now() + flags.waitTimeout * 1000;
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await changeMembership(world, flags, step);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      if (!error.message.includes("not caught up") || Date.now() > endMs) {
        const text = `${error.message}\nthe switch is incomplete; run the command again to continue it`;
        throw new CliError(error.code, text, { cause: error });
      }
      if (isFirst) world.complain(`waiting for ${step[1]} to catch up`);
      await pause(CATCH_UP_POLL_MS);
    }
  }
}

/** The first member of the shard that replies. @throws CliError */
async function reach(
  world: World,
  { nodes }: Pick<FoundShard, "nodes">,
): Promise<{ readonly flags: ConnectionFlags; readonly report: NodeReport }> {
  let failure = refusal("a shard has not joined the cluster");
  for (const { flags } of nodes) {
    const report = await withSession(world, flags, readStatus).catch(unreachable);
    if (!(report instanceof CliError)) return { flags, report };
    failure = report;
  }
  throw failure;
}

const NOTES = `
A standby consists of learners whose region setting differs from that of the voters. Add each with
\`ferrite member add NAME --learner\`. \`ferrite status\` shows their lag.

Examples:
  $ ferrite standby switch west                                  while both regions run; loses nothing
  $ ferrite standby promote --config /etc/ferrite/ferrite.conf   on a standby node, after the primary region is lost`;

const PROMOTE_NOTES = `
Run it on the machine of any running standby node, as the node's operating system user or as root, with that node's
settings. It needs no login. It needs a majority of each shard's standby nodes, shows the most advanced one and asks
for a confirmation. The standby nodes then restart as a new cluster, and the old members stop when they learn of it.
Writes that had not reached the standby are lost. If the command is interrupted, run it again.`;

export function standbyCommand(world: World): Command {
  const promote = new Command("promote")
    .description("turn the standby into a new cluster after the loss of the primary region")
    .option("--config <file>", "this node's configuration file, in redis.conf syntax")
    .option(
      "--yes-i-give-up-the-other-members <cluster-id>",
      "confirm without a prompt, for scripts",
    )
    .option("--without <names...>", "permanently give up these nodes when no majority responds");
  addSettingOptions(promote);
  promote.addHelpText("after", PROMOTE_NOTES).action(async (flags: PromoteFlags) => {
    const { promoteStandby } = await import("./promote-standby.ts");
    await promoteStandby(world, flags);
  });
  const planned = withChange(
    new Command("switch").argument("<region>", "the future primary region"),
  )
    .description("make a region's members the voters, and all others their standby")
    .action((region: string, flags: WaitFlags) => switchRegion(world, flags, region));
  return new Command("standby")
    .description("switch to the standby region, or promote it after a disaster")
    .enablePositionalOptions()
    .addHelpText("after", NOTES)
    .addCommand(planned)
    .addCommand(promote);
}
