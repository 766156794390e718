/**
 * Tests HyperLogLogDraft, the working copy of a HyperLogLog that is being modified. It holds the highest rank of each register, in
 * sparse or dense form.
 */
import { array, assert, integer, property, tuple } from "fast-check";
import { describe, expect, it } from "vitest";
import {
  readRegister,
  RegisterUnion,
  writeRegister,
} from "../../../src/engine/commands/hyperloglog/dense-registers.ts";
import {
  HyperLogLogDraft,
  NOT_RAISED,
  RAISED,
} from "../../../src/engine/commands/hyperloglog/draft.ts";
import {
  DENSE_BYTES,
  HEADER_BYTES,
  REGISTERS,
} from "../../../src/engine/commands/hyperloglog/layout.ts";

/**
 * Generates updates as [register index, rank]. The indexes are close together, so that runs of the sparse encoding are split and
 * joined, and they reach the last register.
 */
const raises = array(tuple(integer({ min: 16_000, max: 16_383 }), integer({ min: 1, max: 6 })), {
  maxLength: 600,
});

describe("A working copy (draft) of a HyperLogLog", () => {
  it("stores the highest rank of each register, and reports whether an update changed the register", async () => {
    await assert(
      property(raises, (all) => {
        const draft = new HyperLogLogDraft();
        draft.begin();
        const registers = new Map<number, number>();
        for (const [index, rank] of all) {
          const isNew = rank > (registers.get(index) ?? 0);
          if (isNew) registers.set(index, rank);
          expect(draft.raise(index, rank)).toBe(isNew ? RAISED : NOT_RAISED);
        }
        expect(draft.length).toBeLessThanOrEqual(draft.sparseBytesMax);
        expect(draft.makeDense()).toBe(true);
        for (let index = 15_900; index < 16_384; index++) {
          expect(readRegister(draft.bytes, HEADER_BYTES, index)).toBe(registers.get(index) ?? 0);
        }
      }),
    );
  });

  it("becomes dense when it would be longer than hll-sparse-max-bytes", () => {
    const draft = new HyperLogLogDraft();
    draft.sparseBytesMax = 24;
    draft.begin();
    // An empty draft has 18 bytes. Each of these updates splits a run of zeros, which adds 3 bytes.
    draft.raise(1000, 1);
    draft.raise(2000, 1);
    expect(draft.length).toBe(24);
    draft.raise(1000, 2);
    expect(draft.length).toBe(24);
    draft.raise(3000, 1);
    expect(draft.length).toBe(DENSE_BYTES);
  });

  it("has the same bytes whether or not it caches the position of the last update, for sorted and unsorted updates", async () => {
    await assert(
      property(raises, (all) => {
        for (const order of [all, all.toSorted(([one], [other]) => one - other)]) {
          const remembering = new HyperLogLogDraft();
          const forgetful = new HyperLogLogDraft();
          remembering.begin();
          forgetful.begin();
          for (const [index, rank] of order) {
            remembering.raise(index, rank);
            forgetful.raise(index, rank);
            // Reloading the bytes makes the draft forget the cached position of its last update.
            const copy = Buffer.from(forgetful.bytes.subarray(0, forgetful.length));
            forgetful.load(copy, 0, copy.length);
          }
          const bytesOf = (draft: HyperLogLogDraft): Buffer =>
            draft.bytes.subarray(0, draft.length);
          expect(bytesOf(remembering).equals(bytesOf(forgetful))).toBe(true);
        }
      }),
    );
  });
});

it("a union of HyperLogLogs keeps the higher of the two values of each register", () => {
  const union = new RegisterUnion();
  const valuesOf = [
    (index: number) => (index >> 2) & 63,
    (index: number) => ((index >> 8) + index) & 63,
  ];
  for (const valueOf of valuesOf) {
    const dense = new Uint8Array(1 + (REGISTERS * 6) / 8);
    for (let index = 0; index < REGISTERS; index++) writeRegister(dense, 1, index, valueOf(index));
    union.addDense(dense, 1);
  }
  const highest = Array.from({ length: REGISTERS }, (_, index) =>
    Math.max(...valuesOf.map((valueOf) => valueOf(index))),
  );
  expect([...union.bytes]).toEqual(highest);
  const histogram = new Int32Array(64);
  union.count(histogram);
  expect([...histogram]).toEqual(
    Array.from(histogram, (_, value) => highest.filter((one) => one === value).length),
  );
});
