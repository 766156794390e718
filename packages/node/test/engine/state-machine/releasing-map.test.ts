import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { DELETIONS_MIN, ReleasingMap } from "../../../src/engine/state-machine/releasing-map.ts";
import { fc, test } from "../../cluster/replica/fast-check.ts";

const step = fc.tuple(fc.constantFrom("set", "set", "set", "delete", "delete", "clear"), fc.nat(5));

it("ReleasingMap behaves like a Map, including iteration order", async () => {
  await test(
    fc.property(fc.array(step, { minLength: 30 }), (steps) => {
      const ours = new ReleasingMap<number, object>();
      const map = new Map<number, object>();
      for (const [at, [change, key]] of steps.entries()) {
        if (change === "delete") expect(ours.delete(key)).toBe(map.delete(key));
        else for (const one of [ours, map]) one[change](key, { at });
        expect([...ours]).toEqual([...map]);
        expect([...ours.keys(), ...ours.values()]).toEqual([...map.keys(), ...map.values()]);
        expect([ours.size, ours.has(key), ours.get(key)]).toEqual([
          map.size,
          map.has(key),
          map.get(key),
        ]);
      }
    }),
  );
});

it("ReleasingMap skips entries that are deleted during iteration", () => {
  const map = new ReleasingMap<number, { id: number }>();
  for (const id of [1, 2, 3, 4]) map.set(id, { id });
  const seen: number[] = [];
  for (const { id } of map.values()) {
    seen.push(id);
    map.delete(id);
    map.delete(id + 1);
  }
  expect(seen).toEqual([1, 3]);
});

it.each([3, 2000, 20_000])(
  "ReleasingMap keeps the order of %i entries through many insertions and deletions",
  (size) => {
    const map = new ReleasingMap<number, number>();
    const gone = 3 * Math.max(size, DELETIONS_MIN);
    for (let key = 0; key < gone + size; key++) {
      map.set(key, -key);
      map.delete(key - size);
    }
    expect([...map]).toEqual(Array.from({ length: size }, (_, at) => [gone + at, -gone - at]));
  },
);

it("ReleasingMap visits entries that are added during iteration, even after many deletions", () => {
  const map = new ReleasingMap<number, null>();
  const count = 3 * DELETIONS_MIN;
  map.set(0, null);
  const seen: number[] = [];
  for (const key of map.keys()) {
    seen.push(key);
    map.delete(key);
    if (seen.length < count) map.set(key + 1, null);
  }
  expect(seen).toEqual(Array.from({ length: count }, (_, key) => key));
});

it("ReleasingMap leaves less than a tenth as much garbage in V8's old generation as a Map does", () => {
  const source = new URL("../../../src/engine/state-machine/releasing-map.ts", import.meta.url);
  const program = `
    import { getHeapSpaceStatistics } from "node:v8";
    import { ReleasingMap } from ${JSON.stringify(source)};
    const old = () => getHeapSpaceStatistics().find((space) => space.space_name === "old_space");
    const grown = [new Map(), new ReleasingMap()].map((map) => {
      gc();
      gc();
      const before = old().space_used_size;
      for (let key = 0; key < 50000; key++) {
        map.set(key, { key });
        map.delete(key - 3);
      }
      return old().space_used_size - before;
    });
    console.log(JSON.stringify(grown));`;
  const flags = [
    "--expose-gc",
    "--single-threaded",
    "--no-incremental-marking",
    "--input-type=module",
  ];
  const output = execFileSync(process.execPath, [...flags, "-e", program], { encoding: "utf8" });
  const [plainBytes, ownBytes] = JSON.parse(output) as [number, number];
  expect(plainBytes).toBeGreaterThan(1_000_000);
  expect(ownBytes).toBeLessThan(plainBytes / 10);
});
