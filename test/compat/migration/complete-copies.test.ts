/** An import that exits with status 0 has every key, and its source accepts no write that the copy lacks. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { RespError } from "../../../packages/cli/src/connection/resp-value.ts";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { missingRedisOrValkey, startRedis } from "../redis-server.ts";
import {
  RedisCluster,
  runImport,
  Server,
  startImport,
  startTarget,
  type Request,
} from "./sources.ts";

async function apply(server: Server, ...lines: readonly string[]): Promise<void> {
  const replies = await server.ask(lines.map((line) => line.split(" ")));
  expect(replies.flat().filter((reply) => reply instanceof RespError)).toEqual([]);
}

/** Runs the commands that the importer has printed. */
async function undoCutover(errors: string): Promise<void> {
  for (const [, command] of errors.matchAll(/to undo that, run: (.*)/g))
    await promisify(execFile)("sh", ["-c", command]);
}

describe.skipIf(missingRedisOrValkey() !== null)("the source of a cutover", () => {
  test("refuses writes, also in its configuration file, until the printed command is run", async () => {
    const [source, { to }] = await Promise.all([
      Server.start(["min-replicas-max-lag 0"]),
      startTarget(),
    ]);
    await apply(source, "SET k 1");
    const { code, errors } = await runImport("--from", source.url, ...to, "--cutover");
    expect(code, errors).toBe(0);
    await expect(source.call("SET", "order", "paid")).rejects.toThrow("NOREPLICAS");
    const script = source.call("EVAL", "return redis.call('DEL', 'k')", "0");
    await expect(script).rejects.toThrow("NOREPLICAS");
    expect(await source.call("GET", "k")).toBe("1");
    const [, path] = /config_file:(.*)\r/.exec((await source.call("INFO")) as string)!;
    expect(readFileSync(path, "utf8")).toContain("min-replicas-to-write 1000000");
    await undoCutover(errors);
    expect(await source.call("SET", "order", "paid")).toBe("OK");
    expect(readFileSync(path, "utf8")).not.toContain("1000000");
  });

  test("refuses writes without a configuration file too, with a warning about a restart", async () => {
    const [[port], { to }] = await Promise.all([freePorts(1), startTarget()]);
    const redis = await startRedis(port, null, ["--repl-diskless-sync-delay", "0"]);
    onTestFinished(() => redis.stop());
    const source = new Server(port);
    const { code, errors } = await runImport("--from", source.url, ...to, "--cutover");
    expect([code, errors]).toEqual([
      0,
      expect.stringContaining("accepts writes again if it restarts"),
    ]);
    await expect(source.call("SET", "order", "paid")).rejects.toThrow("NOREPLICAS");
  });

  test("stays paused beyond --pause-timeout if it has no CONFIG, and the exit status is 2", async () => {
    const [source, { to }] = await Promise.all([
      Server.start(['rename-command CONFIG ""']),
      startTarget(),
    ]);
    const { code, errors } = await runImport("--from", source.url, ...to, "--cutover");
    expect([code, errors]).toEqual([2, expect.stringContaining("stays paused")]);
    const waiting = source.call("SET", "order", "paid");
    await source.hasInfo("blocked_clients:1");
    await undoCutover(errors);
    expect(await waiting).toBe("OK");
  });

  test("refuses writes at every node of a Redis Cluster, also after a failover", async () => {
    const [source, { to }] = await Promise.all([RedisCluster.start(true), startTarget()]);
    const writes = ["a", "b", "c"].map((key) => ["SET", key, "1"]);
    expect(await source.write(writes)).toBe(3);
    const { code, errors } = await runImport("--from", source.servers[0].url, ...to, "--cutover");
    expect(code, errors).toBe(0);
    await source.servers[3].call("CLUSTER", "FAILOVER", "TAKEOVER");
    await source.servers[0].hasInfo("role:slave");
    expect(await source.write(writes)).toBe(0);
    await undoCutover(errors);
    await eventually(async () => expect(await source.write(writes)).toBe(3));
  });
});

const EVERY_TYPE = [
  "SET string 1",
  "RPUSH list a",
  "SADD set a",
  "ZADD scores 1 a",
  "HSETEX hash EX 9000 FIELDS 1 a 1",
  "XADD stream IDMPAUTO shop * item book",
  "JSON.SET document $ [1]",
  "VADD vectors VALUES 2 1 2 a",
  "BF.ADD bloom a",
  "BF.RESERVE large 0.001 1000000",
  "CF.ADD cuckoo a",
  "CMS.INITBYDIM counts 10 3",
  "TOPK.RESERVE top 2 2 2 0.9",
  "TDIGEST.CREATE digest",
];

