import { expect, it } from "vitest";
import { FEATURE_LEVEL_MAX, LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { ColdMachine } from "./cold-machine.ts";

it("an import counts stream entries as read by their consumer group when Redis 7.0 replicates the read as XCLAIM", () => {
  const node = new ColdMachine();
  node.apply([1, 2, 3, 4, 5].map((id) => `XADD s ${id}-0 a b`));
  node.apply(["XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS s >"]);
  const claims = [2, 3].map((id) => `10 XCLAIM s g c 0 ${id}-0 FORCE JUSTID LASTID ${id}-0`);
  const requests = ["FERRITE.IMPORT BEGIN id", `FERRITE.IMPORT APPLY id 0 1 ${claims.join(" ")}`];
  expect(node.apply(requests)).toBe("+OK\r\n+OK\r\n");
  const { keyspace } = node.machine;
  keyspace.streams.open(keyspace.find(Buffer.from("s"), 0, 1, 0));
  keyspace.streams.group.openAt(0);
  expect(keyspace.streams.group.record.entriesRead).toBe(3);
});

it.each([
  ["no change", "GET other", 1],
  ["a write to another key", "SET other 1", 1],
  ["a write to the key", "XADD s * a b", 0],
  ["an acknowledgement, which WATCH ignores", "XACK s g 1-0", 0],
  ["a delivery to a consumer", "XREADGROUP GROUP g d STREAMS s >", 0],
  ["a flush", "FLUSHALL", 0],
])(
  "a condition of an import notices what has happened since the importer saw the key: %s",
  (_, between, written) => {
    const node = new ColdMachine();
    node.apply(["XADD s 1-0 a b", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >"]);
    node.apply(["FERRITE.IMPORT UNDO id"]);
    const { count } = node.machine.changes.stamps;
    node.apply([between]);
    const commands = `6 FERRITE.IMPORT IF s 0 ${count} 1 3 SET guarded 1 3 SET next 1`;
    expect(node.apply([`FERRITE.IMPORT APPLY id 0 1 ${commands}`])).toBe("+OK\r\n");
    expect(node.apply(["DEL guarded", "DEL next"])).toBe(`:${written}\r\n:1\r\n`);
  },
);

it.each(["1 0 0", "0 99 0", "0 x 0", "0 0 1"])(
  "the condition %s, of another shard, time or state, skips its write",
  (seen) => {
    const node = new ColdMachine();
    const request = `FERRITE.IMPORT APPLY id 0 1 6 FERRITE.IMPORT IF k ${seen} 3 SET k 1`;
    expect(node.apply(["FERRITE.IMPORT UNDO id", request, "DEL k"])).toBe("+OK\r\n+OK\r\n:0\r\n");
    expect(node.apply([`FERRITE.IMPORT IF k ${seen}`])).toContain("only allowed within");
  },
);

it.each([
  [FEATURE_LEVEL_MAX, 1_800_000_000_050_000],
  [LEVEL_0_4, Number.MAX_SAFE_INTEGER],
])("at feature level %i, an expiry time of 16 digits is stored as %i", (level, stored) => {
  const node = new ColdMachine(undefined, level);
  node.apply(["SET a 1 PXAT 1800000000050000", "SET b 1", "PEXPIREAT b 1800000000050000"]);
  const { keyspace } = node.machine;
  const expiries = ["a", "b"].map((key) =>
    keyspace.expireAtMs(keyspace.find(Buffer.from(key), 0, 1, 0)),
  );
  expect(expiries).toEqual([stored, stored]);
});
