/**
 * How the first shard (shard 0), whose log holds the slot map, changes it. Each function returns the new map, the same
 * map if nothing changes, or an error reply. A group is the Raft group that serves a shard. A repair decides who owns
 * which slots after a group was restored or recovered (repair.ts).
 */
import {
  asParticipant,
  repairParticipants,
  withAcceptedLoss,
  withClaims,
  withKnowledge,
  withRepair,
  type MapKnowledge,
} from "./repair.ts";
import {
  emptyShard,
  isRepairing,
  lostSlots,
  moveOf,
  revised,
  runningMoves,
  VACANT,
  withoutShards,
  withShard,
  FIRST_SHARD,
  joinedShards,
  shardOf,
  SHARDS_MAX,
  type SlotClaims,
  type PlannedMove,
  type Shard,
  type ShardChange,
  type ShardMember,
  type SlotMap,
} from "./slot-map.ts";
import {
  ALL_SLOTS,
  commonSlots,
  countSlots,
  formatSlots,
  isSlotRanges,
  joinSlots,
  withoutSlots,
  lastSlots,
  SLOT_COUNT,
  type SlotRanges,
} from "./slots.ts";

/** What a group reports about itself. */
export interface GroupReport {
  readonly id: number;
  readonly clusterId: string;
  readonly members: readonly ShardMember[];
  readonly membersIndex: number;
  /**
   * `lineage` identifies the sharded cluster (`SlotMap.lineage`). It is null, and `owned` is empty, for a group that
   * has never been a shard.
   */
  readonly lineage: string | null;
  readonly owned: SlotRanges;
  /** Absent if the group or the first shard is below feature level 11. Such a group cannot take part in a repair. */
  readonly status?: GroupStatus;
}

export interface GroupStatus {
  readonly level: number;
  /** The group was recovered or restored, and no repair has yet decided which slots it owns. */
  readonly isRestored: boolean;
  /** Null for a group that has never been a shard. */
  readonly known: MapKnowledge | null;
  /** The slots that the group has data for, by its own log. Null unless it takes part in a repair. */
  readonly claims: SlotClaims | null;
}

/** Limits the names in one invitation, and the members of one shard. */
export const SHARD_NAMES_MAX = 64;

const MOVING = "ERR slots are being moved; wait for that, or run FERRITE.SHARD CANCEL";
const UNSETTLED = "ERR the ownership of some slots is not settled; run `ferrite shard repair`";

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

/**
 * The map after the first shard was restored and so has a new cluster ID. It forgets the other groups, so that a copy
 * of a cluster never talks to the original.
 */
export function restoredMap(map: SlotMap, first: GroupReport): SlotMap {
  const { clusterId, members, membersIndex, owned: slots } = first;
  const shards = map.shards.map((shard) => {
    if (shard.id === FIRST_SHARD) return { ...shard, clusterId, members, membersIndex, slots };
    const invited = [...new Set([...shard.invited, ...shard.members.map(({ name }) => name)])];
    // If the backup was taken during a move, the first shard may own other slots than the map says. Its own record
    // wins.
    const given = withoutSlots(map.shards[0].slots, slots);
    const taken = map.moves.at(0)?.to === shard.id ? given : [];
    const own = joinSlots(withoutSlots(shard.slots, slots), taken);
    return { ...shard, ...VACANT, invited, slots: own, isLeaving: false };
  });
  const restored = revised(map, { shards, moves: [], isCancelling: false });
  if (first.status === undefined) return restored;
  const mayOwn = ({ id }: Shard): boolean => mayOwnSlots(map, shardOf(map, id)!);
  return {
    ...restored,
    shards: shards.map((shard) => (mayOwn(shard) ? asParticipant(restored, shard, false) : shard)),
    failure: map.moves.length > 0 ? "the first shard was restored" : map.failure,
  };
}

/** Whether the shard may have slots in a later map. After a restore of the first shard, only the shard's own log can tell. */
export function mayOwnSlots(map: SlotMap, { clusterId, repair, slots, invited }: Shard): boolean {
  const mayHaveJoined = map.sharedSettings !== undefined && invited.length > 0;
  return clusterId !== null || repair !== undefined || slots.length > 0 || mayHaveJoined;
}

