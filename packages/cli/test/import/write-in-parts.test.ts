/** A large collection is imported unchanged, and appears only when it is complete. */
import { contentsOf, payloadContent, ValueInput } from "@ferrite/node/rdb";
import { describe, expect, it } from "vitest";

import { ListpackOutput } from "../../../node/src/engine/rdb/packed-rows.ts";
import { KeyspaceClient } from "../../../node/test/engine/commands/keyspace-client.ts";
import type { Writable } from "../../src/import/key-request.ts";
import { buildHidden } from "../../src/import/key-writer.ts";
import type { Target } from "../../src/import/import-channel.ts";
import type { ValueKind } from "../../src/rdb/object-types.ts";

const NAMES = Array.from({ length: 40_000 }, (_, at) => `name:${at}`);
const FILLS: Readonly<Partial<Record<ValueKind, readonly (readonly string[])[]>>> = {
  list: [["RPUSH", "key", ...NAMES]],
  set: [["SADD", "key", ...NAMES]],
  zset: [["ZADD", "key", ...NAMES.flatMap((name, at) => [`${at}`, name])]],
  hash: [["HSET", "key", ...NAMES.flatMap((name, at) => [name, `${at}`])]],
  stream: NAMES.slice(0, 8000).map((name, at) => ["XADD", "key", `${at + 1}-0`, "field", name]),
};

/** A target that records how many keys clients would see after each batch. */
class Cluster implements Target {
  readonly cluster = null;
  /** As in an import, no key has expired at this time. */
  readonly asked = new KeyspaceClient({ nowMs: () => 1 });
  readonly visibleKeys: number[] = [];
  readonly run = () => Promise.resolve(null);

  readonly apply: Target["apply"] = async (writes, hooks) => {
    for (const write of writes) {
      const reply = this.asked.send(write.words.map((word) => Buffer.from(word)));
      if (typeof reply === "string" && reply.startsWith("-")) hooks.refused(write, reply);
    }
    const names = this.asked.ask("KEYS *") as readonly string[];
    this.visibleKeys.push(
      names.filter((name) => this.asked.send(["PEXPIRETIME", name]) !== 2).length,
    );
  };
}

async function writeInParts(
  cluster: Cluster,
  key: Writable,
  onConflict: "skip" | "replace" = "replace",
) {
  const commands = await buildHidden(cluster, key, onConflict);
  const writes = commands.map((words) => ({ database: 0, words, key: key.name, unit: 0 }));
  await cluster.apply(writes, {
    refused(_, text) {
      throw new Error(text);
    },
  });
}

function filled(requests: readonly (readonly string[])[]): KeyspaceClient {
  const source = new KeyspaceClient();
  for (const words of requests) source.send(words);
  return source;
}

function dumped(asked: KeyspaceClient): Buffer {
  return payloadContent(Buffer.from(asked.ask("DUMP key") as string, "latin1"))!;
}

function keyOf(kind: ValueKind, encoded: Buffer): Writable {
  return { database: 0, name: Buffer.from("key"), kind, value: null, encoded, expireAtMs: null };
}

/**
 * Builds an RDB-encoded stream with one listpack of one entry for each timestamp. `rest` holds the stream's metadata and consumer
 * groups.
 */
function forgedStream(times: readonly number[], fields: number, rest: readonly number[]): Buffer {
  const nodes = times.map((ms) => {
    const row = new ListpackOutput();
    for (const cell of [1, 0, 0, 0, 0, 0, 0, fields]) row.integer(cell);
    for (let cell = 0; cell <= 2 * fields; cell += 1) row.integer(1);
    const packed = row.finish();
    const id = Buffer.alloc(16);
    id[7] = ms;
    return Buffer.concat([Buffer.of(16), id, Buffer.of(packed.length), packed]);
  });
  return Buffer.concat([Buffer.of(19, times.length), ...nodes, Buffer.from(rest)]);
}

/** The stream's metadata: its length, last ID, first ID, highest deleted ID, and the number of entries ever added. */
const TWO_ENTRIES = [2, 2, 0, 1, 0, 0, 0, 2];
/** Encodes one consumer group with a name, a last ID, a count of entries read and one pending entry. No consumer owns that entry. */
const GROUP_WITHOUT_CONSUMER = [1, 1, 0x67, 0, 0, 0, 1, ...Buffer.alloc(24), 1, 0];

