/** The subcommands of FERRITE.SHARD that change the slot map. They reply once the first shard has accepted the change. */
import { LEVEL_0_2, LEVEL_0_3 } from "../../../../engine/feature-level.ts";
import { SHARD_NAMES_MAX, withChange } from "../../../../engine/shards/map-changes.ts";
import { SHARDS_MAX, type ShardChange } from "../../../../engine/shards/slot-map.ts";
import { answerLater } from "../../acl/answer-later.ts";
import { arg, multiple, optional, word } from "../../../../engine/commands/builders.ts";
import type { CommandArgument, EdgeCommand } from "../../../../engine/commands/command.ts";
import type { LaterContext } from "../../edge-command.ts";
import { readName, readOptions, USER_GONE } from "../member/member-change.ts";
import { replyMoves } from "./shard-list.ts";

const NOT_AN_ID = `ERR the shard ID must be a whole number from 0 to ${SHARDS_MAX - 1}`;
const ID: CommandArgument = arg("id", "integer");
const DRY_RUN: CommandArgument = optional(word("DRYRUN"));

const CHANGE = {
  kind: "edge",
  answersLater: true,
  complexity: "O(N) where N is the number of shards and slot ranges",
  since: "0.2.0",
  group: "ferrite",
  needsLevel: LEVEL_0_2,
  flags: ["admin", "noscript", "stale"],
  categories: ["admin", "slow", "dangerous"],
  keySpecs: [],
} as const;

/** FERRITE.SHARD ADD [ENDSENTINEL] id name [name ...] */
export const shardAdd: EdgeCommand = {
  ...CHANGE,
  name: "ferrite.shard|add",
  summary: "Invites a group of nodes to join as a shard",
  arity: -4,
  arguments: [optional(word("ENDSENTINEL")), ID, multiple(arg("name", "string"))],
  run: runAdd,
};

/** FERRITE.SHARD REBALANCE [DRYRUN] */
export const shardRebalance: EdgeCommand = {
  ...CHANGE,
  name: "ferrite.shard|rebalance",
  summary: "Starts to divide the slots evenly among the shards",
  arity: -2,
  arguments: [DRY_RUN],
  run: (context: LaterContext) => plan(context, { kind: "rebalance" }, 2),
};

/** FERRITE.SHARD REMOVE id [DRYRUN] */
export const shardRemove: EdgeCommand = {
  ...CHANGE,
  name: "ferrite.shard|remove",
  summary: "Starts to move a shard's slots to the other shards, and then removes it",
  arity: -3,
  arguments: [ID, DRY_RUN],
  run: (context: LaterContext) => {
    const id = readId(context);
    if (id !== null) plan(context, { kind: "remove", id }, 3);
  },
};

/** FERRITE.SHARD CANCEL */
export const shardCancel: EdgeCommand = {
  ...CHANGE,
  name: "ferrite.shard|cancel",
  summary: "Cancels the planned moves of slots",
  arity: 2,
  arguments: [],
  run: (context: LaterContext) => proposeShardChange(context, { kind: "cancel" }),
};

/** FERRITE.SHARD REPAIR revision [DRYRUN] */
export const shardRepair: EdgeCommand = {
  ...CHANGE,
  name: "ferrite.shard|repair",
  summary:
    "Gives up shards that a repair waits for, and serves lost slots again without their keys",
  since: "0.3.0",
  needsLevel: LEVEL_0_3,
  arity: -3,
  arguments: [arg("revision", "integer"), DRY_RUN],
  run: (context: LaterContext) => {
    const text = context.argv.latin1(2);
    if (/^\d{1,15}$/.test(text)) plan(context, { kind: "repair", revision: Number(text) }, 3);
    else context.reply.error("ERR the revision must be the one that FERRITE.SHARD LIST shows");
  },
};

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
  const options = readOptions(context, { known: { DRYRUN: "flag" }, startAt });
  if (options === null) return;
  if (!options.has("DRYRUN")) return proposeShardChange(context, change);
  const { reply, server } = context;
  const map = server.shards.slots.record?.map;
  const changed = map === undefined ? "ERR this cluster is not sharded" : withChange(map, change);
  if (typeof changed === "string") reply.error(changed);
  else replyMoves(reply, changed.moves);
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
    answer((later) => (errorText === null ? later.ok() : later.error(errorText)));
  });
}
