import { beforeEach, describe, expect, it } from "vitest";
import { CapacityCheck } from "../../../src/cluster/replica/writes/capacity-check.ts";

const KIBIBYTE = 1024;
const MAX = 1000 * KIBIBYTE;

let blockBytes: number;
let appliedIndex: number;
let refusesWhenFull: boolean;
let capacity: CapacityCheck;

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
  capacity = new CapacityCheck(machine);
});

describe("the leader's check that a batch of writes fits into the keyspace", () => {
  it("reserves the worst-case size of all unapplied entries (limit: blockBytesMax)", () => {
    expect(capacity.isFor(62, 0)).toBe(true);
    expect(capacity.isFor(63, 0)).toBe(false);
    capacity.appended(1, 30, 0);
    capacity.appended(2, 20, 50 * KIBIBYTE);
    expect(capacity.isFor(6, 0)).toBe(true);
    expect(capacity.isFor(7, 0)).toBe(false);
    appliedIndex = 1;
    blockBytes = 80 * KIBIBYTE;
    expect(capacity.isFor(31, 0)).toBe(true);
    expect(capacity.isFor(32, 0)).toBe(false);
  });

  it("rejects writes on a new leader whose keyspace is mostly full, until that leader has applied the entries of earlier terms", () => {
    capacity.leaderChanged(9);
    blockBytes = MAX / 4;
    expect(capacity.isFor(1, 0)).toBe(true);
    blockBytes = (MAX * 3) / 4;
    expect(capacity.isFor(1, 0)).toBe(false);
    appliedIndex = 9;
    expect(capacity.isFor(1, 0)).toBe(true);
  });

  it("reserves no fixed overhead per write if each member refuses writes to a full keyspace when it applies them", () => {
    refusesWhenFull = true;
    capacity.leaderChanged(9);
    blockBytes = MAX - 100 * KIBIBYTE;
    expect(capacity.isFor(1000, 10 * KIBIBYTE)).toBe(true);
    expect(capacity.isFor(1, 51 * KIBIBYTE)).toBe(false);
    capacity.appended(10, 1000, 10 * KIBIBYTE);
    expect(capacity.appendedSizeBytes).toBe(10 * KIBIBYTE);
    appliedIndex = 10;
    expect(capacity.appendedSizeBytes).toBe(0);
  });
});
