import { CHUNK_BYTES } from "@ferrite/storage";
import { expect, it } from "vitest";
import {
  CacheMemory,
  EXTRA_CHUNKS,
  SPARE_SHARE,
} from "../../../src/cluster/replica/context/cache-memory.ts";
import { EntryPool } from "../../../src/engine/state-machine/entry-pool.ts";

const CACHE_CHUNKS = 3;
const KEPT = CACHE_CHUNKS + EXTRA_CHUNKS;

it.each([
  ["all chunks of a full cache", KEPT, KEPT],
  ["only a full cache's worth of chunks if more were returned", KEPT + 5, KEPT],
])("the log cache reuses %s, and hands out no chunk twice", (_, count, again) => {
  const memory = new CacheMemory(CACHE_CHUNKS * CHUNK_BYTES, undefined);
  const take = (): Buffer[] => Array.from({ length: count }, () => memory.take());
  const first = take();
  for (const chunk of first) memory.giveBack(chunk);
  const second = take();
  expect(new Set(second).size).toBe(count);
  expect(second.filter((chunk) => first.includes(chunk)).length).toBe(again);
});

it("the log cache releases its memory chunks only when the log uses none of them", () => {
  const memory = new CacheMemory(CACHE_CHUNKS * CHUNK_BYTES, undefined);
  const [first, second] = [memory.take(), memory.take()];
  memory.giveBack(first);
  memory.release();
  expect(memory.take() === first).toBe(true);
  for (const chunk of [first, second]) memory.giveBack(chunk);
  memory.release();
  expect([first, second].includes(memory.take())).toBe(false);
});

it("the size of the log cache limits how many free buffers the entry pool keeps", () => {
  const pool = new EntryPool();
  const { chunkBytes } = new CacheMemory(64 * CHUNK_BYTES, undefined, pool);
  expect(pool.spareBytesMax).toBe((64 * SPARE_SHARE + EXTRA_CHUNKS) * chunkBytes);
});
