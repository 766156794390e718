import { expect, it } from "vitest";
import { ReleasingMap } from "../../src/state/releasing-map.ts";
import { fc, test } from "../replica/fast-check.ts";

const step = fc.tuple(fc.constantFrom("set", "set", "set", "delete", "delete", "clear"), fc.nat(5));

it("has what a Map has, in its order", () => {
  test(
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

it("passes over what is deleted during a walk", () => {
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
