import { expect, it, vi } from "vitest";
import { EntryStore } from "../../src/keyspace/entries/entry-store.ts";
import { FREED_KEYS_PER_STEP } from "../../src/keyspace/entries/flushed-keys.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";
import { CollectedBytes, finish, restored, snapshotOf } from "./snapshot-taking.ts";
import { findText, keyOf, setText, textRange } from "./keyspace-model.ts";

it("operations on a small database do not scan all keys of a large one", () => {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (let number = 0; number < 20_000; number += 1) {
    setText(keyspace, `key:${number}`, "x", { expireAtMs: 5000 });
  }
  keyspace.database = 1;
  setText(keyspace, "key", "x", { expireAtMs: 5000 });
  const lookups = vi.spyOn(EntryStore.prototype, "databaseOf");
  expect([0, 5000]).toContain(keyspace.averageTtlMs(0, 1));
  expect(lookups.mock.calls.length).toBeLessThan(10_000);
  lookups.mockClear();
  keyspace.database = 2;
  keyspace.clearDatabase();
  expect(lookups).not.toHaveBeenCalled();
  lookups.mockRestore();
  expect(keyspace.size).toBe(20_001);
});

it("flushing one database keeps another intact, and does not affect a snapshot in progress", () => {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (let number = 0; number < 10_000; number += 1) {
    for (const database of [0, 1]) {
      keyspace.database = database;
      const expireAtMs = number % 3 === 0 ? 5000 : 0;
      setText(keyspace, `key:${number}`, `value ${database}`, { expireAtMs });
    }
  }
  // This set is large enough to be stored as a tree of pages.
  keyspace.sets.edit(textRange("large"), 0, 0);
  for (let number = 0; number < 2000; number += 1) {
    keyspace.sets.add(textRange(`member:${number}`));
  }
  const before = keyspace.stateHash();
  const snapshot = keyspace.beginSnapshot();
  const out = new CollectedBytes();
  snapshot.step(out, { slots: 3000, bytes: 65_536 });

  keyspace.clearDatabase();
  expect([keyspace.sizeOf(0), keyspace.sizeOf(1), keyspace.size]).toEqual([10_000, 0, 10_000]);
  expect([keyspace.volatileSizeOf(0), keyspace.volatileSizeOf(1)]).toEqual([3334, 0]);
  expect(restored(finish(snapshot, out)).stateHash()).toBe(before);
  while (keyspace.hasWaste) keyspace.makeRoom();
  keyspace.checkInvariants();
  keyspace.exchangeDatabases(0, 1);
  expect(findText(keyspace, "key:9999", 0)).not.toBe(0);
  expect(restored(snapshotOf(keyspace)).stateHash()).toBe(keyspace.stateHash());
});

it("RANDOMKEY picks the same keys after a restore, even if databases were swapped", () => {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (const database of [0, 1]) {
    keyspace.database = database;
    for (let number = 0; number < 300; number += 1) setText(keyspace, `key:${number}`, "x");
  }
  keyspace.exchangeDatabases(0, 1);
  const [drawn, drawnThere] = [keyspace, restored(snapshotOf(keyspace))].map((each) => {
    each.database = 0;
    let state = 1;
    const random = (): number => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      return state / 2 ** 32;
    };
    return Array.from({ length: 300 }, () => keyOf(each, each.randomKey(random, 0)));
  });
  expect(drawnThere).toEqual(drawn);
});

it("swapping databases also moves the expiry times of their hash fields, and does not affect a snapshot in progress", () => {
  const keyspace = new Keyspace({ hashSeed: 7 });
  const { hashes } = keyspace;
  const databases = [0, 1, 2];
  for (const database of databases.slice(0, 2)) {
    keyspace.database = database;
    for (let number = 0; number < 300 * (database + 1); number += 1) {
      hashes.edit(textRange(`hash:${number}`), 0, 0);
      hashes.put(textRange("field"), textRange(`of ${database}`), false);
      hashes.setDeadline(textRange("field"), 1000 + number);
    }
  }
  const due = (): number[] => {
    const found = databases.map(() => 0);
    keyspace.deadlines.visitDue(1e6, 1e6, (ref) => {
      found[keyspace.databaseOf(ref)] += 1;
    });
    return found;
  };
  expect(due()).toEqual([300, 600, 0]);
  const before = keyspace.stateHash();
  const snapshot = keyspace.beginSnapshot();
  const out = new CollectedBytes();
  snapshot.step(out, { slots: 200, bytes: 65_536 });
  keyspace.exchangeDatabases(0, 1);
  keyspace.exchangeDatabases(2, 0);
  expect(due()).toEqual([0, 300, 600]);
  keyspace.checkInvariants();
  expect(restored(finish(snapshot, out)).stateHash()).toBe(before);
  expect(restored(snapshotOf(keyspace)).stateHash()).toBe(keyspace.stateHash());
});