/** A group joins, or reports a change. `isInvited`: the reporting node is named in the shard's invitation. */
export function withGroup(map: SlotMap, group: GroupReport, isInvited: boolean): SlotMap | string {
  const { id, clusterId, members, membersIndex, status } = group;
  const shard = shardOf(map, id) ?? emptyShard(id);
  const isKnown = shard.clusterId === clusterId;
  if (isKnown && (membersIndex <= shard.membersIndex || haveSameMembers(shard, group))) {
    return status === undefined ? map : withStatus(map, shard, status);
  }
  const names = members.map(({ name }) => name);
  const refusal =
    (isKnown ? null : joinRefusal(map, shard, group, isInvited)) ?? nameConflict(map, id, names);
  if (refusal !== null) return refusal;
  const updated = { ...shard, clusterId, members, membersIndex, invited: [] };
  return isKnown ? withShard(map, updated) : withJoined(map, updated, group);
}

function withStatus(map: SlotMap, shard: Shard, { level, claims }: GroupStatus): SlotMap {
  const isRaised = shard.id !== FIRST_SHARD && level > (shard.level ?? 0);
  const next = isRaised ? withShard(map, { ...shard, level }) : map;
  return claims === null ? next : withClaims(next, shard.id, claims);
}

/** A group that has been a shard before, or that replaces one with slots, begins a repair or joins the current one. */
function withJoined(
  map: SlotMap,
  { level: _before, ...shard }: Shard,
  group: GroupReport,
): SlotMap | string {
  const { id, owned, status } = group;
  if (status === undefined) {
    const joined = withShard(map, shard);
    // A group of release 0.2.0 reports no claims. It owns exactly what the map says, and it drops its moves when it joins.
    const claims = { isRestored: false, owned: { slots: owned, epoch: 0 }, copies: [] };
    return (
      slotsRefusal(map, shard, group) ??
      (shard.repair ? withClaims(joined, id, { ...claims, repairId: shard.repair.id }) : joined)
    );
  }
  const joined = withShard(map, { ...shard, level: status.level });
  const isNew = status.known === null && shard.slots.length === 0 && shard.repair === undefined;
  if (isNew && moveOf(map, id) === undefined) return joined;
  // A group that was not restored has lost no entries, so its own record overrides the map. The shards to which the map
  // assigns its slots must join the repair to give them up.
  const rivals = status.isRestored
    ? []
    : map.shards.filter(({ slots }) => commonSlots(slots, owned).length > 0);
  const participants = repairParticipants(map, [id, ...rivals.map((rival) => rival.id)]);
  const isOutdated = (other: Shard): boolean =>
    participants.includes(other.id) && other.repair === undefined && !canRepair(other);
  const outdated = joined.shards.find(isOutdated);
  if (outdated !== undefined) {
    return `ERR shard ${id} cannot be replaced while it shares slots with shard ${outdated.id}; upgrade that shard first`;
  }
  const next = withRepair(joined, participants, `shard ${id} was replaced`);
  const repairing = withShard(next, asParticipant(next, shardOf(next, id)!, true));
  return status.known === null ? repairing : withKnowledge(repairing, status.known);
}

/**
 * Whether the shard is at feature level 11, which repairs need. The first shard always is here, because below that
 * level it receives no `GroupStatus`.
 */
function canRepair({ id, level }: Shard): boolean {
  return id === FIRST_SHARD || level !== undefined;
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
  const { id } = shard;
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
  return null;
}

