/** `ferrite standby`: makes the standby region the primary one. */
import { Command } from "commander";
import { withChange } from "../member/change-membership.ts";
import type { WaitFlags } from "../connection/connection-options.ts";
import { addSettingOptions } from "../start/given-settings.ts";
import type { World } from "../world.ts";
import type { PromoteFlags } from "./promote-standby.ts";
import { switchRegion } from "./switch-region.ts";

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
