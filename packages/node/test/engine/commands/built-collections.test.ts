/**
 * Commands that store a large collection build it in bulk, one B+ tree page at a time. At older feature levels they add one member
 * at a time. These tests compare the two methods.
 */
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { checkedContent, payloadFooter } from "../../../src/engine/rdb/payload.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";
import { SPILLS_ALL } from "./spill-all.ts";

const NOW_MS = 1_800_000_000_000;

/** Pairs of a command that stores a collection under the key `to`, and a command that reads the whole collection back. */
const STORES: readonly (readonly [store: string, read: string])[] = [
  ["SUNIONSTORE to set half set", "SMEMBERS to"],
  ["SINTERSTORE to set half", "SMEMBERS to"],
  ["SDIFFSTORE to set half", "SMEMBERS to"],
  ["ZRANGESTORE to zset 0 -1 REV", "ZRANGE to 0 -1 WITHSCORES"],
  ["ZUNIONSTORE to 2 zset half WEIGHTS 1 0.5", "ZRANGE to 0 -1 WITHSCORES"],
  ["ZINTERSTORE to 2 to zset", "ZRANGE to 0 -1 WITHSCORES"],
  ["ZDIFFSTORE to 2 zset half", "ZRANGE to 0 -1 WITHSCORES"],
  ["GEOSEARCHSTORE to places FROMLONLAT 0 0 BYRADIUS 20000 km", "ZRANGE to 0 -1 WITHSCORES"],
  ["RESTORE set", "SMEMBERS to"],
  ["RESTORE zset", "ZRANGE to 0 -1 WITHSCORES"],
  ["RESTORE hash", "HGETALL to"],
];

function filled(builds: boolean, members: readonly string[]): KeyspaceClient {
  const client = new KeyspaceClient({ nowMs: () => NOW_MS });
  const { sets, sortedSets, hashes } = client.evaluator.keyspace;
  if (!builds) sets.build = sortedSets.build = hashes.build = () => false;
  for (const [at, member] of members.entries()) {
    client.send(["SADD", "set", member]);
    if (at % 2 === 0) client.send(["SADD", "half", member]);
    client.send(["ZADD", "zset", `${(at * 37) % 11}`, member]);
    client.send(["GEOADD", "places", `${(at % 350) - 175}`, `${(at % 160) - 80}`, member]);
    client.send(["HSET", "hash", member, `${at}`.repeat(at % 7)]);
    if (at % 50 === 49) client.send(["HPEXPIRE", "hash", `${at}`, "FIELDS", "1", member]);
  }
  return client;
}

function store(client: KeyspaceClient, line: string): Answer {
  const [name, key] = line.split(" ");
  if (name !== "RESTORE") return client.ask(line);
  const payload = Buffer.from(client.ask(`DUMP ${key}`) as string, "latin1");
  return client.send(["RESTORE", "to", "0", payload, "REPLACE"]);
}

/** Runs every command of STORES and returns the replies that describe its result, before and after some members are removed. */
function seen(builds: boolean, members: readonly string[]): Answer[] {
  const client = filled(builds, members);
  const some = members.filter((_, at) => at % 3 === 0);
  return STORES.flatMap(([line, read]) => {
    const replies = [store(client, line), client.ask("OBJECT ENCODING to"), client.ask(read)];
    client.evaluator.keyspace.checkInvariants();
    if (read.startsWith("H")) {
      replies.push(client.send(["HPEXPIRETIME", "to", "FIELDS", `${members.length}`, ...members]));
    }
    replies.push(client.send([read.startsWith("H") ? "HDEL" : `${read[0]}REM`, "to", ...some]));
    client.evaluator.keyspace.checkInvariants();
    return [...replies, client.ask(read)];
  });
}

function named(count: number, stem = "member "): string[] {
  return Array.from({ length: count }, (_, number) => `${stem}${number}`);
}

function expectSameBothWays(members: readonly string[]): void {
  const built = seen(true, members);
  expect(built.filter((reply) => typeof reply === "string" && reply[0] === "-")).toEqual([]);
  expect(built).toEqual(seen(false, members));
}

describe("A collection that is built in bulk looks the same to clients as one that is built member by member,", () => {
  it.each([1, 128, 129, 512, 513, 1500])("with %d members", (count) => {
    expectSameBothWays(named(count));
    expectSameBothWays(named(count, ""));
  });

  it("with members that share a prefix and may be longer than a B+ tree page", async () => {
    const member = fc.tuple(fc.constantFrom(0, 0, 0, 240, 700, 1100, 17_000), fc.nat(9999));
    const members = fc.array(member, { minLength: 550, maxLength: 600 });
    await fc.assert(
      fc.property(members, (parts) => {
        expectSameBothWays(["", ...parts.map(([length, end]) => "x".repeat(length) + end)]);
      }),
      { numRuns: 1, endOnFailure: true },
    );
  });
});

describe.each([
  ["set", "SMEMBERS to"],
  ["zset", "ZRANGE to 0 -1 WITHSCORES"],
  ["hash", "HGETALL to"],
])("A forged RESTORE payload of a large %s with a valid checksum", (key, read) => {
  const members = named(600);

  function prepared(builds: boolean): { content: Buffer; restore: (content: Buffer) => Answer[] } {
    const client = filled(builds, members);
    const payload = Buffer.from(client.ask(`DUMP ${key}`) as string, "latin1");
    const restore = (content: Buffer): Answer[] => {
      client.ask("SET to before");
      const forged = Buffer.concat([content, payloadFooter(content)]);
      const reply = client.send(["RESTORE", "to", "0", forged, "REPLACE"]);
      return [reply, client.ask(reply === "OK" ? read : "GET to")];
    };
    onTestFinished(() => client.evaluator.keyspace.checkInvariants());
    return { content: checkedContent(payload, true)!, restore };
  }

  it("is refused if it has a duplicate member or is truncated, and the key keeps its value", () => {
    const { content, restore } = prepared(true);
    const twice = content.toString("latin1").replace("member 598", "member 597");
    for (const forged of [Buffer.from(twice, "latin1"), content.subarray(0, -3)]) {
      expect(restore(forged)).toEqual(["-ERR Bad data format", "before"]);
    }
  });

  it("gives the same result whether it is restored in bulk or member by member, whichever byte was changed", async () => {
    const built = prepared(true);
    const added = prepared(false);
    const change = fc.tuple(fc.integer({ min: 1, max: built.content.length - 1 }), fc.nat(255));
    await fc.assert(
      fc.property(change, ([at, byte]) => {
        const forged = Buffer.from(built.content).fill(byte, at, at + 1);
        expect(built.restore(forged)).toEqual(added.restore(forged));
      }),
      { numRuns: scaled(40) },
    );
  });
});

// Nodes that run different versions compare their state hashes, so a change of the layout needs a new feature level.
it.skipIf(SPILLS_ALL)(
  "Collections that are built in bulk have the same B+ tree layout, and so the same state hash, as in release 0.1.0",
  () => {
    const client = filled(true, named(2000));
    for (const [at, [line]] of STORES.entries()) {
      store(client, line);
      client.ask(`COPY to kept:${at}`);
    }
    expect(client.evaluator.keyspace.stateHash()).toBe("33e4049459bdd741576fed62e7fff00f");
  },
);
