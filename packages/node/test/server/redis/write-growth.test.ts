/**
 * Tests that a pipeline of short requests that allocate much memory is refused from the point where it reaches `maxmemory`, not
 * only after its end.
 */
import { describe, expect, it, onTestFinished } from "vitest";
import { OOM } from "../../../src/engine/commands/memory-refusals.ts";
import { payloadFooter } from "../../../src/engine/rdb/payload.ts";
import { request } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const LIMIT_BYTES = 1024 * 1024;
const IN_FLIGHT_BYTES = 256 * 1024;
const STEP_BYTES = 100_000;
const WRITES = 100;
const MEMBERS = Array.from({ length: 100 }, (_, number) => `${"m".repeat(1000)}${number}`);
const STRING = `SETRANGE from ${STEP_BYTES} x`;
const SET = `SADD from ${MEMBERS.join(" ")}`;
const SORTED_SET = `ZADD from ${MEMBERS.map((member) => `1 ${member}`).join(" ")}`;
const GEO_SET = `GEOADD from 1 1 first ${MEMBERS.map((member) => `1 1 ${member}`).join(" ")}`;
const STRING_TYPE = Buffer.of(0);
const SCRIPT = `EVAL redis.call('SETRANGE',KEYS[1],${STEP_BYTES},'x') 1 #`;

/**
 * Builds an LZF-compressed RDB string that expands to about STEP_BYTES. For the best compression, it has one letter and then
 * back-references that each repeat the letter 264 times.
 */
function packedString(): Buffer {
  const runs = Math.floor(STEP_BYTES / 264);
  const packed = Buffer.from(`0061${"e0ff00".repeat(runs)}`, "hex");
  const lengths = [packed.length, 1 + runs * 264].map(
    (length) => `80${length.toString(16).padStart(8, "0")}`,
  );
  return Buffer.concat([Buffer.from(`c3${lengths.join("")}`, "hex"), packed]);
}

/** Builds an RDB set with too many members for a compact encoding. Each member takes only three bytes in the payload. */
function setOfNumbers(): Buffer {
  const members = Array.from({ length: 0x700 }, (_, at) =>
    Buffer.of(0xc1, at & 0xff, 64 + (at >> 8)),
  );
  return Buffer.concat([Buffer.of(2, 0x47, 0), ...members]);
}

/** Builds RESTORE requests that each write `value`, a type byte and its RDB data, to a different key. */
function restores(value: Buffer): Buffer {
  const payload = Buffer.concat([value, payloadFooter(value)]).toString("latin1");
  // The request is first built with a placeholder of the same length, because the payload is binary.
  const placeholder = "p".repeat(payload.length);
  const requests = many("#").map((key) => request("RESTORE", key, "0", placeholder));
  return Buffer.from(
    requests.join("").replaceAll(placeholder, () => payload),
    "latin1",
  );
}

/** Repeats the line with `#` replaced by a different key each time. */
function many(line: string): string[] {
  return Array.from({ length: WRITES }, (_, number) => line.replace("#", `to:${number}`));
}

async function prepared(maxMemoryBytes: number) {
  const test = await startTestServer({
    config: { maxMemoryBytes },
    limits: { writeBytesInFlightMax: IN_FLIGHT_BYTES },
  });
  return { test, replica: test.replica, client: await test.connect() };
}

