/** `ferrite shard`: the shards of a cluster and the slots that they own. */
import { Command } from "commander";
import {
  wholeNumber,
  withConnection,
  withWaiting,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { withSession, openSession } from "../connection/operator-login.ts";
import { readShardList } from "../connection/shard-discovery.ts";
import type { World } from "../world.ts";
import {
  addShard,
  moveSlots,
  repairShards,
  type AddFlags,
  type MoveFlags,
  type RepairFlags,
} from "./change-shards.ts";
import { shardListLines } from "./render-shards.ts";

const EXAMPLES = `
Examples:
  $ ferrite shard list
  $ ferrite shard add 1 node4 node5 node6    then start these nodes with shard-id 1
  $ ferrite shard rebalance --dry-run
  $ ferrite shard rebalance
  $ ferrite shard remove 1                   moves its slots to the other shards first

These commands work through any node of any shard. \`ferrite member\` changes the members of one shard.`;

const FIRST_ADDITION = `
The first addition turns sharding on, and that cannot be undone. From then on, only database 0 exists, and the keys of one
request must be in one slot. Clients must run in cluster mode before slots move.`;

const WAITING = `
Interrupting the command does not stop the change. Run the command again to watch it, or \`ferrite shard cancel\` to stop
moving slots. The exit status is 0 only if the change is complete, or with --no-wait, accepted.`;

/** The node checks it too. */
const SHARD_ID_MAX = 255;
const JOIN_SECONDS_DEFAULT = 600;
const MOVE_SECONDS_DEFAULT = 86_400;
const WAIT_SECONDS_MAX = 604_800;

const shardId = (text: string): number => wholeNumber(SHARD_ID_MAX, 0)(text);

export function shardCommand(world: World): Command {
  const group = new Command("shard")
    .description("show, add, rebalance and remove shards")
    .enablePositionalOptions()
    .addHelpText("after", EXAMPLES);

  withConnection(group.command("list").alias("ls"))
    .description("list the shards, their slots and any moves in progress")
    .action(async (flags: ConnectionFlags) => {
      const found = await withSession(world, flags, readShardList);
      if (flags.json) {
        const report = { sharded: found !== null, shards: [], moves: [], ...found };
        world.print(JSON.stringify(report, null, 2));
      } else for (const line of shardListLines(found, world.style)) world.print(line);
    });

  withWaiting(group.command("add"), JOIN_SECONDS_DEFAULT, WAIT_SECONDS_MAX)
    .argument("<id>", "the shard-id of the new shard; 0 is the first shard", shardId)
    .argument("<names...>", "the node-name of each of its nodes; their certificates must cover it")
    .description("invite a group of nodes as a shard, and wait until it has joined")
    .option("--end-sentinel", "shard the cluster although that ends service for Sentinel clients")
    .addHelpText("after", FIRST_ADDITION)
    .action((id: number, names: readonly string[], flags: AddFlags) =>
      addShard(world, flags, id, names),
    );

  withMoves(group.command("rebalance"))
    .description("divide the slots evenly among the shards, while they serve clients")
    .action((flags: MoveFlags) => moveSlots(world, flags, null));

  withMoves(group.command("remove").alias("rm"))
    .argument("<id>", "the shard to remove; the first shard cannot be removed", shardId)
    .description("move a shard's slots to the other shards, then remove it")
    .action((id: number, flags: MoveFlags) => moveSlots(world, flags, id));

  withConnection(group.command("cancel"))
    .description("cancel the planned moves; slots that have moved stay where they are")
    .action(async (flags: ConnectionFlags) => {
      using session = await openSession(world, flags);
      const before = await readShardList(session);
      await session.askOne("FERRITE.SHARD", "CANCEL");
      const running = (await readShardList(session))?.moves.at(0) ?? before?.moves.at(0);
      if (flags.json) world.print(JSON.stringify({ cancelled: running !== undefined }));
      else if (running === undefined) world.print("no moves are planned");
      else world.print("cancelled; the running move stops unless it is already decided");
    });

  withWaiting(group.command("repair"), JOIN_SECONDS_DEFAULT, WAIT_SECONDS_MAX)
    .description("after a restore, show which keys are lost and serve their slots again")
    .option(
      "--yes-i-give-up-the-keys <revision>",
      "confirm without a prompt, for scripts; the command without this option names the revision",
      wholeNumber(Number.MAX_SAFE_INTEGER),
    )
    .action((flags: RepairFlags) => repairShards(world, flags));

  return group;
}

function withMoves(command: Command): Command {
  return withWaiting(command, MOVE_SECONDS_DEFAULT, WAIT_SECONDS_MAX)
    .option("--dry-run", "show the moves and change nothing", false)
    .addHelpText("after", WAITING);
}
