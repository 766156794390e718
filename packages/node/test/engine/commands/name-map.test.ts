import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  HASHED_LENGTH_MAX,
  NameMap,
  NameSet,
} from "../../../src/engine/commands/registry/name-map.ts";

/**
 * Generates very long names. Some are prefixes of others, and some have a length that is an exact multiple of HASHED_LENGTH_MAX,
 * the longest string that V8 hashes by content.
 */
const name = fc
  .tuple(fc.array(fc.constantFrom("a", "b"), { maxLength: 3 }), fc.constantFrom("", "a"))
  .map(([pieces, end]) => pieces.map((letter) => letter.repeat(HASHED_LENGTH_MAX)).join("") + end);
const step = fc.tuple(fc.constantFrom("set", "set", "delete"), name);

it("NameMap and NameSet behave like Map and Set for very long names, including their iteration order", async () => {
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

it("NameMap splits a name that is too long for V8 to hash into shorter Map keys, and a delete removes all of them", () => {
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
