/** Formats shards and slot moves. */
import { countSlots, formatSlots, joinSlots, type SlotRanges } from "@ferrite/node/slots";
import {
  awaitedShards,
  movingSlots,
  type ListedMove,
  type ListedShard,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { printable, renderTable } from "../terminal/table.ts";
import type { Style } from "../world.ts";

/** The limit on slot ranges per table row. The JSON output has all. */
const RANGES_SHOWN = 4;

export function shardListLines(list: ShardList | null, style: Style): string[] {
  if (list === null) {
    return ["This node is not part of a sharded cluster. `ferrite shard add` turns sharding on."];
  }
  const table = renderTable<ListedShard>(
    [
      { title: "SHARD", cell: ({ id }) => id },
      { title: "STATE", cell: stateOf },
      { title: "SLOTS", align: "right", cell: ({ slots }) => countSlots(slots) },
      { title: "RANGES", cell: ({ slots }) => rangesText(slots) },
      {
        title: "NODES",
        cell: ({ clusterId, members, invited }) =>
          (clusterId === null ? invited : members.map(({ name }) => name)).join(","),
      },
      { title: "CLUSTER ID", cell: ({ clusterId }) => clusterId, isExtra: true },
    ],
    list.shards,
    style,
  );
  const awaited = awaitedShards(list).map(({ id }) => `shard ${id}`);
  if (awaited.length > 0) {
    const waiting = `After a restore, some slots are unavailable until these shards report: ${awaited.join(", ")}.`;
    return [...table, "", style.bad(waiting)];
  }
  if (list.lostSlots.length > 0) {
    const lost = `No shard has the keys of the slots ${rangesText(list.lostSlots)}. See \`ferrite shard repair\`.`;
    return [...table, "", style.bad(lost)];
  }
  if (list.moves.length > 0) return [...table, "", progressText(list)];
  if (list.failure === null) return table;
  return [...table, "", style.bad(printable(`The latest plan stopped early: ${list.failure}`))];
}

/** Requires a map with moves. */
export function progressText({ moves, runningMoves, plannedSlots, cancelling }: ShardList): string {
  const move = runningMoves
    .map(({ from, to, slots }) => `${rangesText(slots)} from shard ${from} to shard ${to}`)
    .join(", ");
  if (cancelling) return `cancelling the move of ${move}`;
  return `${plannedSlots - movingSlots(moves)} of ${plannedSlots} slots moved; moving ${move}`;
}

/** One row for each pair of shards. */
export function planLines(moves: readonly ListedMove[], style: Style): string[] {
  if (moves.length === 0) return ["No slots would move."];
  const pairs = [...Map.groupBy(moves, ({ from, to }) => `${from} ${to}`).values()].map((pair) => ({
    ...pair[0],
    slots: joinSlots(...pair.map(({ slots }) => slots)),
  }));
  const table = renderTable<ListedMove>(
    [
      { title: "FROM", cell: ({ from }) => from },
      { title: "TO", cell: ({ to }) => to },
      { title: "SLOTS", align: "right", cell: ({ slots }) => countSlots(slots) },
      { title: "RANGES", cell: ({ slots }) => rangesText(slots) },
    ],
    pairs,
    style,
  );
  return [...table, "", `${movingSlots(moves)} slots would move. Nothing was changed.`];
}

function stateOf({ clusterId, leaving, repair }: ListedShard): string {
  if (repair !== null) return repair;
  return leaving ? "leaving" : clusterId === null ? "invited" : "joined";
}

function rangesText(slots: SlotRanges): string {
  if (slots.length === 0) return "-";
  const more = slots.length > RANGES_SHOWN ? ` and ${slots.length - RANGES_SHOWN} more` : "";
  return `${formatSlots(slots.slice(0, RANGES_SHOWN))}${more}`;
}
