/** The part of the cluster status that describes the shards. */
import { z } from "zod";
import type { ShardsView } from "../../../cluster/shards/shards-view.ts";
import { countSlots, formatSlots } from "../../../engine/shards/slots.ts";

export interface ShardsStatus {
  readonly shard_id: number;
  readonly shards: readonly {
    readonly id: number;
    readonly slots: string;
    readonly slot_count: number;
    readonly leader_name: string | null;
    readonly members: readonly {
      readonly name: string;
      readonly is_up: boolean;
      readonly client_address: string;
      readonly http_address: string | null;
    }[];
  }[];
  readonly move: {
    readonly from: number;
    readonly to: number;
    readonly slots: string;
    readonly slots_left: number;
    readonly slots_planned: number;
  } | null;
  readonly move_failure: string | null;
}

const SLOTS = z.string().describe("Slot ranges, such as `0-99 120`.");

export const SHARDS_STATUS: z.ZodType<ShardsStatus> = z.object({
  shard_id: z.int().describe("This node's shard, which the rest of the status describes."),
  shards: z.array(
    z.object({
      id: z.int(),
      slots: SLOTS,
      slot_count: z.int(),
      leader_name: z.string().nullable().describe("Null if this node knows of no leader."),
      members: z.array(
        z.object({
          name: z.string(),
          is_up: z.boolean(),
          client_address: z.string(),
          http_address: z.string().nullable(),
        }),
      ),
    }),
  ),
  move: z
    .object({
      from: z.int(),
      to: z.int(),
      slots: SLOTS,
      slots_left: z.int().describe("Slots of this move and of those that wait for it."),
      slots_planned: z.int(),
    })
    .nullable()
    .describe("The running move."),
  move_failure: z.string().nullable().describe("Why the latest moves stopped early."),
});

/** Null in an unsharded cluster. */
export function shardsStatus(view: ShardsView): ShardsStatus | null {
  const { record } = view.slots;
  if (record === null) return null;
  const { shards, moves, plannedSlots, failure } = record.map;
  const running = moves.at(0);
  return {
    shard_id: record.id,
    shards: shards.map(({ id, slots }) => {
      const { isInContact, nodes } = view.statusOf(id);
      return {
        id,
        slots: formatSlots(slots),
        slot_count: countSlots(slots),
        leader_name: isInContact ? (nodes.at(0)?.name ?? null) : null,
        members: nodes.map(({ name, isUp, clientAddress, httpAddress }) => ({
          name,
          is_up: isUp,
          client_address: clientAddress,
          http_address: httpAddress,
        })),
      };
    }),
    move:
      running === undefined
        ? null
        : {
            from: running.from,
            to: running.to,
            slots: formatSlots(running.slots),
            slots_left: countSlots(moves.flatMap(({ slots }) => slots)),
            slots_planned: plannedSlots,
          },
    move_failure: failure,
  };
}
