/** Tests the RESTORE payloads that are accepted only from feature level 12 (release 0.4) on. */
import { ValueType } from "@ferrite/storage";
import { expect, it } from "vitest";
import { LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { footerOf } from "../../../src/engine/rdb/payload.ts";
import {
  movedKey,
  readMovedKeys,
  storeMovedKey,
} from "../../../src/engine/state-machine/shards/moved-keys.ts";
import { KeyspaceClient } from "../commands/keyspace-client.ts";

const payloadOf = (version: number, content: readonly number[]): Buffer =>
  Buffer.concat([Buffer.from(content), footerOf(Buffer.from(content), version)]);
const HASH = [4, 1, 1, 0x61, 1, 0x62];
const VALKEY_HASH = [22, ...HASH.slice(1), ...Buffer.alloc(8, 0xff)];
const TEMPLATE_HASH = [31, 1, ...HASH.slice(1)];

function askedAt(level: number): KeyspaceClient {
  const client = new KeyspaceClient();
  client.evaluator.featureLevel = level;
  return client;
}

it.each([
  ["the RDB version of a later Redis", payloadOf(16, HASH)],
  ["Valkey's RDB version", payloadOf(80, HASH)],
  ["Valkey's hash encoding", payloadOf(80, VALKEY_HASH)],
  ["a template hash", payloadOf(15, TEMPLATE_HASH)],
  ["no checksum", Buffer.from([...HASH, 10, ...Buffer.alloc(9)])],
])(
  "RESTORE accepts a payload with %s, but not while the cluster is at the feature level of release 0.3.0",
  (_, payload) => {
    const [older, newer] = [askedAt(LEVEL_0_4 - 1), askedAt(LEVEL_0_4)];
    expect(older.send(["RESTORE", "h", "0", payload])).toMatch(/^-ERR DUMP payload version/);
    expect(newer.send(["RESTORE", "h", "0", payload])).toBe("OK");
    expect(newer.ask("HGETALL h")).toEqual(["a", "b"]);
  },
);

it.each([
  ["a Valkey value type under a Redis RDB version", payloadOf(12, VALKEY_HASH)],
  ["a Redis value type under a Valkey RDB version", payloadOf(82, TEMPLATE_HASH)],
  ["an unknown type", payloadOf(16, [40, 0])],
])("RESTORE refuses a payload with %s", (_, payload) => {
  for (const level of [LEVEL_0_4 - 1, LEVEL_0_4])
    expect(askedAt(level).send(["RESTORE", "h", "0", payload])).toMatch(/^-ERR/);
});

function dumpedStream(client: KeyspaceClient): Buffer {
  return Buffer.from(client.ask("DUMP s") as string, "latin1");
}

it("DUMP and RESTORE keep a stream's idempotency IDs in order, with their limits and counters", () => {
  const client = new KeyspaceClient();
  client.ask("XADD s 1-1 f v");
  client.ask("XCFGSET s IDMP-MAXSIZE 2");
  const add = (key: string, ids: string): unknown => client.ask(`XADD ${key} IDMP ${ids} * f v`);
  const entryIds = ["p 1", "q 1", "p 2", "p 3", "q 1"].map((ids) => add("s", ids));
  expect(client.send(["RESTORE", "copy", "0", dumpedStream(client)])).toBe("OK");
  expect(client.ask("XINFO STREAM copy")).toEqual(client.ask("XINFO STREAM s"));
  expect(add("copy", "q 1")).toBe(entryIds[1]);
  add("copy", "p 4");
  expect(add("copy", "p 3")).toBe(entryIds[3]);
  expect(add("copy", "p 2")).not.toBe(entryIds[2]);
  client.evaluator.keyspace.makeRoom();
  client.evaluator.keyspace.checkInvariants();
});

it("DUMP writes a stream in the format of Redis 7.0 if the feature level is below 12 or the stream's idempotency IDs have expired", () => {
  let nowMs = 1_800_000_000_000;
  const client = new KeyspaceClient({ nowMs: () => nowMs });
  client.ask("XADD s IDMP p 1 * f v");
  expect(dumpedStream(client)[0]).toBe(26);
  client.evaluator.featureLevel = LEVEL_0_4 - 1;
  expect(dumpedStream(client)[0]).toBe(19);
  client.evaluator.featureLevel = LEVEL_0_4;
  nowMs += 101_000;
  expect(dumpedStream(client)[0]).toBe(19);
});

it("a stream that moves to another shard keeps its idempotency IDs and the entries that XNACK released", () => {
  const [source, target] = [new KeyspaceClient(), new KeyspaceClient()];
  for (const line of ["XADD s 1-1 f v", "XCFGSET s IDMP-MAXSIZE 5", "XGROUP CREATE s g 0"])
    source.ask(line);
  const entryId = source.ask("XADD s IDMP p 1 * f v");
  source.ask("XREADGROUP GROUP g c STREAMS s >");
  expect(source.ask("XNACK s g FAIL IDS 1 1-1")).toBe(1);
  const nowMs = 1_800_000_000_000;
  const [moved] = readMovedKeys(
    movedKey(source.evaluator.keyspace, Buffer.from("s"), nowMs),
    false,
  );
  const { keyspace } = target.evaluator;
  storeMovedKey(keyspace, moved, { type: ValueType.Stream, nowMs, featureLevel: LEVEL_0_4 });
  expect(target.ask("XINFO STREAM s FULL")).toEqual(source.ask("XINFO STREAM s FULL"));
  expect(target.ask("XADD s IDMP p 1 * f v")).toBe(entryId);
  keyspace.makeRoom();
  keyspace.checkInvariants();
});
