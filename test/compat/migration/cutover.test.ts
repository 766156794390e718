/** Tests `ferrite import --compare` and `--cutover` (the final switch of clients to Ferrite) against a real Redis server. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { RespError } from "../../../packages/cli/src/connection/resp-value.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { GatedProxy } from "../../e2e/harness/gated-proxy.ts";
import { FakeWorld } from "../../../packages/cli/test/fixtures/fake-world.ts";
import { missingRedis, startRedis } from "../redis-server.ts";
import {
  numbered,
  runImport,
  Server,
  startImport,
  startTarget,
  temporaryFolder,
  type Request,
} from "./sources.ts";

const LONG_PAUSE = ["--pause-timeout", "900000"];

async function startSides() {
  const [source, { target, to }] = await Promise.all([Server.start(), startTarget()]);
  return { source, target, sides: ["--from", source.url, ...to] };
}

async function apply(server: Server, requests: readonly Request[]): Promise<void> {
  expect((await server.ask(requests)).filter((reply) => reply instanceof RespError)).toEqual([]);
}

const element = (at: number): string => String(at).padEnd(600, ".");

/**
 * Returns requests that create keys of each type, with `count` elements per collection. At 2,500 elements, the comparison has to
 * read a collection in several batches.
 */
function values(count: number): Request[] {
  const stream = (key: string): Request[] => [
    ...numbered(count, (at) => ["XADD", key, `1-${at}`, "field", element(at)]),
    ["XGROUP", "CREATE", key, "group", "0"],
    ["XREADGROUP", "GROUP", "group", "worker", "COUNT", "3", "STREAMS", key, ">"],
  ];
  return [
    ["SET", "string", "x".repeat(600 * count)],
    ...numbered(count, (at) => ["RPUSH", "list", element(at)]),
    ...numbered(count, (at) => ["SADD", "set", element(at)]),
    ...numbered(count, (at) => ["ZADD", "zset", String(at / 10), element(at)]),
    ...numbered(count, (at) => ["HSET", "hash", String(at), element(at)]),
    ...numbered(count, (at) => ["HSET", "fields", String(at), element(at)]),
    ...["pending", "consumer", "position"].flatMap(stream),
  ];
}

