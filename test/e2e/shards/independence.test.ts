/** Shards of real processes that outlive the first shard, and changes that a shard misses. */
import { afterEach, expect, test } from "vitest";
import { until } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const STALENESS_MS = 1500;
const settings = { "acl-max-staleness-ms": String(STALENESS_MS) };
const INCOMPLETE = { text: expect.stringMatching(/^INCOMPLETE .* shard 1 has/) as unknown };

let cluster: ShardedCluster;

afterEach(() => cluster.close());

test("a shard shares the search dialect and rules with new categories", async () => {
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

test("another shard serves while the first one is down, also after a restart, and its users expire", async () => {
  cluster = await ShardedCluster.start({ settings });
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

test("a change that a shard lacks is committed, reported, and applied when the shard returns", async () => {
  cluster = await ShardedCluster.start({ settings });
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
