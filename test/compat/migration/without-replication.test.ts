/** Imports from a source that accepts no replicas, or offers PSYNC under another name, as managed services do. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  CHANGED_KEYS_MAX,
  EventFollower,
} from "../../../packages/cli/src/import/live/event-follower.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { missingRedis } from "../redis-server.ts";
import {
  numbered,
  RedisCluster,
  runImport,
  Server,
  startImport,
  startTarget,
  temporaryFolder,
  type Request,
} from "./sources.ts";

const MANAGED = ['rename-command PSYNC ""', 'rename-command SYNC ""', "notify-keyspace-events AE"];
const LONG_PAUSE = ["--pause-timeout", "900000"];

async function startSides(settings = MANAGED) {
  const [source, { target, to }] = await Promise.all([Server.start(settings), startTarget()]);
  return { source, target, sides: ["--from", source.url, ...to] };
}

/** XREADGROUP and XACK cause no event. */
function writes(round: number): Request[] {
  return [
    ["INCR", "count"],
    ["SET", `string:${round % 50}`, String(round), "EX", "1000"],
    ["DEL", `old:${round}`],
    ["RPUSH", "queue", String(round)],
    ["HSET", "hash", String(round % 7), String(round)],
    ["XADD", "stream", `1-${round + 1}`, "round", String(round)],
    ["XREADGROUP", "GROUP", "group", "worker", "STREAMS", "jobs", ">"],
    ["XACK", "jobs", "group", `1-${round}`],
  ];
}