describe("An imported stream with an encoding that no Redis server would write", () => {
  it.each([
    ["entries out of order", forgedStream([2, 1], 1, [...TWO_ENTRIES, 0])],
    ["an entry after its last ID", forgedStream([1, 3], 1, [...TWO_ENTRIES, 0])],
    [
      "a pending entry without a consumer",
      forgedStream([1, 2], 1, [...TWO_ENTRIES, ...GROUP_WITHOUT_CONSUMER]),
    ],
  ])("is refused without changing the existing key if the stream has %s", async (_, encoded) => {
    const cluster = new Cluster();
    cluster.asked.ask("XADD key 0-1 field old");
    const written = writeInParts(cluster, keyOf("stream", encoded));
    await expect(written).rejects.toThrow("Bad data format");
    expect(cluster.asked.ask("XRANGE key - +")).toEqual([["0-1", ["field", "old"]]]);
  });

  it.each([
    ["entries without fields", forgedStream([1, 2], 0, [...TWO_ENTRIES, 0])],
    [
      "an entries-added count below its length",
      forgedStream([1, 2], 1, [...TWO_ENTRIES.slice(0, -1), 1, 0]),
    ],
  ])("is accepted, as RESTORE would accept it, if the stream has %s", async (_, encoded) => {
    const cluster = new Cluster();
    await writeInParts(cluster, keyOf("stream", encoded));
    expect(contentsOf(dumped(cluster.asked))).toEqual(contentsOf(encoded));
  });
});

describe("The import of a large collection in several batches", () => {
  it.each(["list", "set", "zset", "hash", "stream"] as const)(
    "shows no key before the last batch: %s",
    async (kind) => {
      const encoded = dumped(filled(FILLS[kind]!));
      const cluster = new Cluster();
      await writeInParts(cluster, keyOf(kind, encoded));
      expect(cluster.visibleKeys.join("")).toMatch(/^00+1$/);
      expect(contentsOf(dumped(cluster.asked))).toEqual(contentsOf(encoded));
    },
  );

  it("limits a batch to about 4 MiB if the elements are large", async () => {
    const elements = Array.from({ length: 5 }, (_, at) => `${at}`.repeat(1024 * 1024));
    const encoded = dumped(filled([["RPUSH", "key", ...elements]]));
    const cluster = new Cluster();
    await writeInParts(cluster, keyOf("list", encoded));
    expect([cluster.visibleKeys, cluster.asked.ask("LLEN key")]).toEqual([[0, 0, 1], 5]);
  });

  it.each(["list", "stream"] as const)(
    "leaves the existing key unchanged if the imported value is truncated: %s",
    async (kind) => {
      const cluster = new Cluster();
      cluster.asked.ask("SET key old");
      const key = keyOf(kind, dumped(filled(FILLS[kind]!)).subarray(0, -3));
      await expect(writeInParts(cluster, key)).rejects.toThrow(
        'the value of "key" is corrupt: it ends in the middle',
      );
      expect(cluster.asked.ask("GET key")).toBe("old");
    },
  );

  it("does not overwrite a key that appears while the value is built", async () => {
    const cluster = new Cluster();
    cluster.asked.ask("SET key old");
    const key = keyOf("list", dumped(filled([["RPUSH", "key", "a"]])));
    await expect(writeInParts(cluster, key, "skip")).rejects.toThrow("BUSYKEY");
    expect(cluster.asked.ask("GET key")).toBe("old");
  });

  it("restores the correct consumer group lag for a stream from Redis 6.2, whose format has no entries-read counter", async () => {
    const entries = ["1-1", "2-1", "3-1"].map((id) => ["XADD", "key", id, "field", "value"]);
    const bytes = dumped(filled(entries)).subarray(1);
    const input = new ValueInput(bytes, Infinity);
    input.count();
    input.string();
    input.string();
    // These bytes encode the stream's length (3), its last ID and two consumer groups. Each group has a name and a last ID, but no
    // pending entries or consumers.
    const rest = [3, 3, 1, 2, 1, 0x61, 0, 0, 0, 0, 1, 0x62, 3, 1, 0, 0];
    const old = Buffer.concat([Buffer.of(15), bytes.subarray(0, input.at), Buffer.from(rest)]);
    const cluster = new Cluster();
    await writeInParts(cluster, keyOf("stream", old));
    const groups = cluster.asked.ask("XINFO GROUPS key") as readonly (readonly unknown[])[];
    expect(groups.map((group) => [group[1], ...group.slice(-2)])).toEqual([
      ["a", "lag", 3],
      ["b", "lag", 0],
    ]);
  });
});
