/** An operator adds and removes shards, with `ferrite shard`, `status` and `doctor`. */
import { expect, it, onTestFinished } from "vitest";
import { FERRITE, type TestNode } from "../harness/cluster.ts";
import { eventually } from "../harness/eventually.ts";
import { runProgram, type ProgramResult } from "../harness/program.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

const KEYS = Array.from({ length: 20 }, (_, at) => `key:${at}`);

function ferrite({ port }: TestNode, words: string, environment = {}): Promise<ProgramResult> {
  const where = ["--port", String(port), "--timeout", "60000"];
  return runProgram(process.execPath, [FERRITE, ...words.split(" "), ...where], { environment });
}

it("an operator can add, rebalance, diagnose and remove a shard with the CLI", async () => {
  const cluster = await ShardedCluster.start({ shards: 1 });
  onTestFinished(() => cluster.close());
  for (const key of KEYS) await cluster.call("SET", key, key);
  const second = await cluster.prepareShard();
  const [first, other] = cluster.nodes;

  second.spawn(0);
  // A node that has not joined yet cannot check passwords. `ferrite doctor` must still report why it has not joined, with or
  // without a password.
  for (const environment of [{}, { FERRITE_PASSWORD: "any-password" }]) {
    await eventually(async () => {
      const { output } = await ferrite(other, "doctor", environment);
      expect(output).toMatch(/error shard-join .*FERRITE\.SHARD ADD/);
    });
  }
  const added = await ferrite(first, "shard add 1 s1n1");
  expect(added).toMatchObject({ exitCode: 0, output: expect.stringContaining("CROSSSLOT") });
  expect(added.output).toContain("shard 1 has joined");
  await second.ready(0);
  // Repeating the command must not leave an open invitation, because another Raft group could use it to replace the shard.
  expect(await ferrite(first, "shard add 1 s1n1")).toMatchObject({ exitCode: 0 });
  expect((await cluster.list())?.shards[1].invited).toEqual([]);

  expect((await ferrite(other, "shard rebalance --dry-run")).output).toContain("8192 slots would");
  expect(await ferrite(other, "shard rebalance")).toMatchObject({
    exitCode: 0,
    output: "rebalancing: done; 8192 slots moved\n",
  });
  await cluster.settled();
  const status = JSON.parse((await ferrite(other, "status --json")).output) as {
    sharding: { shards: [{ keys: number }, { keys: number }] };
  };
  expect(status).toMatchObject({
    healthy: true,
    members: [{ name: "s0n1" }, { name: "s1n1" }],
    sharding: { shards: [{ slotCount: 8192 }, { slotCount: 8192, leader: "s1n1" }] },
  });
  expect(status.sharding.shards[0].keys + status.sharding.shards[1].keys).toBe(KEYS.length);
  expect((await ferrite(other, "member list")).output).not.toContain("s0n1");

  await second.end(0, "SIGKILL");
  for (const words of ["status", "doctor"]) {
    expect(await ferrite(first, words)).toMatchObject({
      exitCode: 1,
      output: expect.stringContaining(
        "shard 1 cannot be reached, so 8192 slots have no live owner",
      ),
    });
  }
  // The removal waits for the unreachable shard, and a second `shard remove` finds it already in progress.
  expect((await ferrite(first, "shard remove 1 --no-wait")).output).toContain("accepted");
  expect((await ferrite(first, "status")).output).toContain("is stuck: shard 1 cannot be reached");
  const removal = ferrite(first, "shard remove 1");
  second.spawn(0);
  expect(await removal).toMatchObject({ exitCode: 0, output: expect.stringContaining("done") });
  for (const key of KEYS) expect(await cluster.shards[0].call(0, "GET", key)).toBe(key);
  expect((await ferrite(first, "shard cancel")).output).toBe("no moves are planned\n");
  expect((await ferrite(first, "shard list")).output).toMatch(/^0 +joined +16384 +0-16383 +s0n1/m);
});

it("raising `shards` in a rolling restart, as Helm and Nomad do, adds a shard and leaves no node unready", async () => {
  const settings = { "member-join": "auto" };
  const cluster = await ShardedCluster.start({ shards: 1, nodes: 3, settings });
  onTestFinished(() => cluster.close());
  for (const key of KEYS) await cluster.call("SET", key, key);
  (await cluster.prepareShard({ nodes: 1 })).spawn(0);
  const [first] = cluster.shards;
  for (const index of [2, 1, 0]) {
    await first.end(index, "SIGTERM");
    first.spawn(index, { shards: "2" });
    await first.ready(index);
  }
  await cluster.startShard(1);
  await cluster.settled(2);
  for (const key of KEYS) expect(await cluster.call("GET", key)).toBe(key);
  expect(await cluster.shards[1].call(0, "DBSIZE")).toBeGreaterThan(0);
});
