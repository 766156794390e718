/** How the first shard changes the slot map. Each function returns the new map, the same map if nothing changes, or an error reply. */
import { planMove, planRebalance } from "./move-plan.ts";
import {
  FIRST_SHARD,
  joinedShards,
  shardOf,
  SHARDS_MAX,
  type PlannedMove,
  type Shard,
  type ShardChange,
  type ShardMember,
  type SlotMap,
} from "./slot-map.ts";
import {
  ALL_SLOTS,
  countSlots,
  formatSlots,
  isSlotRanges,
  joinSlots,
  withoutSlots,
  type SlotRanges,
} from "./slots.ts";

/** What a group reports about itself. */
export interface GroupReport {
  readonly id: number;
  readonly clusterId: string;
  readonly members: readonly ShardMember[];
  readonly membersIndex: number;
  /** Null and empty for a group that has never been a shard. */
  readonly lineage: string | null;
  readonly owned: SlotRanges;
}

/** Names in one invitation, and members of one shard. */
export const SHARD_NAMES_MAX = 64;
/** Only so many removed groups are remembered. */
const REMOVED_MAX = 256;

const MOVING = "ERR slots are being moved; wait for that, or run FERRITE.SHARD CANCEL";
const VACANT = { clusterId: null, members: [], membersIndex: 0 } as const;

export function firstMap({ clusterId, members, membersIndex }: GroupReport): SlotMap {
  const first = { ...emptyShard(FIRST_SHARD), clusterId, members, membersIndex, slots: ALL_SLOTS };
  return {
    lineage: clusterId,
    revision: 1,
    shards: [first],
    moves: [],
    nextMoveId: 1,
    plannedSlots: 0,
    isCancelling: false,
    failure: null,
    declaredCount: 1,
    removed: [],
  };
}

/** The first shard has a new cluster ID. It forgets the other groups, so that a copy of a cluster never talks to the original. */
export function restoredMap(map: SlotMap, first: GroupReport): SlotMap {
  const { clusterId, members, membersIndex, owned: slots } = first;
  const shards = map.shards.map((shard) => {
    if (shard.id === FIRST_SHARD) return { ...shard, clusterId, members, membersIndex, slots };
    const invited = [...new Set([...shard.invited, ...shard.members.map(({ name }) => name)])];
    // Its own log is ahead of the map if it was copied during one of its moves.
    const given = withoutSlots(map.shards[0].slots, slots);
    const taken = map.moves.at(0)?.to === shard.id ? given : [];
    const own = joinSlots(withoutSlots(shard.slots, slots), taken);
    return { ...shard, ...VACANT, invited, slots: own, isLeaving: false };
  });
  return revised(map, { shards, moves: [], isCancelling: false });
}

/** A group joins, or its members have changed. `isInvited`: the reporting node is named in the shard's invitation. */
export function withGroup(map: SlotMap, group: GroupReport, isInvited: boolean): SlotMap | string {
  const { id, clusterId, members, membersIndex } = group;
  const shard = shardOf(map, id) ?? emptyShard(id);
  const isKnown = shard.clusterId === clusterId;
  if (isKnown && (membersIndex <= shard.membersIndex || haveSameMembers(shard, group))) return map;
  const refusal =
    (isKnown ? null : joinRefusal(map, shard, group, isInvited)) ??
    nameConflict(
      map,
      id,
      members.map(({ name }) => name),
    );
  return refusal ?? withShard(map, { ...shard, clusterId, members, membersIndex, invited: [] });
}

export function haveSameMembers(shard: Shard, { members }: GroupReport): boolean {
  const textOf = (all: readonly ShardMember[]): string =>
    all
      .map((one) =>
        [one.id, one.name, one.peerAddress, one.clientAddress, one.tlsAddress].join(" "),
      )
      .join();
  return textOf(shard.members) === textOf(members);
}

function joinRefusal(
  map: SlotMap,
  shard: Shard,
  group: GroupReport,
  isInvited: boolean,
): string | null {
  const { id, slots } = shard;
  if (map.removed.includes(group.clusterId)) {
    return "ERR this shard was removed; delete its data directories to add it again";
  }
  if (map.shards.some(({ clusterId }) => clusterId === group.clusterId)) {
    return "ERR this group has joined with another shard-id";
  }
  if (shard.clusterId !== null && !isInvited) {
    return `ERR another group is shard ${id}; to replace it, invite this one with FERRITE.SHARD ADD`;
  }
  if (group.lineage !== null && group.lineage !== map.lineage) {
    return "ERR this group has the data of another sharded cluster";
  }
  const running = map.moves.at(0);
  if (running?.from === id || running?.to === id) {
    return `ERR shard ${id} cannot be replaced during its move; cancel the move or restore all shards`;
  }
  if (formatSlots(group.owned) === formatSlots(slots)) return null;
  return (
    `ERR shard ${id} has ${countSlots(slots)} slots in the map, and this group has ` +
    `${countSlots(group.owned)} or other ones; restore it from a backup that was taken after ` +
    "the last move, or restore all shards"
  );
}

