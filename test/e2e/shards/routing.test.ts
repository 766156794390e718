/** Tests slots, shared users and functions, and slot moves as clients see them, on two shards of one node each. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { slotOf } from "../../../packages/node/src/engine/shards/slots.ts";
import { until } from "../harness/cluster.ts";
import { RespError, type RespClient } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const STALENESS_MS = 2000;
/**
 * Hash tags. LOW maps to the lower half of the slots, which belongs to the first shard. HIGH maps to the upper half, which belongs
 * to the second.
 */
const LOW = "{b}";
const HIGH = "{a}";

let cluster: ShardedCluster;
let first: RespClient;
let second: RespClient;

const error = (pattern: RegExp): object => ({ text: expect.stringMatching(pattern) as unknown });
const slot = (key: string): number => slotOf(Buffer.from(key));
const moved = (key: string, shard: number): RespError =>
  new RespError(`MOVED ${slot(key)} 127.0.0.1:${cluster.shards[shard].nodes[0].port}`);

async function move(key: string, shard: number): Promise<void> {
  const id = (await cluster.shards[shard].call(0, "CLUSTER", "MYID")) as string;
  const range = [String(slot(key)), String(slot(key))];
  expect(await cluster.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ...range, "NODE", id)).toBe(
    "OK",
  );
  await cluster.settled();
}

beforeAll(async () => {
  cluster = await ShardedCluster.start({
    settings: { "acl-max-staleness-ms": String(STALENESS_MS), "enable-debug-command": "yes" },
  });
  [first, second] = await Promise.all(cluster.shards.map((shard) => shard.client(0)));
}, 120_000);

afterAll(() => cluster.close());

describe("in a sharded cluster,", () => {
  test("a shard serves its own keys, and redirects commands for other keys without running them", async () => {
    expect(await first.call("SET", LOW, "1")).toBe("OK");
    expect(await first.call("SET", HIGH, "1")).toEqual(moved(HIGH, 1));
    expect(await second.call("GET", HIGH)).toBe(null);
    expect(await second.call("GET", LOW)).toEqual(moved(LOW, 0));
    expect(await second.call("BLPOP", `${LOW}list`, "0")).toEqual(moved(LOW, 0));
  });

  test("commands, transactions and scripts cannot span slots, even within a shard", async () => {
    expect(await cluster.ownerOf("f")).toBe(0);
    expect(await first.call("MGET", LOW, `${LOW}x`)).toEqual(["1", null]);
    expect(await first.call("MSET", LOW, "2", "f", "2")).toMatchObject(error(/^CROSSSLOT/));
    const replies = await Promise.all(
      first.pipeline([["MULTI"], ["INCR", LOW], ["INCR", "f"], ["EXEC"]]),
    );
    expect(replies.at(-1)).toMatchObject(error(/^CROSSSLOT/));
    const script = "return redis.call('SET', ARGV[1], 'x')";
    expect(await first.call("EVAL", script, "1", LOW, "f")).toMatchObject(error(/same slot/));
    expect(await first.call("EVAL", script, "0", HIGH)).toMatchObject(error(/non local key/));
    expect(await first.call("EVAL", script, "1", LOW, `${LOW}y`)).toBe("OK");
    expect([await first.call("GET", LOW), await first.call("GET", "f")]).toEqual(["1", null]);
  });

  test.each([
    ["SELECT", "1"],
    ["MOVE", LOW, "1"],
    ["SWAPDB", "0", "1"],
    ["COPY", LOW, `${LOW}2`, "DB", "1"],
    ["SORT", LOW, "BY", "weight:*"],
    ["FT.DROPINDEX", "index", "DD"],
  ])(
    "%s is refused if it involves another database, or keys that the command does not name",
    async (...words) => {
      expect(await first.call(...words)).toMatchObject(error(/cluster mode/i));
    },
  );
});

