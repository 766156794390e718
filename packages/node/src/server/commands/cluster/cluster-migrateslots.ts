import { LEVEL_0_2 } from "../../../engine/feature-level.ts";
import { joinSlots, SLOT_LAST } from "../../../engine/shards/slots.ts";
import { edge } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { proposeShardChange } from "../ferrite/shard/subcommands.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import { toolNodeId } from "./topology.ts";

const SYNTAX = "ERR syntax error: expected SLOTSRANGE start end [start end ...] NODE node-id";

export const clusterMigrateslots: EdgeCommand = edge("cluster|migrateslots", "cluster", {
  answersLater: true,
  summary: "Starts to move ranges of slots to the shard of a node",
  differs: "is Valkey's command, with one target; any node accepts it",
  complexity: "O(N) where N is the number of slot ranges",
  since: "9.0.0",
  needsLevel: LEVEL_0_2,
  flags: ["admin", "noscript", "stale"],
  syntax: "SLOTSRANGE <range: start-slot:integer end-slot:integer>... NODE node-id",
  run(context) {
    const { argv, reply, server } = context;
    const nodeAt = argv.count - 2;
    if (!argv.isWord(2, "SLOTSRANGE") || !argv.isWord(nodeAt, "NODE") || nodeAt % 2 === 0) {
      return reply.error(SYNTAX);
    }
    const ranges: [number, number][] = [];
    for (let at = 3; at < nodeAt; at += 2) {
      const [first, last] = [readSlot(argv.latin1(at)), readSlot(argv.latin1(at + 1))];
      if (first === null || last === null) return reply.error("ERR Invalid or out of range slot");
      if (first > last) {
        return reply.error(
          `ERR start slot number ${first} is greater than end slot number ${last}`,
        );
      }
      ranges.push([first, last]);
    }
    const { shards } = server;
    const map = shards.slots.record?.map;
    if (map === undefined)
      return reply.error("ERR this cluster is not sharded; see `ferrite shard`");
    const nodeId = argv.latin1(nodeAt + 1);
    const target = map.shards.find(({ id }) =>
      shards.statusOf(id).nodes.some((node) => toolNodeId(node.id) === nodeId),
    );
    if (target === undefined) {
      return reply.error(`ERR Unknown node ${quotedArgument(argv, nodeAt + 1)}`);
    }
    proposeShardChange(context, { kind: "move", slots: joinSlots(ranges), to: target.id });
  },
});

function readSlot(text: string): number | null {
  return /^\d{1,5}$/.test(text) && Number(text) <= SLOT_LAST ? Number(text) : null;
}
