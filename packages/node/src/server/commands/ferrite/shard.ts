/** FERRITE.SHARD. The subcommands that change the slot map reply once the first shard has accepted the change. */
import { LEVEL_0_2, LEVEL_0_3 } from "../../../engine/feature-level.ts";
import { container } from "../../../engine/commands/builders.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";
import { SHARD_NAMES_MAX, withChange } from "../../../engine/shards/map-changes.ts";
import {
  SHARDS_MAX,
  lostSlots,
  moveOf,
  runningMoves,
  type ShardChange,
  type Shard,
  type SlotMove,
} from "../../../engine/shards/slot-map.ts";
import { edge, type LaterContext } from "../edge-command.ts";
import { readName, readOptions, USER_GONE } from "./member/member-change.ts";
import { answerLater, okOrError, replyValue, type ReplyValue } from "../replies.ts";

/** FERRITE.SHARD LIST: this node's copy of the slot map, and what its own shard owns. Null in an unsharded cluster. */
export const shardList: EdgeCommand = edge("ferrite.shard|list", "ferrite", {
  summary: "Lists the shards, their slots and the planned moves",
  complexity: "O(N) where N is the number of nodes and slot ranges",
  since: "0.2.0",
  needsLevel: LEVEL_0_2,
  flags: ["loading", "stale"],
  tips: ["nondeterministic_output"],
  run({ reply, server }) {
    const { record } = server.shards.slots;
    if (record === null) return reply.nullBulk();
    const { map, outgoing } = record;
    const isRunningHere = outgoing !== null && outgoing.moveId === moveOf(map, record.id)?.id;
    replyValue(reply, {
      shard_id: record.id,
      cleaning: record.cleanupIndex !== 0,
      hidden_keys: record.hiddenKeys,
      move_phase: isRunningHere ? outgoing.phase : null,
      lineage: map.lineage,
      revision: map.revision,
      next_move_id: map.nextMoveId,
      planned_slots: map.plannedSlots,
      cancelling: map.isCancelling,
      failure: map.failure,
      declared_count: map.declaredCount,
      removed: map.removed,
      running_moves: runningMoves(map).map(({ id }) => String(id)),
      lost_slots: lostSlots(map),
      owned_slots: record.owned,
      shards: map.shards.map(shardFacts),
      moves: map.moves.map(moveFacts),
    });
  },
});

export function moveFacts({ id, from, to, slots }: SlotMove): ReplyValue {
  return { id, from, to, slots };
}

function shardFacts(shard: Shard): ReplyValue {
  const { repair } = shard;
  return {
    id: shard.id,
    cluster_id: shard.clusterId,
    members_index: shard.membersIndex,
    invited: shard.invited,
    leaving: shard.isLeaving,
    repair: repair === undefined ? null : repair.claims === null ? "awaited" : "reported",
    slots: shard.slots,
    members: shard.members.map((member) => ({
      name: member.name,
      id: member.id,
      peer_address: member.peerAddress,
      client_address: member.clientAddress,
      tls_address: member.tlsAddress ?? null,
    })),
  };
}

const NOT_AN_ID = `ERR the shard ID must be a whole number from 0 to ${SHARDS_MAX - 1}`;

const CHANGE = {
  complexity: "O(N) where N is the number of shards and slot ranges",
  since: "0.2.0",
  group: "ferrite",
  needsLevel: LEVEL_0_2,
  flags: ["admin", "noscript", "stale"],
} as const;

export const shardAdd: EdgeCommand = edge("ferrite.shard|add", CHANGE, {
  answersLater: true,
  summary: "Invites a group of nodes to join as a shard",
  syntax: "[ENDSENTINEL] id:integer name...",
  run: runAdd,
});

export const shardRebalance: EdgeCommand = edge("ferrite.shard|rebalance", CHANGE, {
  answersLater: true,
  summary: "Starts to divide the slots evenly among the shards",
  syntax: "[DRYRUN]",
  run: (context: LaterContext) => plan(context, { kind: "rebalance" }, 2),
});

export const shardRemove: EdgeCommand = edge("ferrite.shard|remove", CHANGE, {
  answersLater: true,
  summary: "Starts to move a shard's slots to the other shards, and then removes it",
  syntax: "id:integer [DRYRUN]",
  run: (context: LaterContext) => {
    const id = readId(context);
    if (id !== null) plan(context, { kind: "remove", id }, 3);
  },
});

export const shardCancel: EdgeCommand = edge("ferrite.shard|cancel", CHANGE, {
  answersLater: true,
  summary: "Cancels the planned moves of slots",
  run: (context: LaterContext) => proposeShardChange(context, { kind: "cancel" }),
});

export const shardRepair: EdgeCommand = edge("ferrite.shard|repair", CHANGE, {
  answersLater: true,
  summary:
    "Gives up shards that a repair waits for, and serves lost slots again without their keys",
  since: "0.3.0",
  needsLevel: LEVEL_0_3,
  syntax: "revision:integer [DRYRUN]",
  run: (context: LaterContext) => {
    const text = context.argv.latin1(2);
    if (/^\d{1,15}$/.test(text)) plan(context, { kind: "repair", revision: Number(text) }, 3);
    else context.reply.error("ERR the revision must be the one that FERRITE.SHARD LIST shows");
  },
});

function runAdd(context: LaterContext): void {
  const { argv, reply, server } = context;
  // The option comes first, because any word can be the name of a node.
  const endsSentinel = argv.latin1(2).toUpperCase() === "ENDSENTINEL";
  const namesAt = endsSentinel ? 4 : 3;
  const id = readId(context, namesAt - 1);
  if (id === null) return;
  if (argv.count - namesAt > SHARD_NAMES_MAX) {
    return reply.error(`ERR an invitation can name at most ${SHARD_NAMES_MAX} nodes`);
  }
  const names = new Set<string>();
  for (let at = namesAt; at < argv.count; at++) {
    const name = readName(context, at);
    if (name === null) return;
    names.add(name);
  }
  const refusal = endsSentinel ? null : server.shards.sentinelRefusal();
  if (refusal !== null) return reply.error(refusal);
  proposeShardChange(context, { kind: "add", id, names: [...names] });
}

/** Returns null after an error reply. */
function readId({ argv, reply }: LaterContext, at = 2): number | null {
  const text = argv.latin1(at);
  if (/^\d{1,3}$/.test(text) && Number(text) < SHARDS_MAX) return Number(text);
  reply.error(NOT_AN_ID);
  return null;
}

/** A dry run applies the change to this node's copy of the map, and replies with the moves. */
function plan(context: LaterContext, change: ShardChange, startAt: number): void {
  const options = readOptions(context, { DRYRUN: "flag" }, startAt);
  if (options === null) return;
  if (!options.has("DRYRUN")) return proposeShardChange(context, change);
  const { reply, server } = context;
  const map = server.shards.slots.record?.map;
  const changed = map === undefined ? "ERR this cluster is not sharded" : withChange(map, change);
  if (typeof changed === "string") reply.error(changed);
  else replyValue(reply, changed.moves.map(moveFacts));
}

export function proposeShardChange(context: LaterContext, change: ShardChange): void {
  const { server, client, reply } = context;
  const blocked = server.audit.refusal();
  if (blocked !== null) return reply.error(blocked);
  const users = server.access.users();
  const user = client.user === null ? undefined : users.get(client.user);
  if (user === undefined) return reply.error(USER_GONE);
  const answer = answerLater(context);
  server.shards.change(change, { userId: user.id, aclRevision: users.revision }, (errorText) => {
    answer(okOrError(errorText));
  });
}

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