describe.skipIf(missingRedis() !== null)("ferrite import --compare", () => {
  test.each([5, 2500])("finds one changed element among %i, in every type", async (count) => {
    const { source, target, sides } = await startSides();
    await apply(source, values(count));
    expect((await runImport(...sides)).code).toBe(0);
    await source.call("CONFIG", "RESETSTAT");
    expect(await runImport(...sides, "--compare")).toMatchObject({
      code: 0,
      lines: ["9 keys compared, no differences"],
    });
    const statistics = (await source.call("INFO", "commandstats")) as string;
    expect(/cmdstat_(?:dump|get):/.test(statistics)).toBe(count === 5);
    const last = count - 1;
    await apply(target, [
      ["SETRANGE", "string", String(600 * count - 1), "y"],
      ["LSET", "list", "-1", "other"],
      ["SREM", "set", element(last)],
      ["SADD", "set", "other"],
      ["ZINCRBY", "zset", "0.001", element(last)],
      ["HSET", "hash", String(last), "other"],
      ["HEXPIRE", "fields", "1000", "FIELDS", "1", String(last)],
      ["XACK", "pending", "group", "1-1"],
      ["XGROUP", "CREATECONSUMER", "consumer", "group", "other"],
      ["XGROUP", "SETID", "position", "group", "$"],
    ]);
    const { code, lines } = await runImport(...sides, "--compare", "--json");
    expect(code).toBe(3);
    expect(JSON.parse(lines[0])).toMatchObject({ differences: [{ kind: "value", count: 9 }] });
  });

  test("lists no more differing keys per category than --names allows, and escapes control characters in key names", async () => {
    const { source, target, sides } = await startSides();
    await apply(source, [
      ["SET", Buffer.from("\u001b[2J\n\u00ff", "latin1"), "1"],
      ["MSET", "type", "1", "expiry", "1", "same", "1"],
      ["SET", "expiring", "1", "PX", "1500"],
    ]);
    await apply(target, [
      ["SADD", "type", "1"],
      ["SET", "expiry", "1", "EX", "1000"],
      ["SET", "same", "1"],
      ["SELECT", "4"],
      ["MSET", "a", "1", "b", "1"],
    ]);
    const { code, lines } = await runImport(...sides, "--compare", "--names", "1");
    expect(lines).toEqual([
      expect.stringMatching(/^[45] keys compared, 5 differences$/),
      'Missing in Ferrite: 1 key: "\\x1b[2J\\x0a\\xff"',
      expect.stringMatching(/^Only in Ferrite: 2 keys in database 4: "[ab]" and 1 more$/),
      'Different type: 1 key: "type"',
      'Different expiry time: 1 key: "expiry"',
    ]);
    expect(code).toBe(3);
  });

  test("fails, instead of reporting a comparison result, if the source refuses a command", async () => {
    const { source, sides } = await startSides();
    await source.call("SADD", "set", "1");
    await runImport(...sides);
    await source.call("ACL", "SETUSER", "default", "-dump");
    const { code, errors } = await runImport(...sides, "--compare");
    expect(errors).toMatch(/refuses DUMP of .*: NOPERM/);
    expect(code).toBe(1);
  });

  test.skipIf(missingRedis() !== null)(
    "compares the vector sets and expiring fields of Redis 8",
    async () => {
      const [port] = await freePorts(1);
      const redis = await startRedis(port);
      onTestFinished(() => redis.stop());
      const { target, to } = await startTarget();
      const source = new Server(port);
      const add = (key: string, at: number, seed = at): Request => {
        const vector = Float32Array.from({ length: 300 }, (_, each) => Math.sin(seed * 7 + each));
        return ["VADD", key, "FP32", Buffer.from(vector.buffer), `e${at}`, "NOQUANT"];
      };
      await apply(source, [
        ["CONFIG", "SET", "repl-diskless-sync-delay", "0"],
        ...numbered(3, (at) => add("small", at)),
        ...numbered(500, (at) => add("large", at)),
        ["HSETEX", "hash", "EX", "1000", "FIELDS", "1", "a", "1"],
      ]);
      const sides = ["--from", source.url, ...to];
      expect((await runImport(...sides)).code).toBe(0);
      expect((await runImport(...sides, "--compare")).lines).toEqual([
        "3 keys compared, no differences",
      ]);
      await apply(target, [
        add("small", 1, 9),
        ["VSETATTR", "large", "e1", '{"a":1}'],
        ["HPERSIST", "hash", "FIELDS", "1", "a"],
      ]);
      expect((await runImport(...sides, "--compare")).lines[1]).toContain("value: 3 keys");
    },
  );
});

test.each([
  ["--scan --psync-command other", "does not use PSYNC"],
  ["--cutover --follow", "use --cutover-when FILE"],
  ["--compare --cutover", "--compare copies nothing"],
  ["--pause-timeout 1000", "needs --cutover"],
  ["--cutover --pause-timeout 3600001", "from 1 to 3600000"],
  ["--from-sentinel redis://:secret@127.0.0.1", "supply it in FERRITE_FROM_SENTINEL_PASSWORD"],
])("ferrite import refuses %s", async (options, advice) => {
  const [port] = await freePorts(1);
  const sides = ["--from", `redis://127.0.0.1:${port}`, "--port", String(port)];
  const { code, errors } = await runImport(...sides, ...options.split(" "));
  expect(errors).toContain(advice);
  expect(code).not.toBe(0);
});

