import { LEVEL_0_2 } from "../../../../engine/feature-level.ts";
import type { Reply } from "../../../../engine/resp/reply.ts";
import {
  lostSlots,
  moveOf,
  runningMoves,
  type Shard,
  type SlotMove,
} from "../../../../engine/shards/slot-map.ts";
import type { SlotRanges } from "../../../../engine/shards/slots.ts";
import { edge } from "../../edge-command.ts";
import type { EdgeCommand } from "../../../../engine/commands/command.ts";
import { replyFacts } from "../facts-reply.ts";

/** FERRITE.SHARD LIST: this node's copy of the slot map, and what its own shard owns. Null in an unsharded cluster. */
export const shardList: EdgeCommand = edge("ferrite.shard|list", "ferrite", {
  summary: "Lists the shards, their slots and the planned moves",
  complexity: "O(N) where N is the number of nodes and slot ranges",
  since: "0.2.0",
  arity: 2,
  needsLevel: LEVEL_0_2,
  flags: ["loading", "stale"],
  tips: ["nondeterministic_output"],
  run({ reply, server }) {
    const { record } = server.shards.slots;
    if (record === null) return reply.nullBulk();
    const { map, outgoing } = record;
    const isRunningHere = outgoing !== null && outgoing.moveId === moveOf(map, record.id)?.id;
    replyFacts(
      reply,
      [
        ["shard_id", record.id],
        ["cleaning", record.cleanupIndex !== 0],
        ["hidden_keys", record.hiddenKeys],
        ["move_phase", isRunningHere ? outgoing.phase : null],
        ["lineage", map.lineage],
        ["revision", map.revision],
        ["next_move_id", map.nextMoveId],
        ["planned_slots", map.plannedSlots],
        ["cancelling", map.isCancelling],
        ["failure", map.failure],
        ["declared_count", map.declaredCount],
        ["removed", map.removed],
        ["running_moves", runningMoves(map).map(({ id }) => String(id))],
      ],
      4,
    );
    replySlots(reply, "lost_slots", lostSlots(map));
    replySlots(reply, "owned_slots", record.owned);
    reply.bulkText("shards");
    reply.array(map.shards.length);
    for (const shard of map.shards) replyShard(reply, shard);
    reply.bulkText("moves");
    replyMoves(reply, map.moves);
  },
});

export function replyMoves(reply: Reply, moves: readonly SlotMove[]): void {
  reply.array(moves.length);
  for (const { id, from, to, slots } of moves) {
    replyFacts(
      reply,
      [
        ["id", id],
        ["from", from],
        ["to", to],
      ],
      1,
    );
    replySlots(reply, "slots", slots);
  }
}

function replyShard(reply: Reply, shard: Shard): void {
  replyFacts(
    reply,
    [
      ["id", shard.id],
      ["cluster_id", shard.clusterId],
      ["members_index", shard.membersIndex],
      ["invited", shard.invited],
      ["leaving", shard.isLeaving],
      [
        "repair",
        shard.repair === undefined ? null : shard.repair.claims === null ? "awaited" : "reported",
      ],
    ],
    2,
  );
  replySlots(reply, "slots", shard.slots);
  reply.bulkText("members");
  reply.array(shard.members.length);
  for (const { name, id, peerAddress, clientAddress, tlsAddress } of shard.members) {
    replyFacts(reply, [
      ["name", name],
      ["id", id],
      ["peer_address", peerAddress],
      ["client_address", clientAddress],
      ["tls_address", tlsAddress ?? null],
    ]);
  }
}

function replySlots(reply: Reply, name: string, ranges: SlotRanges): void {
  reply.bulkText(name);
  reply.array(ranges.length);
  for (const [first, last] of ranges) {
    reply.array(2);
    reply.integer(first);
    reply.integer(last);
  }
}