/**
 * Returns a keyspace whose database 0 has `count` keys. Database 1 was filled with the same keys and a large set, and then flushed
 * lazily, `flushes` times over.
 */
function lazilyFlushed(count: number, flushes: number): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  for (let round = 0; round <= flushes; round += 1) {
    keyspace.database = Math.min(round, 1);
    for (let at = 0; at < count; at += 1) setText(keyspace, `key:${at}`, "x", { expireAtMs: 5000 });
    if (round === 0) continue;
    keyspace.sets.edit(textRange("large"), 0, 0);
    for (let at = 0; at < 600; at += 1) keyspace.sets.add(textRange(`member:${at}`));
    keyspace.clearDatabaseLazily();
  }
  return keyspace;
}

it.each([1, 16, 17])("flushed keys are invisible immediately after %i lazy flushes", (flushes) => {
  const keyspace = lazilyFlushed(10, flushes);
  expect([keyspace.size, keyspace.volatileSize, keyspace.sizeOf(1)]).toEqual([10, 10, 0]);
  expect(findText(keyspace, "key:1", 0)).toBe(0);
  const seen: number[] = [];
  const visit = (ref: number): void => void seen.push(keyspace.databaseOf(ref));
  keyspace.scanAll(0n, Infinity, 0, visit);
  keyspace.sampleVolatile(1000, () => 0, visit);
  keyspace.collectExpired(9000, { limit: 1000, examineMax: 1000 }, visit);
  expect(seen).toEqual(Array.from({ length: 30 }, () => 0));
  expect(restored(snapshotOf(keyspace)).stateHash()).toBe(keyspace.stateHash());
  keyspace.clear();
  expect([keyspace.size, keyspace.hasWaste]).toEqual([0, false]);
});

it("a lazily flushed key in a snapshot of format version 4 stays invisible after a restore, and is not exported", () => {
  const entry = ["09", "00", "01000000", "01000000", "6b", "76"].join("");
  const bytes = Buffer.from(`464b53040100000000000000${entry}ff464b53040000000000000000ff`, "hex");
  const keyspace = restored(bytes);
  expect([keyspace.size, keyspace.hasWaste, snapshotOf(keyspace)]).toEqual([0, true, bytes]);
  const takeString = vi.fn();
  const session = new Keyspace({ hashSeed: 7 }).restore({ takeString });
  session.write(bytes);
  session.end();
  expect(takeString).not.toHaveBeenCalled();
});

it("a restored keyspace frees lazily flushed keys in the same small steps as the original", () => {
  const keyspace = lazilyFlushed(3 * FREED_KEYS_PER_STEP, 2);
  let steps = 0;
  for (; keyspace.hasWaste && steps < 100; steps += 1) {
    const copy = restored(snapshotOf(keyspace));
    copy.makeRoom();
    keyspace.makeRoom();
    expect([copy.stateHash(), copy.blockBytes]).toEqual([
      keyspace.stateHash(),
      keyspace.blockBytes,
    ]);
    keyspace.checkInvariants();
  }
  expect(steps).toBe(8);
  expect(keyspace.blockBytes).toBe(lazilyFlushed(3 * FREED_KEYS_PER_STEP, 0).blockBytes);
});

it("the keyspace tracks whether any hash field has an expiry, through restores, database swaps and flushes", () => {
  const keyspace = lazilyFlushed(10, 1);
  const { hashes } = keyspace;
  expect(keyspace.deadlines.isEmpty).toBe(true);
  keyspace.database = 3;
  hashes.edit(textRange("hash"), 0, 0);
  hashes.put(textRange("field"), textRange("value"));
  expect(keyspace.deadlines.isEmpty).toBe(true);
  hashes.setDeadline(textRange("field"), 5000);
  expect(keyspace.deadlines.isEmpty).toBe(false);
  expect(restored(snapshotOf(keyspace)).deadlines.isEmpty).toBe(false);
  keyspace.exchangeDatabases(3, 4);
  expect(keyspace.deadlines.isEmpty).toBe(false);
  keyspace.database = 4;
  keyspace.clearDatabase();
  expect(keyspace.deadlines.isEmpty).toBe(true);
});
