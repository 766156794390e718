import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { HASH_END } from "../../src/keyspace/entries/hash.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { restored, snapshotOf } from "./snapshot-taking.ts";
import { keyOf, removeText, setText } from "./keyspace-model.ts";

/** Runs a complete SCAN, calling `between` after each step. Returns the number of times that each key was visited. */
function scanAll(
  keyspace: Keyspace,
  options: { readonly count: number; readonly between?: (call: number) => void },
): Map<string, number> {
  const visits = new Map<string, number>();
  let cursor = 0n;
  let calls = 0;
  do {
    cursor = keyspace.scan(cursor, options.count, 0, (ref) => {
      const key = keyOf(keyspace, ref);
      visits.set(key, (visits.get(key) ?? 0) + 1);
    });
    calls += 1;
    options.between?.(calls);
  } while (cursor !== 0n && calls < 1_000_000);
  return visits;
}

function filled(count: number): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (let number = 0; number < count; number += 1) {
    setText(keyspace, `stable:${number}`, "x");
  }
  return keyspace;
}

describe("SCAN", () => {
  it("returns every key once when nothing changes, whatever the count", () => {
    const keyspace = filled(5000);
    for (const count of [1, 2, 10, 999, 100_000]) {
      const visits = scanAll(keyspace, { count });
      expect(visits.size).toBe(5000);
      expect(Math.max(...visits.values())).toBe(1);
    }
  });

  it("returns each key exactly once if the key exists for the whole scan, even while the hash index grows and shrinks", async () => {
    const change = fc.record({
      at: fc.integer({ min: 1, max: 60 }),
      add: fc.boolean(),
      count: fc.integer({ min: 1, max: 8000 }),
    });
    const shape = fc.record({
      stable: fc.integer({ min: 0, max: 3000 }),
      other: fc.integer({ min: 0, max: 12_000 }),
      count: fc.integer({ min: 1, max: 300 }),
      changes: fc.array(change, { maxLength: 12 }),
    });
    await fc.assert(
      fc.property(shape, ({ stable, other, count, changes }) => {
        const keyspace = filled(stable);
        let last = 0;
        const grow = (by: number): void => {
          for (let number = 0; number < by; number += 1, last += 1) {
            setText(keyspace, `other:${last}`, "y");
          }
        };
        grow(other);
        const between = (call: number): void => {
          for (const one of changes.filter(({ at }) => at === call)) {
            if (one.add) {
              grow(one.count);
            } else {
              for (let number = 0; number < one.count && last > 0; number += 1) {
                last -= 1;
                removeText(keyspace, `other:${last}`);
              }
            }
          }
        };
        const visits = scanAll(keyspace, { count, between });
        const stableVisits = [...visits].filter(([key]) => key.startsWith("stable:"));
        expect(stableVisits).toHaveLength(stable);
        expect(stableVisits.filter(([, times]) => times !== 1)).toEqual([]);
        keyspace.checkInvariants();
      }),
      { numRuns: scaled(25) },
    );
  });

  it("misses keys if its cursor is made to jump ahead (negative control)", () => {
    const keyspace = filled(500);
    const scan = keyspace.scan.bind(keyspace);
    keyspace.scan = (cursor, count, nowMs, visit) => {
      const next = scan(cursor, count, nowMs, visit);
      return next === 0n ? 0n : next + 2n ** 24n;
    };
    expect(scanAll(keyspace, { count: 10 }).size).toBeLessThan(500);
  });

  it("visits about as many keys in one call as COUNT asks for", () => {
    const keyspace = filled(5000);
    let visited = 0;
    keyspace.scan(0n, 100, 0, () => (visited += 1));
    expect(visited).toBeGreaterThanOrEqual(100);
    expect(visited).toBeLessThan(105);
  });

  it("returns the same keys and cursors on a restored node as on the original", () => {
    const keyspace = filled(4000);
    for (let number = 0; number < 3500; number += 1) {
      removeText(keyspace, `stable:${number}`);
    }
    const copy = restored(snapshotOf(keyspace));
    let cursor = 0n;
    do {
      const here: string[] = [];
      const there: string[] = [];
      const next = keyspace.scan(cursor, 7, 0, (ref) => here.push(keyOf(keyspace, ref)));
      expect(copy.scan(cursor, 7, 0, (ref) => there.push(keyOf(copy, ref)))).toBe(next);
      expect(there).toEqual(here);
      cursor = next;
    } while (cursor !== 0n);
  });

  it("accepts any 64-bit cursor, and ends the scan if the cursor is out of range", () => {
    const keyspace = filled(100);
    for (const cursor of [BigInt(HASH_END), 2n ** 63n, 2n ** 64n - 1n, -1n]) {
      expect(keyspace.scan(cursor, 10, 0, () => expect.unreachable())).toBe(0n);
    }
    expect(keyspace.scan(BigInt(HASH_END) - 1n, 10, 0, () => undefined)).toBe(0n);
  });

  it("returns all keys with the same hash code in one call", () => {
    const keyspace = new Keyspace({ hashSeed: 7 }, { hash: () => 77 });
    for (let number = 0; number < 50; number += 1) {
      setText(keyspace, `key:${number}`, "x");
    }
    let visited = 0;
    const cursor = keyspace.scan(0n, 10, 0, () => (visited += 1));
    expect(visited).toBe(50);
    expect(keyspace.scan(cursor, 10, 0, () => expect.unreachable())).toBe(0n);
  });

  it("skips expired keys without removing them", () => {
    const keyspace = new Keyspace({ hashSeed: 7 });
    for (let number = 0; number < 100; number += 1) {
      setText(keyspace, `key:${number}`, "x", { expireAtMs: 1000 + (number % 2) * 1000 });
    }
    let visited = 0;
    let cursor = 0n;
    do {
      cursor = keyspace.scan(cursor, 10, 1500, () => (visited += 1));
    } while (cursor !== 0n);
    expect(visited).toBe(50);
    expect(keyspace.size).toBe(100);
  });
});
