/**
 * Tests shards that keep running while the first shard, which coordinates the cluster, is down, and cluster-wide changes that a
 * shard misses. Uses real processes.
 */
import { afterEach, expect, test } from "vitest";
import { until } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const STALENESS_MS = 1500;
const settings = { "acl-max-staleness-ms": String(STALENESS_MS) };
const serving = { ...settings, "acl-isolated-shards": "serve" };
const INCOMPLETE = { text: expect.stringMatching(/^INCOMPLETE .* shard 1 has/) as unknown };

let cluster: ShardedCluster;

afterEach(() => cluster.close());

test("all shards share the search-default-dialect setting, and ACL rules with newer categories such as @bloom", async () => {
  cluster = await ShardedCluster.start({ settings });
  const [first, second] = cluster.shards;
  const dialect = "search-default-dialect";
  expect(await first.call(0, "CONFIG", "GET", dialect)).toEqual([dialect, "1"]);
  for (const value of ["0", "5"]) {
    expect(await second.call(0, "CONFIG", "SET", dialect, value)).toBeInstanceOf(RespError);
  }
  expect(await second.call(0, "CONFIG", "SET", dialect, "2")).toBe("OK");
  expect(await second.call(0, "ACL", "SETUSER", "filters", "~*", "+@bloom", "-@write")).toBe("OK");
  for (const shard of cluster.shards) {
    expect(await shard.call(0, "CONFIG", "GET", dialect)).toEqual([dialect, "2"]);
    const dryRun = (name: string): Promise<unknown> =>
      shard.call(0, "ACL", "DRYRUN", "filters", name, "k", "x");
    expect(await dryRun("BF.EXISTS")).toBe("OK");
    expect(await dryRun("BF.ADD")).toContain("no permissions");
    expect(await dryRun("CF.EXISTS")).toContain("no permissions");
  }
});

test("CONFIG SET changes every shard, including a shard that joins later with a different configured value", async () => {
  cluster = await ShardedCluster.start({ settings });
  const values = [
    "maxmemory-policy",
    "allkeys-lru",
    "hash-max-listpack-entries",
    "1",
    "notify-keyspace-events",
    "gE",
    "maxmemory",
    "300000000",
    "acl-new-commands",
    "deny",
  ];
  expect(await cluster.shards[1].call(0, "CONFIG", "SET", ...values)).toBe("OK");
  const late = await cluster.prepareShard();
  await cluster.call("FERRITE.SHARD", "ADD", "2", late.nodes[0].name);
  late.spawn(0, { "maxmemory-policy": "volatile-ttl" });
  await late.ready(0);
  for (const shard of cluster.shards) {
    for (let at = 0; at < values.length; at += 2) {
      expect(await shard.call(0, "CONFIG", "GET", values[at])).toEqual(values.slice(at, at + 2));
    }
    expect(await shard.call(0, "INFO", "memory")).toContain("maxmemory:300000000");
  }
  await cluster.call("HSET", "{a}hash", "one", "1", "two", "2");
  expect(await cluster.shards[1].call(0, "OBJECT", "ENCODING", "{a}hash")).toBe("hashtable");
});

test("FLUSHALL on one shard keeps the search indexes and the other shard's documents", async () => {
  cluster = await ShardedCluster.start({ settings });
  expect(await cluster.call("FT.CREATE", "names", "SCHEMA", "name", "TAG")).toBe("OK");
  for (const key of ["{a}", "{b}"]) await cluster.call("HSET", key, "name", "x");
  expect(await cluster.shards[0].call(0, "FLUSHALL")).toBe("OK");
  for (const shard of cluster.shards) {
    expect(await shard.call(0, "FT.SEARCH", "names", "@name:{x}", "NOCONTENT")).toEqual([1, "{a}"]);
  }
});

