import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { copyShared } from "../../src/disk/formats/shared-copy.ts";

const shared = (length: number): Uint8Array => new Uint8Array(new SharedArrayBuffer(length));

describe("copying memory that threads share", () => {
  it("does what `set` does, there and back, from and to any place", async () => {
    const place = fc.nat(9);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), place, place, (bytes, at, backAt) => {
        const there = shared(at + bytes.length + 1).fill(7);
        const expected = Uint8Array.from(there);
        expected.set(bytes, at);
        copyShared(bytes, there, at);
        expect([...there]).toEqual([...expected]);
        const back = new Uint8Array(backAt + bytes.length);
        copyShared(there.subarray(at, at + bytes.length), back, backAt);
        expect([...back.subarray(backAt)]).toEqual([...bytes]);
      }),
    );
  });

  it("refuses what does not fit, instead of cutting it", () => {
    const target = shared(4);
    expect(() => copyShared(Uint8Array.of(1, 2, 3), target, 2)).toThrow(RangeError);
    expect([...target]).toEqual([0, 0, 0, 0]);
  });
});
