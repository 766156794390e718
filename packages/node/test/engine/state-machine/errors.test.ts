/** These tests make the JavaScript runtime throw the real errors, so that they notice if a new version changes the wording. */
import { expect, it } from "vitest";
import { ownMemoryError } from "../../../src/engine/state-machine/errors.ts";

function thrownBy(work: () => unknown): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  return expect.unreachable("nothing was thrown");
}

const deepen = (depth: number): number => (depth < 0 ? 0 : deepen(depth + 1) + 1);

it.each<[string, () => unknown]>([
  ["an offset beyond a buffer", () => Buffer.alloc(8).writeDoubleLE(1, 8)],
  ["a buffer that is too short", () => Buffer.alloc(2).readUInt32LE(0)],
  ["a number that does not fit", () => Buffer.alloc(8).writeUInt8(256)],
  ["an offset beyond a view", () => new DataView(new ArrayBuffer(4)).getFloat64(0)],
  ["a copy that does not fit", () => new Uint8Array(1).set([1, 2])],
  ["a negative size", () => new Float64Array(-1)],
  ["a text that is too long", () => "x".repeat(2 ** 30)],
  ["a fraction as a BigInt", () => BigInt(0.5)],
  ["a division by zero", () => 1n / BigInt(0)],
])(
  "the RangeError for %s is treated as a deterministic error, not as a lack of memory",
  (_what, work) => {
    const error = thrownBy(work);
    expect(error).toBeInstanceOf(RangeError);
    expect(ownMemoryError("set", error)).toBeNull();
  },
);

it.each<[string, () => unknown]>([
  ["memory for a typed array", () => new Uint8Array(2 ** 52)],
  ["memory for a buffer", () => Buffer.allocUnsafeSlow(2 ** 52)],
  ["shared memory", () => new SharedArrayBuffer(2 ** 52)],
  ["stack space", () => deepen(0)],
])(
  "running out of %s is classified as OWN_MEMORY, the error that stops the node",
  (_what, work) => {
    expect(ownMemoryError("set", thrownBy(work))?.code).toBe("OWN_MEMORY");
  },
);