test("a shard serves its keys only while it is in contact with a majority of the three shards", async () => {
  cluster = await ShardedCluster.start({ shards: 3, settings });
  const [first, second, third] = cluster.shards;
  const keys = ["{b}", "{c}", "{a}"];
  const owners = await Promise.all(keys.map((key) => cluster.ownerOf(key)));
  const get = (id: number): Promise<unknown> =>
    cluster.shards[id].call(0, "GET", keys[owners.indexOf(id)]);
  const refuses = (id: number) => async (): Promise<boolean> => {
    const reply = await get(id);
    return reply instanceof RespError && /^CLUSTERDOWN .*majority of the shards/.test(reply.text);
  };
  expect(await second.call(0, "CONFIG", "GET", "acl-isolated-shards")).toContain("majority");
  expect(await first.call(0, "ACL", "SETUSER", "guest", "on", "nopass", "+@all")).toBe("OK");
  await third.end(0, "SIGKILL");
  expect(await second.call(0, "ACL", "DELUSER", "guest")).toBe(1);
  await first.end(0, "SIGKILL");
  await until("shard 1 stops", refuses(1));
  await cluster.startShard(2);
  expect(await third.call(0, "ACL", "USERS")).toEqual(["default"]);
  await until("shard 1 serves", async () => (await get(1)) === null);
  await Promise.all([second.end(0, "SIGKILL"), third.end(0, "SIGKILL")]);
  await cluster.startShard(0);
  await until("shard 0 refuses keys", refuses(0));
  expect(await first.call(0, "CLUSTER", "INFO")).toContain("cluster_state:fail");
  await cluster.startShard(1);
  await until("shard 0 serves", async () => (await get(0)) === null);
});

test("with `acl-isolated-shards serve`, a shard keeps serving while the first shard is down, even across a restart, and its users still expire", async () => {
  cluster = await ShardedCluster.start({ settings: serving });
  const [first, second] = cluster.shards;
  expect(await second.call(0, "CONFIG", "GET", "acl-isolated-shards")).toContain("serve");
  const guest = await second.client(0);
  await first.call(0, "ACL", "SETUSER", "guest", "on", "nopass", "&*", "+@all", "expire-in=4");
  expect(await guest.call("AUTH", "guest", "any")).toBe("OK");
  await guest.call("SUBSCRIBE", "news");
  await first.end(0, "SIGKILL");
  await until("the expired user is disconnected", async () => {
    const reply = (await second.call(0, "PUBSUB", "NUMSUB", "news")) as unknown[];
    return Number(reply[1]) === 0;
  });
  expect(await second.call(0, "SET", "{a}key", "1")).toBe("OK");
  await second.end(0, "SIGKILL");
  await cluster.startShard(1);
  expect(await second.call(0, "GET", "{a}key")).toBe("1");
  await second.says(0, "keeps serving with the users that it last knew");
});

test("with `acl-isolated-shards serve`, a cluster-wide change that a stopped shard misses is committed with an INCOMPLETE reply, and applied when the shard returns", async () => {
  cluster = await ShardedCluster.start({ settings: serving });
  const [first, second] = cluster.shards;
  await second.end(0, "SIGKILL");
  const library = "#!lua name=late\nredis.register_function('one', function() return 1 end)";
  const changes = [
    ["ACL", "SETUSER", "late", "on"],
    ["FUNCTION", "LOAD", library],
    ["FT.CREATE", "late", "SCHEMA", "name", "TAG"],
    [
      "CONFIG",
      "SET",
      "default-read-consistency",
      "session",
      "maxmemory-policy",
      "allkeys-lru",
      "timeout",
      "77",
    ],
  ];
  for (const reply of await Promise.all(changes.map((words) => first.call(0, ...words)))) {
    expect(reply).toMatchObject(INCOMPLETE);
  }
  expect(await first.call(0, "CONFIG", "GET", "maxmemory-policy")).toContain("allkeys-lru");
  expect(await first.call(0, "CONFIG", "GET", "timeout")).toContain("77");
  const audit = JSON.stringify(await first.call(0, "FERRITE.AUDIT", "RECENT", "100"));
  expect(audit).toContain("acl.setuser");
  expect(audit).not.toContain("INCOMPLETE");
  const behind = async (): Promise<unknown> => {
    const status = (await first.call(0, "FERRITE.STATUS")) as unknown[];
    return status[status.indexOf("shards_behind") + 1];
  };
  await until("shard 1 is behind", async () => String(await behind()) === "1");
  await cluster.startShard(1);
  await until("shard 1 has caught up", async () => String(await behind()) === "");
  expect(await second.call(0, "ACL", "USERS")).toContain("late");
  expect(await second.call(0, "FT._LIST")).toEqual(["late"]);
  expect(await second.call(0, "FCALL", "one", "0")).not.toBeInstanceOf(RespError);
  expect(await second.call(0, "CONFIG", "GET", "default-read-consistency")).toContain("session");
});
