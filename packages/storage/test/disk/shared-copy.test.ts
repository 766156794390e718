import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { copyShared } from "../../src/disk/formats/record-contents.ts";

const shared = (length: number): Uint8Array => new Uint8Array(new SharedArrayBuffer(length));

describe("copying to and from shared memory", () => {
  it("behaves like `set` in both directions, at any offset", async () => {
    const offset = fc.nat(9);
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), offset, offset, (bytes, at, backAt) => {
        const sharedTarget = shared(at + bytes.length + 1).fill(7);
        const expected = Uint8Array.from(sharedTarget);
        expected.set(bytes, at);
        copyShared(bytes, sharedTarget, at);
        expect([...sharedTarget]).toEqual([...expected]);
        const back = new Uint8Array(backAt + bytes.length);
        copyShared(sharedTarget.subarray(at, at + bytes.length), back, backAt);
        expect([...back.subarray(backAt)]).toEqual([...bytes]);
      }),
    );
  });

  it("throws instead of truncating a source that does not fit", () => {
    const target = shared(4);
    expect(() => copyShared(Uint8Array.of(1, 2, 3), target, 2)).toThrow(RangeError);
    expect([...target]).toEqual([0, 0, 0, 0]);
  });
});