function nameConflict(map: SlotMap, id: number, names: readonly string[]): string | null {
  for (const other of map.shards) {
    const taken =
      other.id === id ? undefined : other.members.find((one) => names.includes(one.name));
    if (taken !== undefined) {
      return `ERR shard ${other.id} has a node named ${taken.name}; names must differ across shards`;
    }
  }
  return null;
}

export function withChange(map: SlotMap, change: ShardChange): SlotMap | string {
  if (change.kind === "add") return withInvitation(map, change.id, change.names);
  if (change.kind === "cancel") {
    return map.moves.length === 0 ? map : revised(map, { isCancelling: true });
  }
  if (map.moves.length > 0) return MOVING;
  if (change.kind === "rebalance") return withPlan(map, planRebalance(map));
  const shard = shardOf(map, change.kind === "move" ? change.to : change.id);
  if (shard === undefined) return "ERR there is no such shard";
  if (change.kind === "remove") {
    if (shard.id === FIRST_SHARD)
      return "ERR the first shard holds the slot map and cannot be removed";
    const plan = shard.slots.length === 0 ? [] : planRebalance(map, shard.id);
    return withPlan(withShard(map, { ...shard, isLeaving: true }), plan);
  }
  if (!isSlotRanges(change.slots)) return "ERR Invalid or out of range slot";
  if (shard.clusterId === null) return `ERR shard ${shard.id} has not joined yet`;
  return withPlan(map, planMove(map, change.slots, shard.id));
}

function withInvitation(map: SlotMap, id: number, names: readonly string[]): SlotMap | string {
  if (!Number.isInteger(id) || id <= FIRST_SHARD || id >= SHARDS_MAX) {
    return `ERR the ID of a further shard is between 1 and ${SHARDS_MAX - 1}`;
  }
  if (names.length === 0 || names.length > SHARD_NAMES_MAX) {
    return `ERR an invitation names between 1 and ${SHARD_NAMES_MAX} nodes`;
  }
  const shard = shardOf(map, id) ?? emptyShard(id);
  return nameConflict(map, id, names) ?? withShard(map, { ...shard, invited: names });
}

/** The `shards` setting asks for this many shards. */
export function isDeclarationDue(map: SlotMap, count: number): boolean {
  const joined = joinedShards(map).length;
  return count > map.declaredCount && joined >= count && map.moves.length === 0;
}

export function withDeclaration(map: SlotMap, count: number): SlotMap | string {
  if (!isDeclarationDue(map, count)) return map;
  return withPlan({ ...map, declaredCount: count }, planRebalance(map));
}

/** The source reports that the target owns the slots, or (with a reason) that it never will. */
export function withEndedMove(map: SlotMap, moveId: number, failure: string | null): SlotMap {
  const move = map.moves.at(0);
  if (move?.id !== moveId) return map;
  const isStopped = failure !== null || (map.isCancelling && map.moves.length > 1);
  const shards = map.shards.map((shard) => {
    let { slots } = shard;
    if (failure === null && shard.id === move.from) slots = withoutSlots(slots, move.slots);
    if (failure === null && shard.id === move.to) slots = joinSlots(slots, move.slots);
    return { ...shard, slots, isLeaving: shard.isLeaving && !isStopped };
  });
  return withoutLeftShards(
    revised(map, {
      shards,
      moves: isStopped ? [] : map.moves.slice(1),
      isCancelling: false,
      failure: isStopped ? (failure ?? CANCELLED) : null,
    }),
  );
}

export const CANCELLED = "the move was cancelled";

function withPlan(map: SlotMap, plan: readonly PlannedMove[]): SlotMap | string {
  const absent = map.shards.find(({ clusterId, slots }) => clusterId === null && slots.length > 0);
  if (absent !== undefined) return `ERR shard ${absent.id} owns slots and has not joined again yet`;
  return withoutLeftShards(
    revised(map, {
      moves: plan.map((move, index) => ({ id: map.nextMoveId + index, ...move })),
      nextMoveId: map.nextMoveId + plan.length,
      plannedSlots: plan.reduce((count, { slots }) => count + countSlots(slots), 0),
      failure: null,
    }),
  );
}

function withoutLeftShards(map: SlotMap): SlotMap {
  const left = map.moves.length > 0 ? [] : map.shards.filter(({ isLeaving }) => isLeaving);
  const removed = [...map.removed, ...left.flatMap(({ clusterId }) => clusterId ?? [])];
  const shards = map.shards.filter((shard) => !left.includes(shard));
  return { ...map, shards, removed: removed.slice(-REMOVED_MAX) };
}

function withShard(map: SlotMap, shard: Shard): SlotMap {
  const others = map.shards.filter(({ id }) => id !== shard.id);
  return revised(map, { shards: [...others, shard].toSorted((one, other) => one.id - other.id) });
}

function emptyShard(id: number): Shard {
  return { id, ...VACANT, invited: [], slots: [], isLeaving: false };
}

function revised(map: SlotMap, changes: Partial<SlotMap>): SlotMap {
  return { ...map, ...changes, revision: map.revision + 1 };
}
