import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  HASHED_LENGTH_MAX,
  NameMap,
  NameSet,
} from "../../../src/engine/commands/registry/name-map.ts";

/** Some names are prefixes of others, and some end exactly at a multiple of HASHED_LENGTH_MAX. */
const name = fc
  .tuple(fc.array(fc.constantFrom("a", "b"), { maxLength: 3 }), fc.constantFrom("", "a"))
  .map(([pieces, end]) => pieces.map((letter) => letter.repeat(HASHED_LENGTH_MAX)).join("") + end);
const step = fc.tuple(fc.constantFrom("set", "set", "delete"), name);

it("behaves like a Map and a Set, including iteration order", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 60 }), (steps) => {
      const [model, map, set] = [new Map<string, number>(), new NameMap<number>(), new NameSet()];
      for (const [at, [kind, key]] of steps.entries()) {
        expect([map.get(key), set.has(key)]).toEqual([model.get(key), model.has(key)]);
        if (kind === "set") {
          for (const each of [model, map]) each.set(key, at);
          set.add(key);
        } else {
          const was = model.delete(key);
          expect([map.delete(key), set.delete(key)]).toEqual([was, was]);
        }
      }
      expect([...map]).toEqual([...model]);
      for (const keys of [map.keys(), set]) expect([...keys]).toEqual([...model.keys()]);
      expect([map.size, set.size]).toEqual([model.size, model.size]);
    }),
    { numRuns: scaled(50) },
  );
});

it("uses no Map key that is too long for V8 to hash, and leaks nothing after a delete", () => {
  const long = "x".repeat(2 * HASHED_LENGTH_MAX + 1);
  const map = new NameMap<number>();
  const spy = vi.spyOn(Map.prototype, "set");
  map.set(long, 1);
  const keys = spy.mock.calls.map(([key]): unknown => key);
  const maps = [...spy.mock.contexts] as Map<unknown, unknown>[];
  spy.mockRestore();
  const lengths = keys.filter((key) => typeof key === "string").map(({ length }) => length);
  expect(lengths).toEqual([HASHED_LENGTH_MAX, HASHED_LENGTH_MAX, 1]);
  map.delete(long);
  expect(maps.map(({ size }) => size)).toEqual([0, 0, 0, 0]);
});
