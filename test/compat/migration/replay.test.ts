/** Tests how `ferrite import` replays a Redis replication stream and append-only files. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { encodeCommands, RespError } from "../../../packages/cli/src/connection/resp-value.ts";
import { FakeWorld } from "../../../packages/cli/test/fixtures/fake-world.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { GatedProxy } from "../../e2e/harness/gated-proxy.ts";
import { ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { missingRedis } from "../redis-server.ts";
import {
  numbered,
  runImport,
  Server,
  startImport,
  startTarget,
  temporaryFolder,
  type Request,
} from "./sources.ts";

const split = (...lines: string[]): Request[] => lines.map((line) => line.split(" "));

async function apply(server: Server, requests: readonly Request[]): Promise<void> {
  expect((await server.ask(requests)).filter((reply) => reply instanceof RespError)).toEqual([]);
}

async function expectSame(source: Server, to: readonly string[]): Promise<void> {
  expect((await runImport("--from", source.url, ...to, "--compare")).lines.join()).toContain(
    "no differences",
  );
}

/**
 * Starts a proxy that passes each reply through `edit`, and returns its port. If `edit` returns null, the proxy drops the
 * connection.
 */
async function editingProxy(
  port: number,
  edit: (request: string, reply: string) => string | null,
): Promise<number> {
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1");
    let request = "";
    client.on("data", (bytes) => server.write((request = bytes.toString("latin1")), "latin1"));
    server.on("data", (bytes) => {
      const reply = edit(request, bytes.toString("latin1"));
      if (reply === null) client.destroy();
      else client.write(reply, "latin1");
    });
    for (const [one, other] of [
      [client, server],
      [server, client],
    ])
      one.on("error", () => other.destroy()).on("close", () => other.destroy());
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return (proxy.address() as AddressInfo).port;
}