describe("across shards,", () => {
  test.each([0, 1])(
    "a user change made at shard %i is in effect at the other shard by the time OK is returned",
    async (at) => {
      const [here, there] = [cluster.shards[at], cluster.shards[1 - at]];
      for (let round = 0; round < 5; round++) {
        expect(await here.call(0, "ACL", "SETUSER", "shop", "on", "nopass", "~*", "+@all")).toBe(
          "OK",
        );
        const client = await there.client(0);
        expect(await client.call("AUTH", "shop", "any")).toBe("OK");
        expect(await here.call(0, "ACL", "SETUSER", "shop", "-dbsize")).toBe("OK");
        expect(await client.call("DBSIZE")).toMatchObject(error(/^NOPERM/));
        expect(await here.call(0, "ACL", "DELUSER", "shop")).toBe(1);
        expect(await there.call(0, "AUTH", "shop", "any")).toMatchObject(error(/^WRONGPASS/));
        await until("the user's connection is closed", () => Promise.resolve(!client.isOpen));
      }
    },
  );

  test("a function library is loaded on all shards, and loading the same code again on another shard succeeds", async () => {
    const code = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";
    expect(await second.call("FUNCTION", "LOAD", code)).toBe("lib");
    expect([await first.call("FCALL", "one", "0"), await second.call("FCALL", "one", "0")]).toEqual(
      [1, 1],
    );
    expect(await first.call("FUNCTION", "LOAD", code)).toBe("lib");
    expect(await second.call("FUNCTION", "LOAD", `${code} `)).toMatchObject(
      error(/already exists/),
    );
    expect(await first.call("FUNCTION", "DELETE", "lib")).toBe("OK");
    expect(await second.call("FCALL", "one", "0")).toMatchObject(error(/Function not found/));
    const replies = await Promise.all(
      second.pipeline([["MULTI"], ["FUNCTION", "FLUSH"], ["EXEC"]]),
    );
    expect(replies[1]).toMatchObject(error(/inside a transaction/));
  });
});

