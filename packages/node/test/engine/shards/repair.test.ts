/** Tests the cases of slot map repair (after a shard is restored or replaced) that the simulator's scenarios do not reach. */
import { expect, it } from "vitest";
import {
  firstMap,
  restoredMap,
  withChange,
  withEndedMove,
  withGroup,
  type GroupReport,
  type GroupStatus,
} from "../../../src/engine/shards/map-changes.ts";
import {
  silentShards,
  withClaims,
  withoutEmptyParticipants,
} from "../../../src/engine/shards/repair.ts";
import {
  hasEnded,
  isRepairing,
  lostSlots,
  runningMoves,
  shardOf,
  type SlotData,
  type SlotMap,
} from "../../../src/engine/shards/slot-map.ts";
import { ALL_SLOTS, type SlotRanges } from "../../../src/engine/shards/slots.ts";
import { reportAtLevel } from "../../../src/engine/state-machine/shards/shard-writes.ts";

const LOW: SlotRanges = [[0, 8191]];
const HIGH: SlotRanges = [[8192, 16_383]];
const KNOWN = { nextMoveId: 1, shards: [] };

function group(id: number, status: Partial<GroupStatus> = {}, owned: SlotRanges = []): GroupReport {
  return {
    id,
    clusterId: `${status.isRestored === true ? "restored" : "cluster"}${id}`,
    members: [{ id: `id${id}`, name: `node${id}`, peerAddress: "p:1", clientAddress: "c:1" }],
    membersIndex: 1,
    lineage: null,
    owned,
    status: { level: 11, isRestored: false, known: null, claims: null, ...status },
  };
}

function accepted(map: SlotMap | string): SlotMap {
  if (typeof map === "string") throw new Error(map);
  return map;
}

function joined(count: number, level = 11): SlotMap {
  let map = firstMap(group(0));
  for (let id = 1; id < count; id++)
    map = accepted(withGroup(map, reportAtLevel(group(id), level), false));
  return map;
}

function moved(planned: SlotMap | string): SlotMap {
  let map = accepted(planned);
  for (const { id } of map.moves) map = withEndedMove(map, id, null);
  return map;
}

const balanced = (count: number, level = 11): SlotMap =>
  moved(withChange(joined(count, level), { kind: "rebalance" }));

function claimed(
  map: SlotMap,
  id: number,
  slots: SlotRanges,
  { epoch = 0, copies = [] as SlotData[] } = {},
): SlotMap {
  const { repair, clusterId } = shardOf(map, id)!;
  const isRestored = clusterId!.startsWith("restored");
  return withClaims(map, id, { repairId: repair!.id, isRestored, owned: { slots, epoch }, copies });
}

const withRestoredFirst = (map: SlotMap, slots: SlotRanges, epoch = 0): SlotMap =>
  claimed(restoredMap(map, group(0, { isRestored: true }, slots)), 0, slots, { epoch });

const rejoined = (
  map: SlotMap,
  id: number,
  slots: SlotRanges,
  status: Partial<GroupStatus> = {},
): SlotMap => accepted(withGroup(map, group(id, { known: KNOWN, ...status }, slots), true));

const slotsOf = (map: SlotMap) => map.shards.map(({ slots }) => slots);

/** Returns the rebalancing plan for four shards, of which shards 0 and 2 own all slots and shards 1 and 3 own none. */
function unevenPlan(level = 11): SlotMap {
  let map = balanced(4, level);
  for (const to of [0, 2])
    map = moved(withChange(map, { kind: "move", slots: shardOf(map, to + 1)!.slots, to }));
  return accepted(withChange(map, { kind: "rebalance" }));
}

it("slot moves between different pairs of shards run concurrently, unless a shard is at feature level 10", () => {
  const map = unevenPlan();
  const [one, other] = runningMoves(map);
  expect(new Set([one.from, one.to, other.from, other.to]).size).toBe(4);
  const next = withEndedMove(map, other.id, null);
  expect([hasEnded(next, one.id), hasEnded(next, other.id), runningMoves(next).length]).toEqual([
    false,
    true,
    2,
  ]);
  expect(runningMoves(unevenPlan(10))).toHaveLength(1);
});