describe.skipIf(missingRedis() !== null)("ferrite import --follow", () => {
  test("replays commands in the rewritten form in which a primary replicates them, without fetching any values from the source", async () => {
    const [source, { target, to }] = await Promise.all([
      Server.start(["rename-command LPUSH secret"]),
      startTarget(),
    ]);
    await target.ask(split("RPUSH taken own", "SET kept own"));
    const job = startImport(["--from", source.url, ...to, "--follow", "--on-conflict", "replace"]);
    await job.says("all keys are copied");
    await apply(source, [
      ...numbered(300, () => "XADD log MAXLEN ~ 50 LIMIT 1000 * a b".split(" ")),
      ...split(
        "XADD once IDMP producer one * a b",
        "XGROUP CREATE log group 0",
        "XREADGROUP GROUP group worker COUNT 3 STREAMS log >",
      ),
      ...split(
        "PFADD visitors a b",
        "PFCOUNT visitors",
        "INCRBYFLOAT float 0.1",
        "SADD set a b c",
        "SPOP set",
        "PUBLISH news 1",
      ),
      ...split(
        "HSETEX hash EX 1000 FIELDS 1 a 1",
        "secret taken a",
        "COPY hash copy DB 3",
        "MOVE float 2",
      ),
    ]);
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await source.call("INFO", "commandstats")).not.toMatch(/cmdstat_(?:dump|get):/);
    const again = "XADD once IDMP producer one * a b".split(" ");
    expect(await target.call(...again)).toBe(await source.call(...again));
    expect(await target.call("OBJECT", "IDLETIME", "set")).toBeLessThan(1000);
    expect(await target.call("GETDEL", "kept")).toBe("own");
    await expectSame(source, to);
  });

  test("applies a write only once, even if Ferrite's reply is lost and the write is resent", async () => {
    const [source, { target }] = await Promise.all([Server.start(), startTarget()]);
    let lost = 0;
    const port = await editingProxy(target.port, (request, reply) =>
      request.includes("INCR") && lost++ < 2 ? null : reply,
    );
    const job = startImport(["--from", source.url, "--port", String(port), "--follow"]);
    await job.says("all keys are copied");
    await source.ask(split("MULTI", "INCR count", "RPUSH list a", "EXEC"));
    expect(await job.stop(), job.world.errors).toBe(0);
    expect([lost, ...(await target.ask(split("GET count", "LLEN list")))]).toEqual([3, "1", 1]);
  });

  test("keeps a key and a hash field whose TTL extension reaches the import after their old expiry time", async () => {
    const [source, { target, to }] = await Promise.all([Server.start(), startTarget()]);
    const proxy = await GatedProxy.before(source.port);
    onTestFinished(() => proxy.close());
    const job = startImport(["--from", `redis://127.0.0.1:${proxy.port}`, ...to, "--follow"]);
    await job.says("all keys are copied");
    await apply(
      source,
      split(
        "SET a 1 PX 3000",
        "SET gone 1 PX 3000",
        "XADD s 1-1 a b",
        "PEXPIRE s 3000",
        "HSETEX h PX 3000 FIELDS 1 f 1",
      ),
    );
    await eventually(async () => expect(await target.call("EXISTS", "h")).toBe(1));
    proxy.lose("both");
    await apply(
      source,
      split("INCR a", "PERSIST a", "XADD s 2-2 a b", "PERSIST s", "HPERSIST h FIELDS 1 f"),
    );
    await eventually(async () =>
      expect(await target.ask(split("EXISTS a s gone", "HGET h f"))).toEqual([0, null]),
    );
    proxy.pass();
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await target.ask(split("GET a", "XLEN s", "HGET h f", "EXISTS gone"))).toEqual([
      "2",
      2,
      "1",
      0,
    ]);
    await eventually(async () => expect(await target.call("DBSIZE")).toBe(3));
  });

  test("re-copies a frequently written key once after a cross-slot write, and never exposes a partial copy", async () => {
    const [source, target] = await Promise.all([Server.start(), ShardedCluster.start()]);
    onTestFinished(() => target.close());
    const to = ["--port", String(target.nodes[0].port)];
    await source.ask(
      numbered(20_000, (at) => ["RPUSH", "list", `${at} ${Math.sin(at)} ${Math.cos(at)}`]),
    );
    const job = startImport(["--from", source.url, ...to, "--follow"]);
    await job.says("all keys are copied");
    await apply(
      source,
      split("MSET a 1 b 2 c 3", "DEL a b", "RPUSH other x", "LMOVE other list LEFT LEFT"),
    );
    for (let at = 0; at < 200; at++) {
      await source.call("RPUSH", "list", String(at));
      expect(Number(await target.call("LLEN", "list"))).toBeGreaterThanOrEqual(20_000);
    }
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await source.call("INFO", "commandstats")).toMatch(/cmdstat_dump:calls=[2-5],/);
    await expectSame(source, to);
  });

  test("stops when the source runs a renamed FLUSHDB, does not print the command's secret name, and warns about settings that differ from Ferrite's", async () => {
    const settings = [
      "rename-command FLUSHDB secret",
      "maxmemory-policy allkeys-lru",
      "notify-keyspace-events Ex",
    ];
    const [source, { to }] = await Promise.all([Server.start(settings), startTarget()]);
    const job = startImport(["--from", source.url, ...to, "--follow"]);
    await job.says("all keys are copied");
    await source.call("secret");
    expect(await job.exited).toBe(1);
    expect(job.world.errors).toMatch(
      /maxmemory-policy "allkeys-lru"[^]*events "xE"[^]*the source ran FLUSHDB/,
    );
    expect(job.world.errors).not.toContain("secret");
  });

  test("fails and keeps the newer copy when the source restarts from an older snapshot", async () => {
    const folder = [`dir ${temporaryFolder()}`];
    const [source, { target, to }] = await Promise.all([Server.start(folder), startTarget()]);
    const job = startImport(["--from", source.url, ...to, "--follow"]);
    await job.says("all keys are copied");
    await source.hasInfo("rdb_bgsave_in_progress:0");
    await apply(source, split("SET old 1", "SAVE", "SET new 1"));
    await eventually(async () => expect(await target.call("DBSIZE")).toBe(2));
    await source.kill();
    await source.launch(folder);
    expect(await job.exited).toBe(1);
    expect(job.world.errors).toContain("has restarted from an older snapshot");
    expect(await target.call("DBSIZE")).toBe(2);
  });

  test("follows a replica whose replication stream has already selected a database other than 0", async () => {
    const [primary, { target, to }] = await Promise.all([Server.start(), startTarget()]);
    const replica = await Server.start([`replicaof 127.0.0.1 ${primary.port}`]);
    await replica.hasInfo("master_link_status:up");
    await primary.ask(split("SELECT 5", "INCR a", "WAIT 1 0"));
    const job = startImport(["--from", replica.url, ...to, "--follow"]);
    await job.says("all keys are copied");
    await primary.ask(split("SELECT 5", "INCR a", "WAIT 1 0"));
    expect(await job.stop(), job.world.errors).toBe(0);
    expect(await target.ask(split("SELECT 5", "GET a"))).toEqual(["OK", "2"]);
    await expectSame(replica, to);
  });

  test("finds the keys of a source whose INFO has no keyspace section", async () => {
    const [source, { to }] = await Promise.all([Server.start(), startTarget()]);
    await source.ask(split("SET a 1", "SELECT 3", "SET b 1"));
    const port = await editingProxy(source.port, (_, reply) =>
      reply.includes("# Keyspace") ? "$0\r\n\r\n" : reply,
    );
    const sides = ["--from", `redis://127.0.0.1:${port}`, ...to];
    expect((await runImport(...sides, "--compare")).code).toBe(3);
    expect(await runImport(...sides, "--scan")).toMatchObject({
      code: 0,
      lines: ["2 keys written"],
    });
  });
});

