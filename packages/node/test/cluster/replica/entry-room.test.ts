import { beforeEach, describe, expect, it } from "vitest";
import { CapacityCheck } from "../../../src/cluster/replica/writes/capacity-check.ts";

const KIBIBYTE = 1024;
const MAX = 1000 * KIBIBYTE;

let blockBytes: number;
let appliedIndex: number;
let refusesWhenFull: boolean;
let room: CapacityCheck;

beforeEach(() => {
  blockBytes = 0;
  appliedIndex = 0;
  refusesWhenFull = false;
  const machine = (): never =>
    ({
      keyspace: { blockBytes, blockBytesMax: MAX },
      appliedIndex,
      refusesWhenFull,
    }) as unknown as never;
  room = new CapacityCheck(machine);
});

describe("the room for what a leader appends", () => {
  it("is what is left when all that is not applied yet takes as much as it can (limit: blockBytesMax)", () => {
    expect(room.isFor(62, 0)).toBe(true);
    expect(room.isFor(63, 0)).toBe(false);
    room.appended(1, 30, 0);
    room.appended(2, 20, 50 * KIBIBYTE);
    expect(room.isFor(6, 0)).toBe(true);
    expect(room.isFor(7, 0)).toBe(false);
    appliedIndex = 1;
    blockBytes = 80 * KIBIBYTE;
    expect(room.isFor(31, 0)).toBe(true);
    expect(room.isFor(32, 0)).toBe(false);
  });

  it("is not known to a new leader that has much and has not applied what others appended", () => {
    room.leaderChanged(9);
    blockBytes = MAX / 4;
    expect(room.isFor(1, 0)).toBe(true);
    blockBytes = (MAX * 3) / 4;
    expect(room.isFor(1, 0)).toBe(false);
    appliedIndex = 9;
    expect(room.isFor(1, 0)).toBe(true);
  });

  it("is there for writes that members refuse by themselves in a full keyspace", () => {
    refusesWhenFull = true;
    room.leaderChanged(9);
    blockBytes = MAX - 100 * KIBIBYTE;
    expect(room.isFor(1000, 10 * KIBIBYTE)).toBe(true);
    expect(room.isFor(1, 51 * KIBIBYTE)).toBe(false);
    room.appended(10, 1000, 10 * KIBIBYTE);
    expect(room.appendedSizeBytes).toBe(10 * KIBIBYTE);
    appliedIndex = 10;
    expect(room.appendedSizeBytes).toBe(0);
  });
});