describe("A pipeline of writes that allocate far more memory than their own length", () => {
  it.each([
    [`SETRANGE # ${STEP_BYTES} x`, "PING"],
    [`SETBIT # ${STEP_BYTES * 8} 1`, "PING"],
    [`BITFIELD # GET u8 0 SET u8 ${STEP_BYTES * 8} 1`, "PING"],
    [`BITFIELD # INCRBY i64 #${STEP_BYTES / 8} 1`, "PING"],
    ["BF.RESERVE # 0.01 100000", "PING"],
    ["CF.RESERVE # 100000", "PING"],
    ["BF.INSERT # CAPACITY 100000 ITEMS a", "PING"],
    ["CF.INSERT # CAPACITY 100000 ITEMS a", "PING"],
    ["CF.INSERTNX # CAPACITY 100000 ITEMS a", "PING"],
    ["CMS.INITBYDIM # 5000 5", "PING"],
    ["CMS.INITBYPROB # 0.0005 0.01", "PING"],
    ["TOPK.RESERVE # 10 2000 7 0.9", "PING"],
    ["COPY from #", STRING],
    ["BITOP NOT # from", STRING],
    ["SORT from BY nothing STORE #", SET],
    ["SUNIONSTORE # from", SET],
    ["SINTERSTORE # from", SET],
    ["SDIFFSTORE # from", SET],
    ["ZUNIONSTORE # 1 from", SET],
    ["ZINTERSTORE # 1 from", SET],
    ["ZDIFFSTORE # 1 from", SET],
    ["ZRANGESTORE # from 0 -1", SORTED_SET],
    ["GEOSEARCHSTORE # from FROMLONLAT 1 1 BYRADIUS 1 km", GEO_SET],
    ["GEORADIUS from 1 1 1 km STORE #", GEO_SET],
    ["GEORADIUSBYMEMBER from first 1 km STORE #", GEO_SET],
  ])(
    "stops near maxmemory, even if the write that creates its source key is still in flight: %s",
    async (line, source) => {
      const { replica, client } = await prepared(LIMIT_BYTES);
      replica.autoCommit = false;
      // Every millisecond, the test applies all writes in flight at once.
      const commits = setInterval(() => replica.commit(), 1);
      onTestFinished(() => clearInterval(commits));
      client.send(source, ...many(line));
      const replies: string[] = [];
      while (replies.length <= WRITES) replies.push(await client.reply());
      expect(replies.at(-1)).toBe(`-${OOM}\r\n`);
      expect(replica.keyspace.dataBytes).toBeLessThan(LIMIT_BYTES + 2 * IN_FLIGHT_BYTES);
    },
  );

  it.each([`SETBIT # ${STEP_BYTES * 8} 1`, "COPY from #", SCRIPT])(
    "stops near maxmemory if each write is in a transaction: %s",
    async (line) => {
      const { replica, client } = await prepared(LIMIT_BYTES);
      replica.autoCommit = false;
      const commits = setInterval(() => replica.commit(), 1);
      onTestFinished(() => clearInterval(commits));
      client.send(STRING, ...many(line).flatMap((write) => ["MULTI", write, "EXEC"]));
      const replies: string[] = [];
      while (replies.length <= 3 * WRITES) replies.push(await client.reply());
      expect(replies.at(line === SCRIPT ? -1 : -2)).toContain(`-${OOM}`);
      expect(replica.keyspace.dataBytes).toBeLessThan(LIMIT_BYTES + 2 * IN_FLIGHT_BYTES);
    },
  );

  it.each([
    ["without subscribers", "another"],
    ["with a subscriber", "channel"],
  ])(
    "stops near maxmemory if it consists of scripts whose arguments name a channel %s",
    async (_, subscribed) => {
      const { test, replica, client } = await prepared(LIMIT_BYTES);
      await (await test.connect()).ask("SUBSCRIBE", subscribed);
      replica.autoCommit = false;
      const commits = setInterval(() => replica.commit(), 1);
      onTestFinished(() => clearInterval(commits));
      client.send(...many(`${SCRIPT} channel`));
      const replies: string[] = [];
      while (replies.length < WRITES) replies.push(await client.reply());
      expect(replies.at(-1)?.split(" script: ")[0]).toBe(`-${OOM}`);
      expect(replica.keyspace.dataBytes).toBeLessThan(LIMIT_BYTES + 2 * IN_FLIGHT_BYTES);
    },
  );

  it.each([
    ["a string that unpacks to 88 times its length", Buffer.concat([STRING_TYPE, packedString()])],
    [
      "a list that holds a highly compressed string",
      Buffer.concat([Buffer.of(1, 1), packedString()]),
    ],
    ["a set of short numbers", setOfNumbers()],
  ])("stops near maxmemory with RESTORE payloads of %s", async (_, value) => {
    const { replica, client } = await prepared(LIMIT_BYTES);
    replica.autoCommit = false;
    let addedAtOnceBytes = 0;
    // Commits rarely, so that as many writes as allowed are in flight.
    const commits = setInterval(() => {
      const before = replica.keyspace.dataBytes;
      replica.commit();
      addedAtOnceBytes = Math.max(addedAtOnceBytes, replica.keyspace.dataBytes - before);
    }, 20);
    onTestFinished(() => clearInterval(commits));
    client.write(restores(value));
    const replies: string[] = [];
    while (replies.length < WRITES) replies.push(await client.reply());
    expect([replies[0], replies.at(-1)]).toEqual(["+OK\r\n", `-${OOM}\r\n`]);
    expect(addedAtOnceBytes).toBeLessThan(IN_FLIGHT_BYTES + STEP_BYTES);
    expect(replica.keyspace.dataBytes).toBeLessThan(LIMIT_BYTES + 2 * IN_FLIGHT_BYTES);
  });

  it("is submitted all at once if its RESTORE payloads are uncompressed", async () => {
    const { replica, client } = await prepared(LIMIT_BYTES);
    replica.autoCommit = false;
    const text = Buffer.from("Käse für Ärzte. ".repeat(50));
    const length = Buffer.of(0x40 | (text.length >> 8), text.length & 0xff);
    client.write(restores(Buffer.concat([STRING_TYPE, length, text])));
    await until(() => replica.pending.length >= WRITES);
    expect(replica.pending).toHaveLength(WRITES);
  });

  it("is submitted all at once if it consists of scripts and earlier scripts allocated little", async () => {
    const { replica, client } = await prepared(LIMIT_BYTES);
    const scripts = many("EVAL redis.call('INCR',KEYS[1]) 1 #");
    for (const script of scripts) await client.ask(...script.split(" "));
    replica.autoCommit = false;
    client.send(...scripts);
    await until(() => replica.pending.length >= WRITES);
    expect(replica.pending).toHaveLength(WRITES);
  });

  it.each([
    ["without maxmemory", 0, `SETRANGE # ${STEP_BYTES} x`],
    ["of scripts, without maxmemory", 0, SCRIPT],
    ["in a string that is long enough", LIMIT_BYTES, `SETBIT from ${STEP_BYTES * 8} 1`],
    ["into an existing filter", LIMIT_BYTES, "BF.INSERT filter ITEMS #"],
    ["that store nothing", LIMIT_BYTES, "SORT from"],
    ["that are invalid", LIMIT_BYTES, "SETRANGE # far x"],
  ])(
    "is still submitted all at once if the writes need no throttling; case: writes %s",
    async (_, maxMemoryBytes, line) => {
      const { replica, client } = await prepared(maxMemoryBytes);
      await client.ask(...STRING.split(" "));
      await client.ask("BF.ADD", "filter", "first");
      replica.autoCommit = false;
      client.send(...many(line));
      await until(() => replica.pending.length >= WRITES);
      expect(replica.pending).toHaveLength(WRITES);
    },
  );
});