describe("a slot move", () => {
  const key = (name: string): string => `{moving}${name}`;
  const IDEMPOTENT_ADD = ["XADD", key("stream"), "IDMP", "producer", "message", "*", "f", "v"];

  test("preserves values of every type and their expiry times, keeps fencing tokens increasing, and redirects blocked clients", async () => {
    const from = await cluster.ownerOf(key(""));
    const [source, target] = from === 0 ? [first, second] : [second, first];
    const many = Array.from({ length: 3000 }, (_, index) => String(index));
    const writes = [
      ["SET", key("string"), "text", "EX", "1000"],
      ["RPUSH", key("list"), ...many],
      ["SADD", key("set"), ...many],
      ["ZADD", key("sorted"), ...many],
      ["HSET", key("hash"), ...many],
      ["HEXPIRE", key("hash"), "1000", "FIELDS", "1", "0"],
      IDEMPOTENT_ADD,
      ["XGROUP", "CREATE", key("stream"), "group", "0"],
      ["XREADGROUP", "GROUP", "group", "consumer", "STREAMS", key("stream"), ">"],
      ["BF.ADD", key("bloom"), "item"],
      ["CF.ADD", key("cuckoo"), "item"],
      ["CMS.INITBYDIM", key("count"), "10", "3"],
      ["TOPK.RESERVE", key("top"), "3"],
      ["TDIGEST.CREATE", key("digest")],
      ["VADD", key("vectors"), "VALUES", "2", "1", "2", "element"],
      ["JSON.SET", key("json"), "$", '{"b":1,"a":[9007199254740993]}'],
      ["PFADD", key("distinct"), ...many],
      ...many.map((index) => ["SET", key(index), index]),
    ];
    const written = await Promise.all(source.pipeline(writes));
    expect(written.filter((reply) => reply instanceof RespError)).toEqual([]);
    const keys = [...new Set(writes.map((words) => words.find((word) => word.startsWith("{"))!))];
    const reads = [
      ...keys.map((name) => ["DEBUG", "DIGEST-VALUE", name]),
      ["PEXPIRETIME", key("string")],
      ["HPEXPIRETIME", key("hash"), "FIELDS", "2", "0", "2"],
      ["XPENDING", key("stream"), "group"],
      IDEMPOTENT_ADD,
      ["BF.EXISTS", key("bloom"), "item"],
      ["JSON.GET", key("json")],
    ];
    const before = await Promise.all(source.pipeline(reads));
    // Fencing tokens grow with a shard's number of changes. These writes put the source far ahead of the target, so the target's
    // next token would be lower if the move did not account for that.
    await Promise.all(
      source.pipeline(Array.from({ length: 20_000 }, () => ["INCR", key("counter")])),
    );
    const token = (await source.call("LOCK", key("lock"), "owner", "60000", "FENCING")) as number;
    const sizes = async (): Promise<number> =>
      Number(await first.call("DBSIZE")) + Number(await second.call("DBSIZE"));
    const size = await sizes();
    const [popper, reader] = [
      await cluster.shards[from].client(0),
      await cluster.shards[from].client(0),
    ];
    const blocked = [
      popper.call("BLPOP", key("empty"), "0"),
      reader.call("XREAD", "BLOCK", "0", "STREAMS", key("stream"), "$"),
    ];
    await until(
      "both clients are blocked",
      async () => (await cluster.shards[from].info(0, "clients")).get("blocked_clients") === "2",
    );

    await move(key(""), 1 - from);

    expect(await Promise.all(blocked)).toEqual([
      moved(key(""), 1 - from),
      moved(key(""), 1 - from),
    ]);
    expect(await Promise.all(target.pipeline(reads))).toEqual(before);
    expect(await target.call("LOCK", key("lock"), "owner", "60000", "FENCING")).toBeGreaterThan(
      token,
    );
    expect(await source.call("KEYS", "{moving}*")).toEqual([]);
    expect(await sizes()).toBe(size);
  });

  test("redirects every pipelined request from the moment that the slot changes owner, and redirects a queued transaction as a whole", async () => {
    const counter = "{pipelined}n";
    const from = await cluster.ownerOf(counter);
    const [writer, queuing] = [
      await cluster.shards[from].client(0),
      await cluster.shards[from].client(0),
    ];
    await Promise.all(queuing.pipeline([["MULTI"], ["INCR", counter]]));
    const moving = move(counter, 1 - from);
    const replies = [];
    for (let round = 0; round < 2000 && !(replies.at(-1) instanceof RespError); round++) {
      const requests = Array.from({ length: 50 }, (_, index) => [
        index % 2 === 0 ? "INCR" : "GET",
        counter,
      ]);
      replies.push(...(await Promise.all(writer.pipeline(requests))));
    }
    await moving;
    const served = replies.findIndex((reply) => reply instanceof RespError);
    expect(replies.slice(0, served).map(Number)).toEqual(
      Array.from({ length: served }, (_, index) => 1 + (index >> 1)),
    );
    expect(replies.slice(served)).toEqual(
      replies.slice(served).map(() => moved(counter, 1 - from)),
    );
    expect(await queuing.call("EXEC")).toEqual(moved(counter, 1 - from));
    expect(Number(await cluster.call("GET", counter))).toBe(Math.ceil(served / 2));
  });
});

test("while the first shard is down, the second shard refuses ACL changes immediately, and refuses all requests after acl-max-staleness-ms", async () => {
  await cluster.shards[0].end(0, "SIGKILL");
  expect(await second.call("ACL", "SETUSER", "late")).toMatchObject(
    error(/^(CLUSTERDOWN|UNKNOWNOUTCOME) /),
  );
  await until("the users are stale", async () => {
    const reply = await cluster.shards[1].call(0, "GET", HIGH);
    return (
      reply instanceof RespError && reply.text.includes("no confirmation from the first shard")
    );
  });
  await cluster.startShard(0);
  await until(
    "the shard serves again",
    async () => (await cluster.shards[1].call(0, "SET", HIGH, "1")) === "OK",
  );
});
