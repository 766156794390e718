/** Notifications for keys that expire or are evicted. */
import { beforeEach, describe, expect, it } from "vitest";
import {
  BatchBuilder,
  BatchKind,
  BatchReader,
  NO_ORIGIN,
} from "../../../src/engine/state-machine/batch.ts";
import { ClusterSettings } from "../../../src/engine/state-machine/cluster-settings.ts";
import { ImportTable } from "../../../src/engine/state-machine/import-table.ts";
import { applyEviction, applyExpiry } from "../../../src/engine/state-machine/removals-in-apply.ts";
import { Evaluator } from "../commands/evaluator.ts";
import { ShardState } from "../../../src/engine/shards/shard-state.ts";

const BEGIN_MS = 1_800_000_000_000;

let nowMs = BEGIN_MS;
let reported: string[] = [];
let evaluator = new Evaluator({ nowMs: () => nowMs });

beforeEach(() => {
  nowMs = BEGIN_MS;
  reported = [];
  evaluator = new Evaluator({ nowMs: () => nowMs });
  evaluator.changes.changeListener = {
    listens: true,
    keyChanged: (buffer, start, end) => reported.push(`changed ${text(buffer, start, end)}`),
    keyEvent: (buffer, start, end, _kind, event) =>
      reported.push(`${event} ${text(buffer, start, end)}`),
    allChanged: () => reported.push("all"),
    stateReplaced: () => reported.push("another state"),
  };
});

function text(buffer: Uint8Array, start: number, end: number): string {
  return Buffer.from(buffer.subarray(start, end)).toString("latin1");
}

/** Runs requests and discards their notifications. */
function given(...requests: readonly string[]): void {
  run(...requests);
  reported = [];
}

function run(...requests: readonly string[]): void {
  for (const request of requests) {
    const words = request.split(" ");
    const lines = words.map((word) => `$${word.length}\r\n${word}\r\n`);
    evaluator.run(Buffer.from(`*${words.length}\r\n${lines.join("")}`));
  }
}

function removals(kind: BatchKind, ...keys: readonly string[]): BatchReader {
  const builder = new BatchBuilder(kind);
  for (const key of keys) builder.add(Buffer.from(key), 0, key.length, 0);
  const reader = new BatchReader();
  expect(reader.open(builder.seal(NO_ORIGIN))).toBe(true);
  return reader;
}

function sweep(...keys: readonly string[]): number {
  const { keyspace, changes } = evaluator;
  const reader = removals(BatchKind.Expiry, ...keys);
  changes.takeExpiredCount();
  applyExpiry(
    keyspace,
    reader,
    { timeMs: nowMs, changes, imports: new ImportTable() },
    { begun: { ran: 0 }, attempt: (step) => step() },
  );
  return changes.takeExpiredCount();
}

describe("an expired key", () => {
  it("is reported once, when the leader's log entry removes it, and not when it is read", () => {
    given("SET k v PX 10", "SET other v");
    nowMs += 11;
    run("GET k");
    expect(reported).toEqual([]);
    expect(sweep("k", "other", "never")).toBe(1);
    expect(sweep("k")).toBe(0);
    expect(reported).toEqual(["changed k", "expired k"]);
  });

  it.each([
    ["SET k w", ["new k", "changed k", "set k"]],
    ["INCR k", ["new k", "changed k", "incrby k"]],
    ["LPUSH k a", ["new k", "changed k", "lpush k"]],
    ["HSET k f v", ["new k", "changed k", "hset k"]],
    ["RENAME other k", ["new k", "changed other", "rename_from other", "changed k", "rename_to k"]],
    ["DEL k", []],
    ["LPUSHX k a", null],
  ])(
    "is reported before the events of a write that replaces or deletes it, and not by any other write: %s",
    (request, then) => {
      given("SET k v PX 10", "SET other v");
      nowMs += 11;
      run(request);
      // If the write does not replace the expired key, the key stays until the leader removes it.
      expect(reported).toEqual(then === null ? [] : ["changed k", "expired k", ...then]);
      expect(sweep("k")).toBe(then === null ? 1 : 0);
    },
  );
});

describe("expired hash fields", () => {
  it("are reported, and so is the key's deletion when its last field expires", () => {
    given("HSET some a 1 b 2", "HPEXPIRE some 10 FIELDS 1 a");
    given("HSET all a 1 b 2", "HPEXPIRE all 10 FIELDS 2 a b");
    nowMs += 11;
    sweep("some", "all", "some");
    expect(reported).toEqual([
      "changed some",
      "hexpired some",
      "changed all",
      "hexpired all",
      "del all",
    ]);
  });

  it("are reported before the events of a write to their hash", () => {
    given("HSET h a 1", "HPEXPIRE h 10 FIELDS 1 a");
    nowMs += 11;
    run("HSET h b 2");
    expect(reported).toEqual(["changed h", "hexpired h", "del h", "new h", "changed h", "hset h"]);
  });
});

it("keys that are removed for lack of memory are reported as evicted", () => {
  given("SET k v", "SET old v PX 10");
  nowMs += 11;
  const { keyspace, changes } = evaluator;
  const reader = removals(BatchKind.Eviction, "k", "old", "never");
  const settings = new ClusterSettings(keyspace);
  settings.current = { ...settings.current, maxMemoryPolicy: "allkeys-lru" };
  const parts = { settings, imports: new ImportTable(), shards: new ShardState() };
  expect(applyEviction(keyspace, reader, { ...parts, timeMs: nowMs, changes })).toBe(1);
  expect(reported).toEqual(["changed k", "evicted k", "changed old", "expired old"]);
});
