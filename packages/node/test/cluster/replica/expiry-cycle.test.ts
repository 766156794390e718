import { Keyspace, SWEPT_ELEMENTS_MAX } from "@ferrite/storage";
import { beforeEach, describe, expect, it } from "vitest";
import {
  BACKLOG_SHARES_MAX,
  EXPIRY_KEYS_PER_CYCLE,
  EXPIRY_SHARES_MAX,
  ExpiryCycle,
  hasWork,
} from "../../../src/cluster/replica/writes/expiry-cycle.ts";
import { BatchReader } from "../../../src/engine/state-machine/batch.ts";

const NOW_MS = 1_800_000_000_000;

function range(text: string): { buffer: Buffer; start: number; end: number } {
  return { buffer: Buffer.from(text), start: 0, end: text.length };
}

/** Returns the keys that the given log entries list for expiry. Each key is prefixed with its database number, unless that is 0. */
function keysIn(entries: readonly Buffer[]): string[] {
  const reader = new BatchReader();
  const keys: string[] = [];
  for (const entry of entries) {
    expect(reader.open(entry)).toBe(true);
    const { database } = reader;
    while (reader.next()) {
      const key = reader.buffer.toString("latin1", reader.recordStart, reader.recordEnd);
      keys.push(database === 0 ? key : `${database}:${key}`);
    }
  }
  return keys;
}

describe("the leader's expiry scan", () => {
  let keyspace: Keyspace;
  let cycle: ExpiryCycle;
  beforeEach(() => {
    keyspace = new Keyspace({ hashSeed: 7 });
    cycle = new ExpiryCycle();
  });

  /** Adds a hash with `count` fields that expire at `deadlineMs`, and one field that never expires. */
  function addHash(key: string, count: number, deadlineMs: number): void {
    const { hashes } = keyspace;
    hashes.edit(range(key), 0, NOW_MS);
    hashes.put(range("stays"), range("v"));
    for (let n = 0; n < count; n++) {
      hashes.put(range(`f${n}`), range("v"));
      hashes.setDeadline(range(`f${n}`), deadlineMs);
    }
  }

  function sweep(key: string, nowMs: number): void {
    const { buffer, start, end } = range(key);
    keyspace.deadlines.sweep(keyspace.find(buffer, start, end, nowMs), nowMs);
  }

  it("lists a hash for cleanup only once some of its fields have expired", () => {
    expect(hasWork(keyspace)).toBe(false);
    addHash("due", 2, NOW_MS + 10);
    addHash("later", 2, NOW_MS + 11);
    expect(hasWork(keyspace)).toBe(true);
    expect(keysIn(cycle.tick(keyspace, NOW_MS + 10, 0))).toEqual([]);
    expect(keysIn(cycle.tick(keyspace, NOW_MS + 11, 100))).toEqual(["due"]);
  });

  it("lists more expired keys after a period with more writes, up to a limit, and splits them into log entries of the usual size", () => {
    const most = EXPIRY_SHARES_MAX * EXPIRY_KEYS_PER_CYCLE;
    for (let n = 0; n < 2 * most; n++) {
      keyspace.setString(range(`k${n}`), range("v"), { expireAtMs: NOW_MS, nowMs: NOW_MS });
    }
    const looks = [0, 1000, 1000, 1_000_000].map((changes, look) =>
      cycle.tick(keyspace, NOW_MS + 1, 10 * look, { changes, unapplied: BACKLOG_SHARES_MAX }),
    );
    expect(looks.map((entries) => new Set(keysIn(entries)).size)).toEqual([512, 2048, 512, most]);
    for (const entry of looks.flat()) expect(keysIn([entry])).toHaveLength(EXPIRY_KEYS_PER_CYCLE);
  });

  it("doubles the number of log entries per scan while it finds many expired keys, and produces fewer when unapplied entries pile up", () => {
    for (let n = 0; n < 2 * BACKLOG_SHARES_MAX * EXPIRY_KEYS_PER_CYCLE; n++) {
      keyspace.setString(range(`k${n}`), range("v"), { expireAtMs: NOW_MS, nowMs: NOW_MS });
    }
    const entries = [0, 0, 0, 0, 0, 0, 10, 100, 0].map(
      (unapplied, scan) => cycle.tick(keyspace, NOW_MS + 1, 10 * scan, { unapplied }).length,
    );
    expect(entries).toEqual([1, 2, 4, 8, 16, 16, 6, 1, 2]);
  });

  it("lists more hashes with expired fields per scan when there were more writes", () => {
    for (let n = 0; n < 20; n++) addHash(`h${n}`, SWEPT_ELEMENTS_MAX / 2, NOW_MS);
    const hashesOfEntries = (changes: number, atMs: number): readonly number[] =>
      cycle.tick(keyspace, NOW_MS + 1, atMs, { changes }).map((entry) => keysIn([entry]).length);
    expect(hashesOfEntries(0, 0)).toEqual([2]);
    expect(hashesOfEntries(1000, 10)).toEqual([2, 2, 2, 2]);
  });

  it("lists expired keys and hashes under the database that holds them", () => {
    for (const database of [0, 1, 15]) {
      keyspace.database = database;
      addHash("h", 1, NOW_MS);
      keyspace.setString(range("s"), range("v"), { expireAtMs: NOW_MS, nowMs: NOW_MS });
    }
    keyspace.database = 0;
    const keys = keysIn(cycle.tick(keyspace, NOW_MS + 1, 0));
    expect(keys.toSorted()).toEqual(["15:h", "15:s", "1:h", "1:s", "h", "s"]);
    keyspace.database = 1;
    sweep("h", NOW_MS + 1);
    keyspace.database = 0;
    keyspace.checkInvariants();
    expect(
      keysIn(cycle.tick(keyspace, NOW_MS + 1, 100)).filter((key) => key.includes("h")),
    ).toEqual(["h", "15:h"]);
  });

  it("lists a hash again after 10 ms if it has more expired fields than one log entry can remove", () => {
    addHash("h", SWEPT_ELEMENTS_MAX + 1, NOW_MS);
    expect(keysIn(cycle.tick(keyspace, NOW_MS + 1, 0))).toEqual(["h"]);
    sweep("h", NOW_MS + 1);
    expect(keysIn(cycle.tick(keyspace, NOW_MS + 1, 9))).toEqual([]);
    expect(keysIn(cycle.tick(keyspace, NOW_MS + 1, 10))).toEqual(["h"]);
    sweep("h", NOW_MS + 1);
    expect(hasWork(keyspace)).toBe(false);
    expect(keysIn(cycle.tick(keyspace, NOW_MS + 1, 200))).toEqual([]);
  });
});