/** Without a repair, a group can replace a shard only if it has exactly that shard's slots. */
function slotsRefusal(map: SlotMap, { id, slots }: Shard, group: GroupReport): string | null {
  if (moveOf(map, id) !== undefined) {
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
  if (change.kind === "repair") return withAcceptedLoss(map, change.revision);
  if (map.moves.length > 0) return MOVING;
  if (!isSettled(map)) return UNSETTLED;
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

/** Records that all shards copy these settings. See `SlotMap.sharedSettings`. */
export function withSharedSettings(map: SlotMap, names: readonly string[]): SlotMap {
  const sharedSettings = [...new Set([...(map.sharedSettings ?? []), ...names])];
  return sharedSettings.length === map.sharedSettings?.length
    ? map
    : revised(map, { sharedSettings });
}

/** Whether to divide the slots now, because the `shards` setting has risen to `count`. */
export function isDeclarationDue(map: SlotMap, count: number): boolean {
  const joined = joinedShards(map).length;
  return count > map.declaredCount && joined >= count && map.moves.length === 0 && isSettled(map);
}

function isSettled(map: SlotMap): boolean {
  return !isRepairing(map) && lostSlots(map).length === 0;
}

export function withDeclaration(map: SlotMap, count: number): SlotMap | string {
  if (!isDeclarationDue(map, count)) return map;
  return withPlan({ ...map, declaredCount: count }, planRebalance(map));
}

/** A shard of the move reports that the target owns the slots, or (with a reason) that it never will. */
export function withEndedMove(map: SlotMap, moveId: number, failure: string | null): SlotMap {
  const running = runningMoves(map);
  const move = running.find(({ id }) => id === moveId);
  if (move === undefined) return map;
  const isStopped = failure !== null || (map.isCancelling && map.moves.length > running.length);
  const moves = (isStopped ? running : map.moves).filter((other) => other !== move);
  const shards = map.shards.map((shard) => {
    let { slots } = shard;
    if (failure === null && shard.id === move.from) slots = withoutSlots(slots, move.slots);
    if (failure === null && shard.id === move.to) slots = joinSlots(slots, move.slots);
    return { ...shard, slots, isLeaving: shard.isLeaving && !isStopped };
  });
  return withoutLeftShards(
    revised(map, {
      shards,
      moves,
      isCancelling: map.isCancelling && moves.length > 0,
      failure: isStopped ? (failure ?? CANCELLED) : map.failure,
    }),
  );
}

export const CANCELLED = "the move was cancelled";

function withPlan(map: SlotMap, plan: readonly PlannedMove[]): SlotMap | string {
  const absent = map.shards.find(({ clusterId, slots }) => clusterId === null && slots.length > 0);
  if (absent !== undefined) return `ERR shard ${absent.id} owns slots and has not joined again yet`;
  const further = joinedShards(map).slice(1);
  // Parallel moves need feature level 11 on all shards. If another shard has a `level` in the map, the first shard is
  // at that level too.
  const isParallel = further.length > 0 && further.every(canRepair);
  const { isParallel: _before, ...serial } = map;
  return withoutLeftShards(
    revised(isParallel ? { ...map, isParallel } : serial, {
      moves: (isParallel ? inRounds(plan) : plan).map((move, index) => ({
        id: map.nextMoveId + index,
        ...move,
      })),
      nextMoveId: map.nextMoveId + plan.length,
      plannedSlots: plan.reduce((count, { slots }) => count + countSlots(slots), 0),
      failure: null,
    }),
  );
}

function withoutLeftShards(map: SlotMap): SlotMap {
  const left = map.moves.length > 0 ? [] : map.shards.filter(({ isLeaving }) => isLeaving);
  return withoutShards(map, left);
}

// Plans the moves that divide the slots evenly.

/**
 * Each move scans its source's keys once, and starts over after a failover. Larger moves need fewer scans, but repeat
 * more work.
 */
export const MOVE_SLOTS_MAX = 1024;

/** The fewest slots that must move so that all shards have equally many, except those that leave. */
export function planRebalance(map: SlotMap, leavingId: number | null = null): PlannedMove[] {
  const shards = joinedShards(map).map(({ id, slots, isLeaving }) => ({
    id,
    slots,
    stays: !isLeaving && id !== leavingId,
    surplus: countSlots(slots),
  }));
  const staying = shards.filter(({ stays }) => stays).toSorted((a, b) => b.surplus - a.surplus);
  for (const [rank, shard] of staying.entries()) {
    shard.surplus -= Math.ceil((SLOT_COUNT - rank) / staying.length);
  }
  const moves: PlannedMove[] = [];
  // Each source gives away its highest slots first, so visit the targets in descending order of ID.
  for (const target of shards.toReversed()) {
    for (const source of shards) {
      const count = Math.min(source.surplus, -target.surplus);
      if (count <= 0) continue;
      const slots = lastSlots(source.slots, count);
      source.slots = withoutSlots(source.slots, slots);
      source.surplus -= count;
      target.surplus += count;
      moves.push(...split(source.id, target.id, slots));
    }
  }
  return moves;
}

/** The moves that bring these slots to one shard. */
export function planMove(map: SlotMap, slots: SlotRanges, to: number): PlannedMove[] {
  return map.shards
    .filter(({ id }) => id !== to)
    .flatMap((source) => split(source.id, to, commonSlots(source.slots, slots)));
}

/** Orders the moves so that those between different pairs of shards are next to each other, and therefore run together. */
export function inRounds(moves: readonly PlannedMove[]): PlannedMove[] {
  const ordered: PlannedMove[] = [];
  for (let left = moves; left.length > 0;) {
    const busy = new Set<number>();
    left = left.filter((move) => {
      if (busy.has(move.from) || busy.has(move.to)) return true;
      busy.add(move.from).add(move.to);
      ordered.push(move);
      return false;
    });
  }
  return ordered;
}

function split(from: number, to: number, all: SlotRanges): PlannedMove[] {
  const moves: PlannedMove[] = [];
  for (let left = all; left.length > 0;) {
    const slots = lastSlots(left, MOVE_SLOTS_MAX);
    moves.push({ from, to, slots });
    left = withoutSlots(left, slots);
  }
  return moves;
}