describe.skipIf(missingRedis() !== null)("ferrite import of an append-only file", () => {
  test.each(["yes", "no"])(
    "reads the AOF from a directory and from standard input, with aof-use-rdb-preamble %s",
    async (preamble) => {
      const folder = temporaryFolder();
      const settings = [
        "appendonly yes",
        "appendfsync always",
        "aof-timestamp-enabled yes",
        `aof-use-rdb-preamble ${preamble}`,
      ];
      const [source, { target, to }] = await Promise.all([
        Server.start([`dir ${folder}`, ...settings]),
        startTarget(),
      ]);
      await apply(
        source,
        split(
          "SET renewed 1 PX 2000",
          "XADD log 1-1 a b",
          "XGROUP CREATE log group 0",
          "XREADGROUP GROUP group worker STREAMS log >",
          "SELECT 2",
          "SET flushed 1",
          "BGREWRITEAOF",
        ),
      );
      await apply(
        source,
        split(
          "PERSIST renewed",
          "MULTI",
          "INCR count",
          "RPUSH list a",
          "EXEC",
          "SET clock 1 PX 2000",
          "SELECT 2",
          "FLUSHDB",
          "SET b 1",
        ),
      );
      await eventually(async () => expect(await source.call("EXISTS", "clock")).toBe(0));
      await source.hasInfo("aof_rewrite_in_progress:0");
      const path = join(folder, "appendonlydir");
      expect((await runImport(path, ...to, "--dry-run")).code).toBe(0);
      expect(await runImport(path, ...to)).toMatchObject({ code: 0, errors: "" });
      await expectSame(source, to);
      const parts = readdirSync(path)
        .filter((name) => /base|incr/.test(name))
        .toSorted();
      expect((await runImport(join(path, parts[0]), ...to)).errors).toContain("only one part");
      await target.call("FLUSHALL");
      const world = new FakeWorld();
      const bytes = Buffer.concat(parts.map((name) => readFileSync(join(path, name))));
      async function* pieces(): AsyncGenerator<Uint8Array> {
        for (let at = 0; at < bytes.length; at += 7)
          yield await Promise.resolve(bytes.subarray(at, at + 7));
      }
      Object.defineProperty(world, "input", { value: { isTerminal: false, pieces } });
      expect(await startImport(["-", ...to], world).exited, world.errors).toBe(0);
      await expectSame(source, to);
    },
  );

  test("reports a truncated last transaction and a failed command, and rejects a corrupt file before it writes anything", async () => {
    const { target, to } = await startTarget();
    const path = join(temporaryFolder(), "appendonly.aof");
    const whole = encodeCommands(
      split(
        "SETEX a 1000 1",
        "SET wrong x",
        "INCR wrong",
        "COPY wrong copy",
        "MULTI",
        "INCR a",
        "EXEC",
      ),
    );
    writeFileSync(path, Buffer.concat([whole, Buffer.from("?"), whole]));
    expect((await runImport(path, ...to)).errors).toContain(
      `byte ${whole.length}: expected a command`,
    );
    expect(await target.call("DBSIZE")).toBe(0);
    writeFileSync(path, whole.subarray(0, -3));
    const { code, lines } = await runImport(path, ...to);
    expect(lines.join()).toMatch(/not an integer.*"wrong".*"copy".*transaction is truncated/);
    expect([code, ...(await target.ask(split("KEYS *", "GET a")))]).toEqual([2, ["a"], "1"]);
    expect(await target.call("TTL", "a")).toBeGreaterThan(900);
  });
});

test("FERRITE.IMPORT checks the permissions of every command, and rolls back a request in which a command fails", async () => {
  const { target } = await startTarget();
  const replies = await target.ask(
    split(
      "ACL SETUSER mover on >secret ~own:* +@write +ferrite.import",
      "AUTH mover secret",
      "FERRITE.IMPORT APPLY id 0 1",
      "FERRITE.IMPORT BEGIN id",
      "FERRITE.IMPORT APPLY id 0 1 2 INCR own:a 2 INCR other",
      "FERRITE.IMPORT APPLY id 0 1 2 INCR own:a",
      "FERRITE.IMPORT APPLY id 0 2 2 INCR own:a 1 FLUSHALL",
      "FERRITE.IMPORT APPLY id 0 3 2 SELECT 1",
      "FERRITE.IMPORT APPLY id 8 4",
      "FERRITE.IMPORT APPLY id 0 5 9 INCR own:a",
    ),
  );
  const codes = replies
    .slice(2)
    .map((reply) => (reply instanceof RespError ? reply.text.split(" ")[0] : reply));
  expect(codes).toEqual(["ERR", "OK", "NOPERM", "NOTAPPLIED", "REFUSED", "NOPERM", "ERR", "ERR"]);
  expect(await target.call("DBSIZE")).toBe(0);
  const begun = await target.ask(numbered(64, (at) => ["FERRITE.IMPORT", "BEGIN", String(at)]));
  expect(begun.filter((reply) => reply !== "OK")).toEqual([
    new RespError("ERR 64 imports are running already"),
  ]);
});