describe.skipIf(missingRedis() !== null)("ferrite import --cutover", () => {
  const blockedWriters = "blocked_clients:1";

  test("keeps renewing the source's write pause beyond --pause-timeout after the verification, so that a waiting writer stays blocked and is then refused", async () => {
    const { source, target, sides } = await startSides();
    const state = { count: 0, isWanted: true };
    const writing = (async (): Promise<void> => {
      while (state.isWanted) state.count = Number(await source.call("INCR", "count"));
    })().catch(String);
    const job = startImport([...sides, "--cutover", "--pause-timeout", "1500"]);
    await job.prints("Point the clients at Ferrite now");
    await source.hasInfo(blockedWriters);
    state.isWanted = false;
    const { count } = state;
    expect(job.world.printed.at(-2)).toMatch(/^Cutover verified after a write pause of \d+ ms\.$/);
    expect(await target.call("GET", "count")).toBe(String(count));
    await eventually(async () =>
      expect(await source.call("INFO", "commandstats")).toMatch(/client\|pause:calls=\d\d/),
    );
    expect(await source.call("GET", "count")).toBe(String(count));
    expect(await job.stop()).toBe(0);
    expect(await writing).toContain("NOREPLICAS");
  });

  test("reports a write that reaches the source after the verification, and does not copy it", async () => {
    const { source, target, sides } = await startSides();
    const signal = join(temporaryFolder(), "now");
    const job = startImport([...sides, "--cutover-when", signal]);
    await job.says(`until ${signal} exists`);
    writeFileSync(signal, "");
    await job.prints("Point the clients at Ferrite now");
    await source.ask([
      ["CLIENT", "UNPAUSE"],
      ["SET", "late", "1"],
    ]);
    rmSync(signal);
    expect(await job.exited).toBe(3);
    expect(job.world.errors).toContain('1 write after the cutover, which Ferrite lacks: "late"');
    expect(await target.call("EXISTS", "late")).toBe(0);
  });

  test("does not pause a source whose data already differs from the copy", async () => {
    const { source, target, sides } = await startSides();
    await source.call("MSET", "a", "1", "b", "1");
    const signal = join(temporaryFolder(), "now");
    const job = startImport([...sides, "--cutover-when", signal]);
    await job.says(`until ${signal} exists`);
    await target.call("SET", "b", "planted");
    writeFileSync(signal, "");
    expect(await job.exited).toBe(3);
    expect(job.world.printed.slice(-2)).toEqual([
      'Different value: 1 key: "b"',
      "No cutover: the sides differ. Writes were not paused.",
    ]);
    expect(await source.call("INFO", "commandstats")).not.toContain("client|pause");
    expect((await runImport(...sides, "--cutover-when", signal)).errors).toContain(
      "exists already",
    );
  });

  /** Starts a cutover that cannot finish, because its connections stall as soon as the source is paused. */
  async function stalledCutover(...options: readonly string[]) {
    const [source, { to }] = await Promise.all([Server.start(), startTarget()]);
    const proxy = await GatedProxy.before(source.port);
    onTestFinished(() => proxy.close());
    await source.call("SET", "a", "1");
    const world = new FakeWorld();
    const { complain } = world;
    Object.assign(world, {
      complain(line: string) {
        if (line.includes("writes are paused at the source")) proxy.lose("both");
        complain(line);
      },
    });
    const from = ["--from", `redis://127.0.0.1:${proxy.port}`];
    const job = startImport([...from, ...to, "--cutover", ...options], world);
    await job.says("writes are paused at the source");
    return { source, proxy, job };
  }

  test("fails if the source's write pause expires before the verification is complete", async () => {
    const { source, proxy, job } = await stalledCutover("--pause-timeout", "1000");
    await source.call("SET", "a", "waits for the end of the pause");
    proxy.pass();
    expect(await job.exited).toBe(1);
    expect(job.world.errors).toContain("no cutover: the pause of 1000 ms ran out");
  });

  test("fails when another client lifts the pause and writes", async () => {
    const { source, proxy, job } = await stalledCutover(...LONG_PAUSE);
    await source.ask([
      ["CLIENT", "UNPAUSE"],
      ["SET", "a", "2"],
    ]);
    proxy.pass();
    expect(await job.exited).toBe(1);
    expect(job.world.errors).toContain("no cutover: the source accepted writes during the pause");
  });

  test("fails and lifts the pause when the source fails over during the pause", async () => {
    const { source, proxy, job } = await stalledCutover(...LONG_PAUSE);
    const other = await Server.start();
    await other.call("CONFIG", "SET", "requirepass", "refuses-replicas");
    await source.call("REPLICAOF", "127.0.0.1", String(other.port));
    await source.call("REPLICAOF", "NO", "ONE");
    proxy.pass();
    expect(await job.exited).toBe(1);
    expect(job.world.errors).toContain("no cutover: the source had a failover");
    expect(await source.call("SET", "a", "2")).toBe("OK");
  });

  test("lifts the pause on Ctrl-C", async () => {
    const { source, proxy, job } = await stalledCutover(...LONG_PAUSE);
    proxy.pass();
    expect(await job.stop()).toBe(1);
    expect(job.world.errors).toContain("no cutover: the import was interrupted");
    await eventually(async () =>
      expect(await source.call("INFO", "commandstats")).toContain("client|unpause"),
    );
  });

  test("refuses a replica as the source, because pausing a replica stops no writer", async () => {
    const [primary, { to }] = await Promise.all([Server.start(), startTarget()]);
    const replica = await Server.start([`replicaof 127.0.0.1 ${primary.port}`]);
    await replica.hasInfo("master_link_status:up");
    const { code, errors } = await runImport("--from", replica.url, ...to, "--cutover");
    expect(errors).toContain("the source is a replica");
    expect(code).toBe(1);
  });
});
