import type { ColdPlace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import {
  READS_PER_LOAD_MAX,
  ValueLoader,
} from "../../../../src/cluster/replica/tiering/value-loader.ts";

const CACHE_BYTES = 10_000;
const PINNED_BYTES = 5000;

function placeOf(segmentId: number, lengthBytes = 2000): ColdPlace {
  const segment = { id: segmentId, sizeBytes: lengthBytes, checksum: 0 };
  return { segment, segmentId, offsetBytes: 0, lengthBytes, checksum: 0 };
}

function setUp() {
  const reads: ((error?: Error) => void)[] = [];
  const limits = { cacheBytes: CACHE_BYTES };
  const loader = new ValueLoader({
    cacheBytesMax: () => limits.cacheBytes,
    pinnedBytesMax: () => PINNED_BYTES,
    unwritten: () => undefined,
    readRange: () => expect.unreachable("each value has a segment of its own"),
    read: ({ lengthBytes }, done) =>
      void reads.push((error) => done(error ?? null, error ? null : Buffer.alloc(lengthBytes))),
  });
  const finish = (): void => {
    while (reads.length > 0) reads.shift()!();
  };
  const has = (id: number): boolean => loader.find(placeOf(id)) !== undefined;
  const load = (places: ColdPlace[], isForClient = true) =>
    loader.load(places, isForClient, () => {});
  return { loader, reads, limits, finish, has, load };
}

describe("the loader of values on disk", () => {
  it("has at most READS_PER_LOAD_MAX disk reads in flight per load, and continues after an error", () => {
    const { reads, finish, load } = setUp();
    const loading = load(Array.from({ length: 3 * READS_PER_LOAD_MAX }, (_, id) => placeOf(id)));
    reads.shift()!();
    expect(reads).toHaveLength(READS_PER_LOAD_MAX);
    reads.shift()!(new Error("unreadable"));
    expect(reads).toHaveLength(READS_PER_LOAD_MAX);
    finish();
    expect(loading).toMatchObject({ isDone: true, error: { message: "unreadable" } });
  });

  it("keeps a value that is larger than the cache until the last load that uses it is released", () => {
    const { finish, has, load } = setUp();
    const first = load([placeOf(1, CACHE_BYTES)]);
    finish();
    const second = load([placeOf(1, CACHE_BYTES)], false);
    first.release();
    first.release();
    expect([second.isDone, has(1)]).toEqual([true, true]);
    second.release();
    expect(has(1)).toBe(false);
  });

  it("queues clients' loads in arrival order once the limit on values pinned in memory is reached, but never queues an internal load", () => {
    const { reads, finish, load } = setUp();
    const loads = [3000, 3000, 100, 100].map((bytes, id) => load([placeOf(id, bytes)]));
    load([placeOf(9)], false);
    expect(reads).toHaveLength(2);
    finish();
    loads[3].release();
    loads[0].release();
    finish();
    expect(loads.map(({ isDone }) => isDone)).toEqual([true, true, true, false]);
  });

  it("evicts the least recently used values from its cache, and all values if the cache limit is lowered far enough", () => {
    const { loader, limits, finish, has, load } = setUp();
    for (let id = 1; id <= 20; id++) {
      const loading = load([placeOf(id)]);
      finish();
      loading.release();
      expect(has(1)).toBe(true);
      expect(loader.cacheBytes).toBeLessThanOrEqual(CACHE_BYTES);
    }
    expect([has(20), has(2)]).toEqual([true, false]);
    limits.cacheBytes = 1000;
    loader.trim();
    expect([loader.cacheBytes, has(20)]).toEqual([0, false]);
  });
});
