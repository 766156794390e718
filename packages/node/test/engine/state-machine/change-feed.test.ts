import { expect, it, vi } from "vitest";
import { randomWrites } from "../../../../../test/compat/replication/random-writes.ts";
import { BACKLOG_BLOCK_BYTES, FeedBacklog } from "../../../src/app/export/replica-source.ts";
import { LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import {
  ENTRY_EFFECT_BYTES_MAX,
  FEED_IDLE_MS,
} from "../../../src/engine/state-machine/feed/change-feed.ts";
import {
  encodeInternalWrite,
  FEED_GETACK,
  InternalWrite,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { ColdMachine, transaction } from "./cold-machine.ts";

const renew = (id: string) => encodeInternalWrite(InternalWrite.RenewFeed, [id]);

function fed() {
  const node = new ColdMachine();
  const lines: string[] = [];
  const listen = () => {
    node.machine.changes.feedListener = {
      appended: (_id, _offset, bytes) => {
        // The command within a PING becomes part of that line.
        const text = bytes.toString("latin1").replaceAll(/(?<=PING)\r\n\$\d+\r\n\*\d+/g, "");
        for (const command of `\r\n${text}`.split(/\r\n\*\d+/).slice(1))
          lines.push(
            command
              .replace(/(?:\r\n){1,2}$/, "")
              .split(/\r\n\$\d+\r\n/)
              .slice(1)
              .join(" "),
          );
      },
      restricted: (nouns, readers) => {
        if (readers.redis === undefined) lines.push(`(skipped ${nouns})`);
      },
      interrupted: () => lines.push("(interrupted)"),
    };
  };
  node.apply([renew("first")]);
  listen();
  const effectsOf = (...records: (string | Buffer)[]) => {
    node.apply(records);
    return lines.splice(0);
  };
  return { node, lines, listen, effectsOf };
}

const script = (text: string) => encodeRequest(["EVAL", text, "0"]);

it("the replication stream for Redis replicas contains absolute expiry times, generated IDs and the members that SPOP chose, and omits writes without effect", () => {
  const { effectsOf } = fed();
  expect(effectsOf("SET a 1 EX 5", "SET a 2 NX", "XADD s * f v", "SADD m x y", "DEL none")).toEqual(
    ["SET a 1 PXAT 6000", "XADD s 1000-0 f v", "SADD m x y"],
  );
  expect(effectsOf("SPOP m")).toEqual([expect.stringMatching(/^SREM m [xy]$/)]);
});

it("the replication stream wraps the effects of one request in MULTI and EXEC, and selects database 0 again after each Raft log entry", () => {
  const { effectsOf } = fed();
  expect(effectsOf(transaction("INCR a", "SELECT 3", "RPUSH l x"))).toEqual([
    "MULTI",
    "SET a 1",
    "SELECT 3",
    "RPUSH l x",
    "EXEC",
    "SELECT 0",
  ]);
});

it("the replication stream omits a request that was rolled back", () => {
  const { node, effectsOf } = fed();
  node.machine.settings.change(["request-work-limit", "5"]);
  const stopped = script("redis.call('SELECT', 2); redis.call('SET', 'a', 1); while true do end");
  expect(effectsOf("SET b 1", stopped, "SET c 1")).toEqual(["SET b 1", "SET c 1"]);
});

it("the replication stream contains the pop of a blocked client right after the push that served it", () => {
  const { effectsOf } = fed();
  expect(effectsOf("BLPOP other l 0")).toEqual([]);
  expect(effectsOf("RPUSH l x")).toEqual(["RPUSH l x", "LPOP l"]);
});

it("the replication stream contains deletions for expired keys, evicted keys and expired hash fields", () => {
  const { node, lines, effectsOf } = fed();
  effectsOf("SET a 1 PX 5", "SET b 1", "HSET h f 1 g 2", "HPEXPIRE h 5 FIELDS 1 f");
  node.timeMs += 10;
  node.removeKeys(BatchKind.Expiry, ["a", "h"]);
  node.machine.settings.change(["maxmemory-policy", "allkeys-lru"]);
  node.removeKeys(BatchKind.Eviction, ["b"]);
  expect(lines).toEqual(["UNLINK a", "HDEL h f", "UNLINK b"]);
});

it("the replication stream has the writes to a Bloom filter only within PING, reports them as skipped, and deletes the key that such a value is renamed to", () => {
  const { effectsOf } = fed();
  expect(effectsOf("BF.ADD filter x", "RENAME filter other")).toEqual([
    "PING BF.ADD filter x",
    "MULTI",
    "UNLINK other",
    "PING RENAME filter other",
    "EXEC",
    ...Array.from({ length: 2 }, () => "(skipped Bloom filters)"),
  ]);
});

it("the replication stream has JSON commands only within PING by default, so that a replica without the JSON module can still apply the rest of a transaction", () => {
  const { effectsOf } = fed();
  expect(effectsOf(transaction("SET a 1", "JSON.SET doc $ [1]"))).toEqual([
    "MULTI",
    "SET a 1",
    "PING JSON.SET doc $ [1]",
    "EXEC",
    "(skipped JSON documents)",
  ]);
  expect(effectsOf("RENAME doc a")).toEqual([
    "MULTI",
    "UNLINK a",
    "PING RENAME doc a",
    "EXEC",
    "(skipped JSON documents)",
  ]);
});

it("setting repl-json interrupts the replication stream, and the next stream contains JSON commands", () => {
  const { effectsOf } = fed();
  const change = encodeInternalWrite(InternalWrite.ChangeSettings, ["repl-json", "yes"]);
  expect(effectsOf(change)).toEqual(["(interrupted)"]);
  expect(effectsOf(renew("second"), "JSON.SET doc $ [1]")).toEqual(["PING", "JSON.SET doc $ [1]"]);
});

it("the replication stream removes the deadline of a field with HSET, and adds an idempotent entry unconditionally", () => {
  const { effectsOf } = fed();
  effectsOf("HSET h f 1 g 2", "HPEXPIRE h 5 FIELDS 2 f g");
  expect(effectsOf("HPERSIST h FIELDS 1 f", "HGETEX h PERSIST FIELDS 1 g")).toEqual([
    "HSET h f 1",
    "HSET h g 2",
  ]);
  expect(effectsOf("XADD s IDMP shop 17 * f v")).toEqual([
    "MULTI",
    "XADD s 1000-0 f v",
    expect.stringMatching(/^EVAL .* 1 s XIDMPRECORD s shop 17 1000-0$/),
    "EXEC",
  ]);
});

it("the replication stream has the effects of release 0.4.0 until the feature level is raised", () => {
  const { node, effectsOf } = fed();
  vi.spyOn(node.machine.members, "level", "get").mockReturnValue(LEVEL_0_4);
  effectsOf("HSET h f 1", "HPEXPIRE h 5 FIELDS 1 f");
  expect(
    effectsOf("HPERSIST h FIELDS 1 f", "XADD s IDMP shop 17 * f v", "BF.ADD b x", "RENAME b c"),
  ).toEqual([
    "HPERSIST h FIELDS 1 f",
    "XADD s IDMP shop 17 1000-0 f v",
    "UNLINK c",
    "(skipped Bloom filters)",
    "(skipped Bloom filters)",
  ]);
});

it("a renewal for WAIT asks the replicas for their offsets", () => {
  const forWait = encodeInternalWrite(InternalWrite.RenewFeed, ["ignored", FEED_GETACK]);
  expect(fed().effectsOf(forWait)).toEqual(["REPLCONF GETACK *"]);
});

it("the replication stream ends when no node has renewed it for an hour, and the next renewal starts a stream with a new ID", () => {
  const { node, effectsOf } = fed();
  node.timeMs += FEED_IDLE_MS;
  expect(effectsOf(renew("ignored"))).toEqual(["PING"]);
  node.timeMs += FEED_IDLE_MS + 1;
  expect(effectsOf("SET a 1")).toEqual(["SET a 1", "(interrupted)"]);
  expect([effectsOf("SET a 2"), node.machine.header().feed]).toEqual([[], undefined]);
  effectsOf(renew("second"));
  expect(node.machine.header().feed).toMatchObject({ id: "second", offset: 14 });
});

it("the replication stream is interrupted if the effects of one Raft log entry exceed ENTRY_EFFECT_BYTES_MAX, and the writes still apply", () => {
  const { node, effectsOf } = fed();
  const times = ENTRY_EFFECT_BYTES_MAX / 2 ** 22 + 1;
  effectsOf("SETRANGE a 4194303 x");
  expect(effectsOf(...Array.from({ length: times }, () => "BITOP NOT b a"))).toEqual([
    "(interrupted)",
  ]);
  expect(node.apply(["STRLEN b", "APPEND b x"])).toContain(":4194305");
});

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12])(
  "the replication stream is the same on the writing client's node and on another node, even with values on disk and restarts (seed %d)",
  (seed) => {
    const [own, other] = [fed(), fed()];
    for (const { node } of [own, other]) node.machine.settings.change(["request-work-limit", "5"]);
    const writes = randomWrites(seed, 200, true).map((words) =>
      encodeRequest(words.map((word) => Buffer.from(word, "latin1"))),
    );
    for (const [at, write] of writes.entries()) {
      own.node.timeMs = other.node.timeMs = 1000 + at;
      own.node.apply([write]);
      other.node.apply([write], false);
      if (at % 50 !== 0) continue;
      for (const { node } of [own, other]) node.spill(["a", "b", "c", "K"]);
      other.node.restart();
      other.listen();
    }
    expect(other.lines).toEqual(own.lines);
    expect(own.lines.length).toBeGreaterThan(20);
    expect(other.node.machine.header().feed).toEqual(own.node.machine.header().feed);
  },
);

it("the replication backlog can be read across the boundaries of its memory blocks", () => {
  const backlog = new FeedBacklog();
  const bytes = Buffer.from(
    Array.from({ length: 2 * BACKLOG_BLOCK_BYTES + 9 }, (_, at) => at % 251),
  );
  backlog.append("id", 100, bytes.subarray(0, 7));
  backlog.append("id", 107, bytes.subarray(7));
  backlog.trim(100 + BACKLOG_BLOCK_BYTES + 5);
  expect([100, backlog.start, backlog.end + 1].map((at) => backlog.has("id", at))).toEqual([
    false,
    true,
    false,
  ]);
  const first = backlog.read(backlog.start + 5);
  const read = Buffer.concat([first, backlog.read(backlog.start + 5 + first.length)]);
  expect(read.equals(bytes.subarray(BACKLOG_BLOCK_BYTES + 5))).toBe(true);
});
