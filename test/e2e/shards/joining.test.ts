/**
 * Tests how an existing cluster becomes the first shard of a sharded cluster. It must share its users only with the Raft groups
 * that it admits as shards.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { until } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

let cluster: ShardedCluster;

afterEach(() => cluster.close());

test("an existing cluster admits only an invited, empty Raft group as a shard, survives a restart with that shard, and can remove it again", async () => {
  cluster = await ShardedCluster.start({ shards: 1 });
  const [first] = cluster.shards;
  const keys = Array.from({ length: 100 }, (_, index) => `key${index}`);
  expect(await cluster.call("MSET", ...keys.flatMap((key) => [key, key]))).toBe("OK");
  const values = (): Promise<unknown> => Promise.all(keys.map((key) => cluster.call("GET", key)));

  const other = await first.client(0);
  await Promise.all(
    other.pipeline([
      ["SELECT", "1"],
      ["SET", "elsewhere", "1"],
    ]),
  );
  expect(await cluster.call("FERRITE.SHARD", "ADD", "1", "somebody")).toEqual(
    new RespError("ERR a sharded cluster has only database 0, and other databases hold keys"),
  );
  await other.call("DEL", "elsewhere");
  expect(await cluster.call("FERRITE.SHARD", "ADD", "1", "somebody")).toBe("OK");
  expect(await other.call("SET", "elsewhere", "1")).toEqual(
    new RespError("ERR a sharded cluster has only database 0; run SELECT 0"),
  );

  const second = await cluster.prepareShard();
  second.spawn(0);
  await second.says(0, "the first shard has not invited this node");
  expect(await second.call(0, "SET", "key", "value")).toBeInstanceOf(RespError);
  expect(await cluster.call("FERRITE.SHARD", "ADD", "1", second.nodes[0].name)).toBe("OK");
  await second.ready(0);
  await expect
    .poll(async () => JSON.stringify(await first.call(0, "FERRITE.AUDIT", "RECENT", "100")))
    .toContain("membership.shard-joined");
  await cluster.rebalance();
  expect(await second.call(0, "DBSIZE")).toBeGreaterThan(25);

  const used = await cluster.prepareShard();
  used.spawn(0, { "shard-id": "0" });
  await used.ready(0);
  expect(await used.call(0, "SET", "own", "1")).toBe("OK");
  await used.end(0, "SIGTERM");
  expect(await cluster.call("FERRITE.SHARD", "ADD", "2", used.nodes[0].name)).toBe("OK");
  used.spawn(0);
  await used.says(0, "a new shard must have no keys");
  await used.end(0, "SIGKILL");

  expect(await second.call(0, "SAVE")).toBe("OK");
  await Promise.all([first.end(0, "SIGKILL"), second.end(0, "SIGKILL")]);
  // The group's Raft log records that it is an additional shard. That record overrides `shard-id 0`, so the node still refuses to
  // serve without the first shard.
  const logged = second.log(0).length;
  second.spawn(0, { "shard-id": "0" });
  await until("the node reports the missing first shard", () =>
    second.log(0).includes("the first shard does not confirm the users", logged),
  );
  expect(await second.call(0, "DBSIZE")).toBeInstanceOf(RespError);
  await cluster.startShard(0);
  await second.ready(0);
  expect(await values()).toEqual(keys);

  expect(await cluster.call("FERRITE.SHARD", "REMOVE", "1")).toBe("OK");
  await until(
    "the shard is gone",
    async () => !(await cluster.list())!.shards.some(({ id }) => id === 1),
  );
  expect(await first.call(0, "DBSIZE")).toBe(keys.length);
  expect(await values()).toEqual(keys);
});

test("a running shard finds the first shard once its address is written to first-shard-file", async () => {
  cluster = await ShardedCluster.start({ shards: 1 });
  const [first] = cluster.shards;
  const file = join(first.directory, "first-shard");
  writeFileSync(file, "# not known yet\n");
  const settings = { "first-shard": "", "first-shard-file": file };
  const second = await cluster.prepareShard({ settings });
  expect(await cluster.call("FERRITE.SHARD", "ADD", "1", second.nodes[0].name)).toBe("OK");
  second.spawn(0);
  await second.says(0, "first-shard-file cannot be used");
  writeFileSync(file, first.peers());
  await second.ready(0);
  expect((await cluster.list())!.shards[1].clusterId).not.toBeNull();
});