it("a failed move or a replaced shard stops the rebalancing plan, but not a running move between two other shards", () => {
  const map = unevenPlan();
  const [one, other] = runningMoves(map);
  const failed = withEndedMove(map, one.id, "no memory");
  const replaced = rejoined(map, one.to, [], { isRestored: true });
  expect([failed.moves, replaced.moves]).toEqual([[other], [other]]);
  expect(withEndedMove(failed, other.id, null).failure).toBe("no memory");
  expect(silentShards(replaced).map(({ id }) => id)).toEqual(
    [one.from, one.to].toSorted((a, b) => a - b),
  );
});

it("if two restored shards claim the same slots, the claim with the higher ownership epoch wins", () => {
  const map = rejoined(withRestoredFirst(balanced(2), ALL_SLOTS, 4), 1, HIGH, { isRestored: true });
  expect(slotsOf(claimed(map, 1, HIGH, { epoch: 5 }))).toEqual([LOW, HIGH]);
  expect(slotsOf(claimed(map, 1, HIGH, { epoch: 3 }))).toEqual([ALL_SLOTS, []]);
});

it("slot claims that carry the ID of a different repair are ignored", () => {
  const map = rejoined(balanced(2), 1, HIGH, { isRestored: true });
  const claims = {
    repairId: "other",
    isRestored: true,
    owned: { slots: HIGH, epoch: 0 },
    copies: [],
  };
  expect(withClaims(map, 1, claims)).toBe(map);
});

it("a first shard that was restored from a backup waits for a shard that is missing from its slot map but known to a surviving shard", () => {
  const known = { nextMoveId: 99, shards: [0, 1, 2].map((id) => ({ id, names: [`node${id}`] })) };
  const map = claimed(rejoined(withRestoredFirst(balanced(2), LOW), 1, HIGH, { known }), 1, HIGH);
  expect(silentShards(map)).toMatchObject([{ id: 2, invited: ["node2"] }]);
  expect(map.nextMoveId).toBe(99);
});

it("a shard that has kept its data gets its slots back when it rejoins after the slot map was repaired without it", () => {
  const alone = withoutEmptyParticipants(withRestoredFirst(joined(2), ALL_SLOTS));
  expect([isRepairing(alone), shardOf(alone, 1)!.invited]).toEqual([false, ["node1"]]);
  const map = claimed(claimed(rejoined(alone, 1, HIGH), 0, ALL_SLOTS, { epoch: 9 }), 1, HIGH);
  expect([isRepairing(map), slotsOf(map)]).toEqual([false, [LOW, HIGH]]);
});

it("a lost shard that owns slots is given up only on an operator's repair request, which must name the current revision of the slot map", () => {
  const map = withRestoredFirst(balanced(2), LOW);
  expect(withoutEmptyParticipants(map)).toBe(map);
  expect(withChange(map, { kind: "rebalance" })).toMatch(/not settled/);
  expect(withChange(map, { kind: "repair", revision: map.revision - 1 })).toMatch(/has changed/);
  const repaired = accepted(withChange(map, { kind: "repair", revision: map.revision }));
  expect(repaired.moves).toMatchObject([{ from: 0, to: 0, slots: HIGH }]);
  expect(slotsOf(moved(repaired))).toEqual([ALL_SLOTS]);
});

it("an empty Raft group that replaces a shard leaves only that shard's slots without an owner", () => {
  const empty = { ...group(1), clusterId: "new" };
  const map = claimed(accepted(withGroup(balanced(2), empty, true)), 1, []);
  expect([isRepairing(map), lostSlots(map)]).toEqual([false, HIGH]);
});

it("a shard of release 0.2.0 can join a restored first shard, but is refused in any other repair", () => {
  const map = withRestoredFirst(balanced(2, 10), LOW);
  const old = (slots: SlotRanges) => withGroup(map, reportAtLevel(group(1, {}, slots), 10), true);
  expect(isRepairing(accepted(old(HIGH)))).toBe(false);
  expect(old(LOW)).toMatch(/restore it from a backup/);
  const moving = accepted(
    withChange(balanced(3, 10), { kind: "move", slots: [[16_383, 16_383]], to: 1 }),
  );
  expect(withGroup(moving, group(1, { isRestored: true, known: KNOWN }), true)).toMatch(
    /upgrade that shard/,
  );
});
