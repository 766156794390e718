import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  firstMap,
  restoredMap,
  SHARD_NAMES_MAX,
  withChange,
  withDeclaration,
  withEndedMove,
  withGroup,
  MOVE_SLOTS_MAX,
  type GroupReport,
} from "../../../src/engine/shards/map-changes.ts";
import { SHARDS_MAX, type SlotMap } from "../../../src/engine/shards/slot-map.ts";
import {
  ALL_SLOTS,
  commonSlots,
  countSlots,
  hasSlot,
  isSlotRanges,
  joinSlots,
  SLOT_COUNT,
  slotOf,
  withoutSlots,
  type SlotRanges,
} from "../../../src/engine/shards/slots.ts";

function group(id: number, more: Partial<GroupReport> = {}): GroupReport {
  const members = [{ id: `id${id}`, name: `node${id}`, peerAddress: "p:1", clientAddress: "c:1" }];
  return {
    id,
    clusterId: `cluster${id}`,
    members,
    membersIndex: 1,
    lineage: null,
    owned: [],
    ...more,
  };
}

function accepted(map: SlotMap | string): SlotMap {
  if (typeof map === "string") throw new Error(map);
  return map;
}

function joined(count: number, from: SlotMap = firstMap(group(0))): SlotMap {
  let map = from;
  for (let id = from.shards.length; id < count; id++)
    map = accepted(withGroup(map, group(id), false));
  return map;
}

function moved(planned: SlotMap | string): SlotMap {
  let map = accepted(planned);
  for (const move of map.moves) {
    expect(countSlots(move.slots)).toBeLessThanOrEqual(MOVE_SLOTS_MAX);
    map = withEndedMove(map, move.id, null);
  }
  return map;
}

const balanced = (count: number): SlotMap =>
  moved(withChange(joined(count), { kind: "rebalance" }));

function expectEven({ shards }: SlotMap): void {
  const counts = shards.map(({ slots }) => countSlots(slots));
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
  expect(counts.reduce((sum, count) => sum + count)).toBe(SLOT_COUNT);
  expect(joinSlots(...shards.map(({ slots }) => slots))).toEqual(ALL_SLOTS);
}

describe("hash slots", () => {
  it.each([
    ["123456789", 0x31c3],
    ["foo", 12_182],
    ["{foo}bar", 12_182],
    ["x{foo}{bar}", 12_182],
    ["", 0],
  ])("map the key %j to slot %i", (key, slot) => {
    expect(slotOf(Buffer.from(key))).toBe(slot);
    expect(slotOf(Buffer.from(`{${key}}`), 1, key.length + 1)).toBe(slot);
  });

  it("that are stored as ranges support union, difference and intersection", async () => {
    const range = fc
      .tuple(fc.nat(30), fc.nat(5))
      .map(([first, more]): SlotRanges => [[first, first + more]]);
    const set = fc.array(range).map((ranges) => joinSlots(...ranges));
    await fc.assert(
      fc.property(set, set, fc.nat(36), (one, other, slot) => {
        const results = [joinSlots(one, other), withoutSlots(one, other), commonSlots(one, other)];
        const [inOne, inOther] = [hasSlot(one, slot), hasSlot(other, slot)];
        expect(results.map((ranges) => hasSlot(ranges, slot))).toEqual([
          inOne || inOther,
          inOne && !inOther,
          inOne && inOther,
        ]);
        expect(results.every((ranges) => isSlotRanges(ranges))).toBe(true);
      }),
    );
  });
});

