import { expect, it } from "vitest";
import { BLOCK_BYTES, CUT_BYTES_MAX, entryBytes } from "../../../src/engine/state-machine/batch.ts";

it("the allocator for Raft log entries never returns overlapping memory, even across many blocks", () => {
  const lengths = Array.from({ length: 200 }, (_, at) => (at * 997) % CUT_BYTES_MAX);
  const given = lengths.map((length, at) => entryBytes(length).fill(at));
  expect(new Set(given.map(({ buffer }) => buffer)).size).toBeGreaterThan(10);
  expect(given.filter((bytes, at) => !bytes.equals(Buffer.alloc(lengths[at], at)))).toEqual([]);
});

it("the allocator for Raft log entries gives a request above CUT_BYTES_MAX its own buffer", () => {
  expect(entryBytes(CUT_BYTES_MAX).buffer.byteLength).toBe(BLOCK_BYTES);
  expect(entryBytes(CUT_BYTES_MAX + 1).buffer.byteLength).toBe(CUT_BYTES_MAX + 1);
});