describe("an import from another Ferrite", () => {
  async function startSides() {
    const [{ target: source }, { target, to }] = await Promise.all([startTarget(), startTarget()]);
    await apply(source, ...EVERY_TYPE);
    return { source, target, sides: ["--from", source.url, ...to] };
  }

  test.each([[[]], [["--scan"]]])("copies every type with the options %j", async (options) => {
    const { sides } = await startSides();
    expect(await runImport(...sides, ...options)).toMatchObject({
      code: 0,
      lines: ["14 keys written"],
    });
    expect((await runImport(...sides, "--compare")).lines).toEqual([
      "14 keys compared, no differences",
    ]);
  });

  test("follows later writes to every type, and leaves the source read-only after a cutover", async () => {
    const { source, target, sides } = await startSides();
    const job = startImport([...sides, "--follow"]);
    await job.says("all keys are copied");
    await apply(
      source,
      "JSON.ARRAPPEND document $ 2",
      "JSON.SET gone $ 1",
      "JSON.DEL gone",
      "VADD vectors VALUES 2 3 1 b",
      "BF.MADD large b c",
      "RENAME bloom string",
      "CF.DEL cuckoo a",
      "CMS.INCRBY counts a 5",
      "TOPK.ADD top a b c d e f a b c d e f",
      "TDIGEST.ADD digest 1 2 3",
      "TDIGEST.MERGE merged 1 digest",
      "PEXPIRE merged 900000",
      "XADD stream IDMPAUTO shop MAXLEN 5 * item pen",
      "FT.CREATE index ON JSON PREFIX 1 none SCHEMA $.a AS a TAG",
      "SELECT 2",
      "BF.ADD elsewhere a",
    );
    const payload = Buffer.from((await source.call("DUMP", "counts")) as string, "latin1");
    await source.call("RESTORE", "restored", "0", payload);
    const compare = async () => (await runImport(...sides, "--compare")).lines;
    await eventually(async () =>
      expect(await compare()).toEqual(["16 keys compared, no differences"]),
    );
    await apply(
      target,
      "XADD stream IDMPAUTO shop * item book",
      "XADD stream IDMPAUTO shop * item pen",
    );
    expect(await target.call("XLEN", "stream")).toBe(2);
    expect(job.world.errors).not.toContain("replicating again");
    // This ends the source's replication stream.
    await apply(source, "COPY vectors copied");
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await compare()).toEqual(["17 keys compared, no differences"]);
    expect(await target.call("FT._LIST")).toEqual(["index"]);

    const { code, errors } = await runImport(...sides, "--on-conflict", "replace", "--cutover");
    expect(code, errors).toBe(0);
    for (const write of [
      ["SET", "a", "1"],
      ["EVAL", "redis.call('DEL', 'list')", "0"],
      ["FLUSHALL"],
    ])
      await expect(source.call(...write)).rejects.toThrow("READONLY");
    expect(await source.call("LLEN", "list")).toBe(1);
    await undoCutover(errors);
    expect(await source.call("SET", "a", "1")).toBe("OK");
  });

  test("gets every acknowledged write from a follower, and leaves all members read-only, also after a restart", async () => {
    const [source, { target, to }] = await Promise.all([TestCluster.start(), startTarget()]);
    onTestFinished(() => source.close());
    await source.newestLevel();
    const leader = await source.leader();
    const writer = new Server(source.nodes[leader].port);
    await writer.call("CMS.INITBYDIM", "counts", "10", "3");
    let acknowledged = 0;
    const writing = (async (): Promise<never> => {
      for (;;) [acknowledged] = (await writer.call("CMS.INCRBY", "counts", "a", "1")) as number[];
    })().catch(String);
    const from = `redis://127.0.0.1:${source.nodes[(leader + 1) % 3].port}`;
    const job = startImport(["--from", from, ...to, "--cutover"]);
    await job.prints("Cutover verified");
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await writing).toContain("READONLY");
    expect(await target.call("CMS.QUERY", "counts", "a")).toEqual([acknowledged]);
    for (const { index } of source.nodes) await source.end(index, "SIGKILL");
    for (const { index } of source.nodes) source.spawn(index);
    await eventually(() => expect(writer.call("SET", "a", "1")).rejects.toThrow("READONLY"));
  });

  test("copies all shards, and leaves each read-only after a cutover", async () => {
    const [source, { target, to }] = await Promise.all([
      ShardedCluster.start({ shards: 2, nodes: 1 }),
      startTarget(),
    ]);
    onTestFinished(() => source.close());
    for (const key of ["a", "b", "c"]) await source.call("BF.ADD", key, "item");
    const from = `redis://127.0.0.1:${source.shards[0].nodes[0].port}`;
    const job = startImport(["--from", from, ...to, "--cutover"]);
    await job.prints("Cutover verified");
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await target.call("DBSIZE")).toBe(3);
    expect(job.world.errors.match(/refuses writes; to undo/g)).toHaveLength(2);
    for (const key of ["a", "b"])
      expect(await source.call("DEL", key).then(JSON.stringify, String)).toContain("READONLY");
  });
});

describe.skipIf(missingRedisOrValkey() !== null)(
  "a producer that repeats an idempotent entry",
  () => {
    /** The lengths cover each method of Redis's hash. */
    const entries = (key: string): Request[] => [
      ["XADD", key, "IDMP", "shop", "order-17", "*", "item", "book"],
      [
        "XADD",
        key,
        "NOMKSTREAM",
        "MAXLEN",
        "~",
        "900",
        "IDMP",
        "shop",
        "sixteen-bytes-id",
        "*",
        "a",
        "b",
      ],
      ["XADD", key, "IDMPAUTO", "shop", "*", "a", "1", "b", "22"],
      ...[0, 1, 8, 9, 40, 120, 121, 200, 232, 233, 1016, 1017, 5000].map((length) => {
        const value = Buffer.from(Array.from({ length }, (_, at) => (at * 37) % 256));
        return ["XADD", key, "IDMPAUTO", "shop", "*", "", value];
      }),
    ];

    test("adds nothing during the import or after it", async () => {
      const [source, { target, to }] = await Promise.all([Server.start(), startTarget()]);
      const early = await source.ask(entries("early"));
      const job = startImport(["--from", source.url, ...to, "--follow"]);
      await job.says("all keys are copied");
      const late = await source.ask(entries("late"));
      const all = [...entries("early"), ...entries("late")];
      expect(await source.ask(all)).toEqual([...early, ...late]);
      expect(await job.stop()).toBe(0);
      expect(await target.ask(all)).toEqual([...early, ...late]);
      expect(
        await target.ask([
          ["XLEN", "early"],
          ["XLEN", "late"],
        ]),
      ).toEqual([16, 16]);
    });
  },
);
