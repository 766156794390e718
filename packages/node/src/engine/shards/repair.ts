/**
 * A repair decides who owns which slots after a shard was recovered or restored. The shards concerned (participants)
 * stop their moves and report the slots that they have data for (claims). The first shard, whose log holds the slot
 * map, then gives each slot to the shard with its newest data. DESIGN.md has the argument.
 */
import {
  emptyShard,
  FIRST_SHARD,
  lostSlots,
  revised,
  runningMoves,
  shardOf,
  withoutShards,
  withShard,
  type Shard,
  type SlotClaims,
  type SlotData,
  type SlotMap,
} from "./slot-map.ts";
import {
  ALL_SLOTS,
  commonSlots,
  countSlots,
  joinSlots,
  withoutSlots,
  type SlotRanges,
} from "./slots.ts";

/** What a group's own copy of the map says. It may be newer than the map of a restored first shard. */
export interface MapKnowledge {
  readonly nextMoveId: number;
  readonly shards: readonly { readonly id: number; readonly names: readonly string[] }[];
}

/** These shards, and those with which they are moving slots. */
export function repairParticipants(map: SlotMap, ids: readonly number[]): readonly number[] {
  const moves = runningMoves(map).filter(({ from, to }) => ids.includes(from) || ids.includes(to));
  return [...new Set([...ids, ...moves.flatMap(({ from, to }) => [from, to])])];
}

/** Adds the participants to the repair and drops all planned moves, except those already running between other shards. */
export function withRepair(map: SlotMap, participants: readonly number[], cause: string): SlotMap {
  const moves = runningMoves(map).filter(({ from }) => !participants.includes(from));
  const isStopped = moves.length < map.moves.length;
  const shards = map.shards.map((shard) => ({
    ...(participants.includes(shard.id) && shard.repair === undefined
      ? asParticipant(map, shard, false)
      : shard),
    isLeaving: shard.isLeaving && !isStopped,
  }));
  return revised(map, {
    shards,
    moves,
    isCancelling: map.isCancelling && moves.length > 0,
    failure: isStopped ? cause : map.failure,
  });
}

/** Marks the shard as a participant that must report new claims. */
export function asParticipant(map: SlotMap, shard: Shard, hasRejoined: boolean): Shard {
  const id = `${map.shards[0].clusterId}:${map.revision}`;
  return { ...shard, repair: { id, hasRejoined, claims: null } };
}

/** A restored first shard learns of the moves and shards that came after its backup, so that it waits for the right shards. */
export function withKnowledge(map: SlotMap, known: MapKnowledge): SlotMap {
  if (known.nextMoveId <= map.nextMoveId) return map;
  let next: SlotMap = { ...map, nextMoveId: known.nextMoveId };
  if (map.shards[0].repair === undefined) return next;
  const isGone = ({ id, clusterId }: Shard): boolean =>
    clusterId === null && !known.shards.some((shard) => shard.id === id);
  next = withoutShards(next, next.shards.filter(isGone));
  for (const { id, names } of known.shards) {
    const shard = shardOf(next, id) ?? emptyShard(id);
    if (shard.clusterId !== null) continue;
    const invited = [...new Set([...shard.invited, ...names])];
    next = withShard(next, asParticipant(next, { ...shard, invited }, false));
  }
  return next;
}

export function withClaims(map: SlotMap, shardId: number, claims: SlotClaims): SlotMap {
  const shard = shardOf(map, shardId);
  if (shard?.repair?.id !== claims.repairId || shard.repair.claims !== null) return map;
  return resolved(withShard(map, { ...shard, repair: { ...shard.repair, claims } }));
}

/** The participants that have not reported yet. */
export function silentShards(map: SlotMap): readonly Shard[] {
  return map.shards.filter(({ repair }) => repair?.claims === null);
}

function waitsOnlyForEmptyShards(map: SlotMap): boolean {
  const silent = silentShards(map);
  return (
    silent.length > 0 &&
    silent.every(({ clusterId, slots }) => clusterId === null && slots.length === 0) &&
    lostSlots(map).length === 0
  );
}

/**
 * Ends a repair that waits only for shards that were empty at the backup. Only logs of release 0.3.0 contain this step, because
 * such a shard may have gained slots since.
 */
