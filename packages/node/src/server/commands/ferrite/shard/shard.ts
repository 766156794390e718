import { LEVEL_0_2 } from "../../../../engine/feature-level.ts";
import { container } from "../../../../engine/commands/builders.ts";
import type { ContainerCommand, EdgeCommand } from "../../../../engine/commands/command.ts";
import {
  shardAdd,
  shardCancel,
  shardRebalance,
  shardRemove,
  shardRepair,
  shardList,
} from "./subcommands.ts";
import { helpCommand } from "../../../../engine/commands/registry/help.ts";

const shardHelp: EdgeCommand = helpCommand(
  "ferrite.shard",
  { group: "ferrite", since: "0.2.0", needsLevel: LEVEL_0_2 },
  [
    "ADD [ENDSENTINEL] <id> <name> [<name> ...]",
    "    Invite the group of these nodes as a shard. The first invitation turns sharding on.",
    "    That ends service for Sentinel clients, so it needs ENDSENTINEL while a member has a Sentinel port.",
    "CANCEL",
    "    Drop the planned moves. Slots that have moved stay where they are.",
    "LIST",
    "    Return the shards, their slots and the planned moves.",
    "REBALANCE [DRYRUN]",
    "    Start to divide the slots evenly among the shards. DRYRUN only returns the moves.",
    "REMOVE <id> [DRYRUN]",
    "    Start to move a shard's slots to the others, then remove it. DRYRUN only returns the moves.",
    "REPAIR <revision> [DRYRUN]",
    "    Give up the shards that a repair waits for, and serve lost slots again, empty. DRYRUN only returns these slots.",
  ],
);

export const ferriteShard: ContainerCommand = container("ferrite.shard", "ferrite", {
  summary: "A container for commands about the shards of the cluster",
  since: "0.2.0",
  needsLevel: LEVEL_0_2,
  subcommands: [
    shardAdd,
    shardCancel,
    shardHelp,
    shardList,
    shardRebalance,
    shardRemove,
    shardRepair,
  ],
});
