import * as fc from "fast-check";
import { expect, it } from "vitest";
import { OldestEntries } from "../../../src/platform/os/oldest-entries.ts";

it("OldestEntries returns the first key of a map after any sequence of deletes, sets and clears", async () => {
  const step = fc.tuple(fc.constantFrom("set", "set", "delete", "evict", "clear"), fc.nat(12));
  await fc.assert(
    fc.property(fc.array(step, { minLength: 50 }), (steps) => {
      const map = new Map<number, object>();
      const oldest = new OldestEntries(map);
      for (const [kind, key] of steps) {
        map.delete(kind === "evict" ? (oldest.key() ?? key) : key);
        if (kind === "set") map.set(key, {});
        if (kind === "clear" && key === 0) map.clear();
        expect(oldest.key()).toBe(map.keys().next().value);
      }
    }),
  );
});

it("OldestEntries returns all 3,000 keys of a map in insertion order as they are deleted one by one", () => {
  const keys = Array.from({ length: 3000 }, (_, key) => key);
  const map = new Map(keys.map((key) => [key, {}]));
  const oldest = new OldestEntries(map);
  const evicted = keys.map(() => {
    const key = oldest.key()!;
    map.delete(key);
    return key;
  });
  expect(evicted).toEqual(keys);
  expect(oldest.key()).toBeUndefined();
});