export function withoutEmptyParticipants(map: SlotMap): SlotMap {
  if (!waitsOnlyForEmptyShards(map)) return map;
  const silent = silentShards(map);
  const shards = map.shards.map((shard) => (silent.includes(shard) ? settled(shard) : shard));
  return resolved(revised(map, { shards }));
}

/**
 * The operator gives up the shards that have not reported. Slots that no remaining shard has data for go, without keys,
 * to the shard with the fewest slots.
 */
export function withAcceptedLoss(map: SlotMap, revision: number): SlotMap | string {
  if (revision !== map.revision) return "ERR the slot map has changed; check the losses again";
  const silent = silentShards(map);
  if (silent.length === 0 && lostSlots(map).length === 0) return "ERR there is nothing to repair";
  if (map.moves.length > 0) return "ERR other slots are being moved; wait for that";
  const next = resolved(revised(withoutShards(map, silent), {}));
  const slots = lostSlots(next);
  if (slots.length === 0) return next;
  const [heir] = next.shards
    .filter(({ id, level }) => id === FIRST_SHARD || level !== undefined)
    .filter(({ clusterId }) => clusterId !== null)
    .toSorted((one, other) => countSlots(one.slots) - countSlots(other.slots));
  return {
    ...withShard(next, { ...heir, slots: joinSlots(heir.slots, slots) }),
    moves: [{ id: next.nextMoveId, from: heir.id, to: heir.id, slots }],
    nextMoveId: next.nextMoveId + 1,
    plannedSlots: countSlots(slots),
    failure: null,
  };
}

/** The priority of a claim. A higher rank wins a slot; within a rank, the higher epoch (the newer data) wins. */
const Rank = {
  /** A restored shard's slots, and copies that an unfinished move has left on any shard. */
  Doubtful: 0,
  /** The map's slots for a shard that has not reported. They only route requests until it does. */
  Presumed: 1,
  /** The slots of a shard whose log is intact, because it was neither restored nor recovered. */
  Intact: 2,
  /**
   * The slots of an intact shard that has rejoined. Two intact shards claim one slot only if an earlier repair gave up
   * on one of them, and that one has the original keys.
   */
  Returned: 3,
} as const;

interface Candidate extends SlotData {
  readonly shardId: number;
  readonly rank: number;
  readonly isCopy: boolean;
}

function candidatesOf({ id: shardId, slots, repair }: Shard): readonly Candidate[] {
  if (repair === undefined) return [];
  const { claims, hasRejoined } = repair;
  if (claims === null) return [{ shardId, slots, epoch: 0, rank: Rank.Presumed, isCopy: false }];
  const intact = hasRejoined ? Rank.Returned : Rank.Intact;
  return [
    { shardId, ...claims.owned, rank: claims.isRestored ? Rank.Doubtful : intact, isCopy: false },
    ...claims.copies.map((copy) => ({ shardId, ...copy, rank: Rank.Doubtful, isCopy: true })),
  ];
}

/** Gives each slot to its best candidate. The result is final, and the repair ends, once every participant has reported. */
function resolved(map: SlotMap): SlotMap {
  const outside = map.shards.filter(({ repair }) => repair === undefined);
  let free = withoutSlots(ALL_SLOTS, joinSlots(...outside.map(({ slots }) => slots)));
  const won = new Map<number, SlotRanges>();
  // At the same epoch, a source that still owns the slots may have taken writes since it was copied.
  const candidates = map.shards
    .flatMap(candidatesOf)
    .toSorted(
      (a, b) => b.rank - a.rank || b.epoch - a.epoch || Number(a.isCopy) - Number(b.isCopy),
    );
  for (const { shardId, slots } of candidates) {
    won.set(shardId, joinSlots(won.get(shardId) ?? [], commonSlots(slots, free)));
    free = withoutSlots(free, slots);
  }
  const isFinal = silentShards(map).length === 0;
  const shards = map.shards.map((shard) => ({
    ...(isFinal ? settled(shard) : shard),
    slots: won.get(shard.id) ?? shard.slots,
  }));
  return { ...map, shards };
}

function settled({ repair: _repair, ...shard }: Shard): Shard {
  return shard;
}