describe.skipIf(missingRedis() !== null)("ferrite import --scan with keyspace events", () => {
  test("cuts over under writes with equal data, although the event connection breaks while it follows and during the pause", async () => {
    const { source, target, sides } = await startSides();
    await source.ask([
      ...numbered(5000, (at) => ["SET", `old:${at}`, "1"]),
      ...numbered(5000, (at) => ["XADD", "jobs", `1-${at + 1}`, "job", "1"]),
      ["XGROUP", "CREATE", "jobs", "group", "0"],
    ]);
    const state = { rounds: 0, isWanted: true };
    const writing = (async () => {
      while (state.isWanted) await source.ask(writes(state.rounds++));
    })();
    const file = join(temporaryFolder(), "switch");
    const job = startImport([...sides, "--scan", "--cutover-when", file, ...LONG_PAUSE]);
    await job.says("all keys are copied");
    const breakEvents = ["CLIENT", "KILL", "TYPE", "pubsub"];
    expect(await source.ask([breakEvents, ["SET", "unnoticed", "1"]])).toEqual([1, "OK"]);
    await job.says("the connection for keyspace events broke");
    await eventually(async () => expect(await target.call("GET", "unnoticed")).toBe("1"));
    const verify = Reflect.get(EventFollower.prototype, "verify");
    const pausedRuns: boolean[] = [];
    const spy = vi.spyOn(EventFollower.prototype, "verify");
    onTestFinished(() => spy.mockRestore());
    spy.mockImplementation(async function (this: EventFollower, report, isPaused) {
      if (isPaused && pausedRuns.push(true) === 1) await source.call(...breakEvents);
      return verify.call(this, report, isPaused);
    });
    writeFileSync(file, "");
    await job.prints("Cutover verified");
    expect(pausedRuns).toHaveLength(2);
    state.isWanted = false;
    expect(await job.stop(), job.world.errors).toBe(0);
    await writing;
    const reads = [
      ["GET", "count"],
      ["LRANGE", "queue", "0", "-1"],
      ["XPENDING", "jobs", "group"],
      ["DBSIZE"],
    ];
    expect(await target.ask(reads)).toEqual(await source.ask(reads));
    expect(Number(await target.call("GET", "count"))).toBe(state.rounds - 1);
    expect((await runImport(...sides, "--compare")).code).toBe(0);
  });

  test("ends the pause by itself when the source has no other clients, and copies a write without an event", async () => {
    const { source, target, sides } = await startSides();
    await source.ask([
      ["SELECT", "2"],
      ["SET", "flushed", "1"],
      ["SELECT", "0"],
      ["SET", "kept", "1"],
    ]);
    const file = join(temporaryFolder(), "switch");
    const job = startImport([...sides, "--scan", "--cutover-when", file]);
    await job.says("all keys are copied");
    await source.ask([["SELECT", "2"], ["FLUSHDB"]]);
    writeFileSync(file, "");
    expect(await job.exited, job.world.errors).toBe(0);
    expect(job.world.errors).toContain("no client is left at the source");
    expect(await target.call("INFO", "keyspace")).not.toContain("db2");
    await expect(source.call("SET", "late", "1")).rejects.toThrow("NOREPLICAS");
  });

  test("compares all keys when --follow ends", async () => {
    const { source, target, sides } = await startSides();
    await source.call("SET", "key", "old");
    const job = startImport([...sides, "--scan", "--follow"]);
    await job.says("all keys are copied");
    await source.ask([
      ["CONFIG", "SET", "notify-keyspace-events", ""],
      ["SET", "key", "new"],
    ]);
    expect([await job.stop(), await target.call("GET", "key")]).toEqual([0, "new"]);
  });

  test("compares all keys when more have changed than it remembers", async () => {
    const { source, target, sides } = await startSides([
      ...MANAGED,
      "client-output-buffer-limit pubsub 0 0 0",
      "busy-reply-threshold 600000",
    ]);
    await source.call("SET", "flushed", "1");
    const job = startImport([...sides, "--scan", "--follow"]);
    await job.says("all keys are copied");
    const script = "for at = 0, ARGV[1] do redis.call('SET', at, 1) end redis.call('FLUSHDB')";
    await source.call("EVAL", script, "0", String(CHANGED_KEYS_MAX + 10));
    await eventually(async () => expect(await target.call("DBSIZE")).toBe(0));
    expect([await job.stop(), job.world.errors.includes("broke")]).toEqual([0, false]);
  });

  test("ends with the source's current function libraries, and keeps the cluster's own", async () => {
    const { source, target, sides } = await startSides();
    const load = (name: string, result: number): Request => [
      "FUNCTION",
      "LOAD",
      "REPLACE",
      `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`,
    ];
    await source.ask([load("changed", 1), load("deleted", 1)]);
    await target.ask([load("own", 3)]);
    const job = startImport([...sides, "--scan", "--follow"]);
    await job.says("all keys are copied");
    await source.ask([load("changed", 2), ["FUNCTION", "DELETE", "deleted"]]);
    expect(await job.stop(), job.world.output).toBe(0);
    const results = await target.ask(
      ["changed", "own", "deleted"].map((name) => ["FCALL", name, "0"]),
    );
    expect(results).toEqual([2, 3, expect.objectContaining({ text: "ERR Function not found" })]);
  });

  test("waits while a long script makes the source reply BUSY", async () => {
    const { source, target, sides } = await startSides([...MANAGED, "busy-reply-threshold 10"]);
    const job = startImport([...sides, "--scan", "--follow"]);
    await job.says("all keys are copied");
    const script = source.ask([["EVAL", "while true do end", "0"]]);
    await job.says("BUSY");
    await source.call("SCRIPT", "KILL");
    await script;
    await source.call("SET", "later", "1");
    expect([await job.stop(), await target.call("GET", "later")]).toEqual([0, "1"]);
  });

  test("follows every primary of a Redis Cluster", async () => {
    const [cluster, { target, to }] = await Promise.all([RedisCluster.start(false), startTarget()]);
    for (const server of cluster.servers)
      await server.call("CONFIG", "SET", "notify-keyspace-events", "AK");
    const job = startImport(["--from", cluster.servers[0].url, ...to, "--scan", "--follow"]);
    await job.says("all keys are copied");
    await cluster.write(numbered(100, (at) => ["SET", `key:${at}`, "1"]));
    await eventually(async () => expect(await target.call("DBSIZE")).toBe(100));
    expect(await job.stop()).toBe(0);
  });

  test("keeps the copied keys if the source restarts without its data", async () => {
    const { source, target, sides } = await startSides();
    await source.call("SET", "key", "only copy");
    const job = startImport([...sides, "--scan", "--follow"]);
    await job.says("all keys are copied");
    await source.kill();
    await source.launch(MANAGED);
    expect(await job.exited).toBe(1);
    expect(job.world.errors).toContain("does not continue the data that was copied");
    expect(await target.call("GET", "key")).toBe("only copy");
  });

  test("names the setting that a source without events needs", async () => {
    const { sides } = await startSides(["notify-keyspace-events Ex"]);
    const { code, errors } = await runImport(...sides, "--scan", "--cutover");
    expect([code, errors]).toEqual([
      1,
      expect.stringContaining('add "AE" to its notify-keyspace-events'),
    ]);
  });
});

test.skipIf(missingRedis() !== null)(
  "--psync-command cuts over under writes with the source's name for PSYNC, and no error shows that name",
  async () => {
    const { source, target, sides } = await startSides(["rename-command PSYNC right-name"]);
    await source.call("SET", "key", "1");
    const wrong = await runImport(...sides, "--psync-command", "wrong-name");
    expect([wrong.code, wrong.errors.includes("wrong-name")]).toEqual([1, false]);
    const state = { count: 0, isWanted: true };
    const writing = (async () => {
      while (state.isWanted) {
        const [reply] = await source.ask([["INCR", "count"]]);
        if (typeof reply === "number") state.count = reply;
      }
    })();
    const job = startImport([
      ...sides,
      "--psync-command",
      "right-name",
      "--cutover",
      ...LONG_PAUSE,
    ]);
    await job.prints("Cutover verified");
    state.isWanted = false;
    expect(await job.stop(), job.world.errors).toBe(0);
    await writing;
    expect(await target.call("MGET", "key", "count")).toEqual(["1", String(state.count)]);
  },
);