describe("when slots are rebalanced,", () => {
  it.each([2, 3, 10, 50, SHARDS_MAX])("%i shards get equally many slots", (count) => {
    const map = balanced(count);
    expectEven(map);
    expect(accepted(withChange(map, { kind: "rebalance" })).moves).toEqual([]);
  });

  it("a third shard gets its slots from both existing shards, and no other slot moves", () => {
    const planned = accepted(withChange(joined(3, balanced(2)), { kind: "rebalance" }));
    expect(planned.plannedSlots).toBe(5461);
    expect(new Set(planned.moves.map(({ to }) => to))).toEqual(new Set([2]));
    expect(withChange(planned, { kind: "rebalance" })).toMatch(/being moved/);
    expectEven(moved(planned));
  });

  it("a removed shard leaves the slot map once its slots have moved, and cannot join again", () => {
    const map = moved(withChange(balanced(3), { kind: "remove", id: 1 }));
    expect(map.shards.map(({ id }) => id)).toEqual([0, 2]);
    expectEven(map);
    expect(withGroup(map, group(1), true)).toMatch(/was removed/);
    expect(withChange(map, { kind: "remove", id: 0 })).toMatch(/cannot be removed/);
  });

  it("a failed or cancelled plan keeps its finished moves, and keeps the shard that was to be removed", () => {
    const planned = accepted(withChange(balanced(3), { kind: "remove", id: 1 }));
    const [{ id, slots }] = planned.moves;
    const failed = withEndedMove(planned, id, "no memory");
    expect(failed).toMatchObject({ moves: [], failure: "no memory", shards: balanced(3).shards });
    const cancelled = withEndedMove(accepted(withChange(planned, { kind: "cancel" })), id, null);
    expect(cancelled.moves).toEqual([]);
    expect(cancelled.shards[1]).toMatchObject({
      isLeaving: false,
      slots: withoutSlots(planned.shards[1].slots, slots),
    });
    expect(withEndedMove(cancelled, id, null)).toBe(cancelled);
  });

  it("the `shards` setting causes a single even distribution, as soon as that many shards have joined", () => {
    const waiting = joined(2);
    expect(withDeclaration(waiting, 3)).toBe(waiting);
    const divided = moved(withDeclaration(joined(3), 3));
    expectEven(divided);
    expect(withDeclaration(divided, 3)).toBe(divided);
  });
});

describe("a Raft group that joins as a shard", () => {
  const map = balanced(2);
  const own = { lineage: map.lineage, owned: map.shards[1].slots, clusterId: "restored" };

  it.each([
    ["its shard ID belongs to another group", group(1, own), false, /another group is shard 1/],
    [
      "it is empty but would replace a shard that owns slots",
      group(1, { clusterId: "empty" }),
      true,
      /restore it/,
    ],
    [
      "it holds the data of another sharded cluster",
      group(1, { ...own, lineage: "other" }),
      true,
      /another sharded cluster/,
    ],
    [
      "it is already a shard under another ID",
      group(2, { clusterId: "cluster1" }),
      true,
      /another shard-id/,
    ],
    [
      "one of its nodes has the name of a node in another shard",
      group(2, { members: group(1).members }),
      true,
      /names must differ/,
    ],
  ])("is refused if %s", (_what, report, isInvited, error) => {
    expect(withGroup(map, report, isInvited)).toMatch(error);
  });

  it("replaces the existing shard with its ID if it was invited and owns that shard's slots", () => {
    expect(accepted(withGroup(map, group(1, own), true)).shards[1].clusterId).toBe("restored");
  });

  it("changes the recorded members of its shard only with a report that is newer than the last one", () => {
    const { members } = group(7);
    expect(withGroup(map, group(1, { members }), false)).toBe(map);
    expect(
      accepted(withGroup(map, group(1, { members, membersIndex: 2 }), false)).shards[1].members,
    ).toEqual(members);
  });

  it("must be invited again after the first shard is restored from a backup, so the restored slot map keeps its node names as an invitation", () => {
    const restored = restoredMap(map, group(0, { clusterId: "new", owned: map.shards[0].slots }));
    expect(restored.shards[1]).toMatchObject({
      clusterId: null,
      members: [],
      invited: ["node1"],
      slots: own.owned,
    });
    expect(withChange(restored, { kind: "rebalance" })).toMatch(/has not joined again/);
  });

  it("can be invited only with at most 64 nodes and a shard ID of at most 255", () => {
    const names = Array.from({ length: SHARD_NAMES_MAX + 1 }, (_, index) => `n${index}`);
    expect(withChange(map, { kind: "add", id: 2, names })).toMatch(/between 1 and 64 nodes/);
    expect(withChange(map, { kind: "add", id: SHARDS_MAX, names: ["n"] })).toMatch(
      /between 1 and 255/,
    );
  });
});
