import { describe, expect, it } from "vitest";
import { SliceBytes } from "../../../src/cluster/replica/snapshots/snapshot-taker.ts";

function taken(slice: SliceBytes, ...texts: string[]): Buffer {
  for (const text of texts) slice.append(Buffer.from(`<${text}>`), 1, text.length + 1);
  return slice.take();
}

describe("the buffers in which the slices of a snapshot are written to disk", () => {
  it("are not overwritten until they are returned", () => {
    const slice = new SliceBytes(8);
    const [first, second] = [taken(slice, "ab", "c"), taken(slice, "def")];
    slice.giveBack(second);
    const later = [taken(slice, "ghi"), taken(slice, "jkl"), taken(slice, "mno")];
    expect([first, ...later].map(String)).toEqual(["abc", "ghi", "jkl", "mno"]);
  });

  it("are reused, so that two are enough while the disk keeps up", () => {
    const slice = new SliceBytes(8);
    const buffers = new Set<ArrayBufferLike>();
    for (let round = 0; round < 100; round++) {
      const bytes = taken(slice, String(round));
      expect(String(bytes)).toBe(String(round));
      buffers.add(bytes.buffer);
      slice.giveBack(bytes);
    }
    expect(buffers.size).toBe(2);
  });

  it("are still reused after a large value has needed a larger buffer", () => {
    const slice = new SliceBytes(8);
    const usual = taken(slice, "a");
    slice.giveBack(usual);
    taken(slice, "b");
    const large = taken(slice, "abc", "x".repeat(100));
    expect(taken(slice, "def").buffer).toBe(usual.buffer);
    expect(String(large)).toBe(`abc${"x".repeat(100)}`);
  });

  it("are not kept if they were enlarged for a large value", () => {
    const slice = new SliceBytes(8);
    const large = taken(slice, "abc", "x".repeat(100));
    expect(String(large)).toBe(`abc${"x".repeat(100)}`);
    slice.giveBack(large);
    const later = [taken(slice, "a"), taken(slice, "b"), taken(slice, "c")];
    expect(later.map(({ buffer }) => buffer.byteLength)).toEqual([8, 8, 8]);
  });
});
