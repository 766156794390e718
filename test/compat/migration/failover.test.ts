/** Tests an import that finds its primary through Sentinel, and imports whose source fails. */
import { join } from "node:path";
import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { FakeWorld } from "../../../packages/cli/test/fixtures/fake-world.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { GatedProxy } from "../../e2e/harness/gated-proxy.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { missingRedis } from "../redis-server.ts";
import {
  numbered,
  runImport,
  Server,
  startImport,
  startTarget,
  temporaryFolder,
} from "./sources.ts";

const DOWN_AFTER_MS = 4000;

/**
 * Starts a primary, its replica and a Sentinel that monitors them. The Sentinel's password differs from that of the other two
 * servers.
 */
async function startMonitored() {
  const primary = await Server.start([], "data-secret");
  const replica = await Server.start(
    [`replicaof 127.0.0.1 ${primary.port}`, "masterauth data-secret"],
    "data-secret",
  );
  await replica.hasInfo("master_link_status:up");
  const sentinel = await Server.start(
    [
      `sentinel monitor Shop 127.0.0.1 ${primary.port} 1`,
      "sentinel auth-pass Shop data-secret",
      `sentinel down-after-milliseconds Shop ${DOWN_AFTER_MS}`,
    ],
    "sentinel-secret",
  );
  await sentinel.hasInfo("slaves=1");
  const world = new FakeWorld();
  world.environment = {
    FERRITE_FROM_PASSWORD: "data-secret",
    FERRITE_FROM_SENTINEL_PASSWORD: "sentinel-secret",
  };
  // The first Sentinel address is dead, so the import must try the second.
  const gone = await Server.start();
  await gone.kill();
  const sentinels = [gone, sentinel].flatMap(({ url }) => ["--from-sentinel", url]);
  return { primary, replica, sentinel, world, from: ["--from", "redis://Shop", ...sentinels] };
}

describe.skipIf(missingRedis() !== null)("ferrite import --follow", () => {
  test("undoes copied writes that the source itself has lost in a Sentinel failover", async () => {
    const { primary, replica, sentinel, world, from } = await startMonitored();
    const { target, to } = await startTarget();
    await primary.ask([
      ["MSET", "changed", "old", "deleted", "old", "later", "old"],
      ["SELECT", "2"],
      ["SET", "elsewhere", "old"],
    ]);
    const following = startImport([...from, ...to, "--follow"], world);
    await following.says("all keys are copied");

    // The import's replication link neither counts for WAIT nor appears as a replica in Sentinel.
    expect(
      await primary.ask([
        ["SET", "waited", "1"],
        ["WAIT", "2", "1500"],
      ]),
    ).toEqual(["OK", 1]);
    await sentinel.call("SENTINEL", "RESET", "Shop");
    await eventually(async () => expect(await sentinel.call("INFO")).not.toContain("slaves=0"));
    expect(await sentinel.call("SENTINEL", "REPLICAS", "Shop")).toHaveLength(1);

    await replica.call("CONFIG", "SET", "masterauth", "wrong");
    await replica.call("CLIENT", "KILL", "TYPE", "master");
    await primary.ask([
      ["DEL", "deleted"],
      ["SELECT", "3"],
      ["SET", "lost", "1"],
      ["SELECT", "0"],
      ["MSET", "changed", "lost", "added", "lost"],
    ]);
    await eventually(async () => expect(await target.call("GET", "added")).toBe("lost"));
    await primary.kill();
    await replica.hasInfo("role:master");
    await replica.call("DEL", "later");
    await following.says(`replicating again from the primary 127.0.0.1:${replica.port}`);
    await replica.call("SET", "after", "1");
    expect(await following.stop(), world.errors).toBe(0);
    const keys = ["changed", "deleted", "added", "later", "after"];
    expect(await target.call("MGET", ...keys)).toEqual(["old", "old", null, null, "1"]);
    expect(await target.call("INFO", "keyspace")).toMatch(/db0:keys=4,.*\s+db2:keys=1,\S*\s*$/);
  });

  test("keeps the source paused during a cutover, beyond Sentinel's timeout, until the operator has pointed Sentinel and the clients at Ferrite", async () => {
    const { primary, replica, sentinel, world, from } = await startMonitored();
    const { target, to } = await startTarget();
    await target.call("CONFIG", "SET", "requirepass", "data-secret");
    world.environment = { ...world.environment, FERRITE_PASSWORD: "data-secret" };
    const client = new Redis({
      sentinels: [{ host: "127.0.0.1", port: sentinel.port }],
      name: "Shop",
      password: "data-secret",
      sentinelPassword: "sentinel-secret",
      maxRetriesPerRequest: null,
    });
    // Ignore the error event that the client emits each time it loses a connection.
    client.on("error", () => undefined);
    onTestFinished(() => client.disconnect());
    await client.incr("count");
    const job = startImport([...from, ...to, "--cutover"], world);
    await job.prints("Point the clients at Ferrite now");
    expect(world.errors).toContain(`the pause is limited to ${DOWN_AFTER_MS * 0.8} ms`);
    const waiting = client.incr("count");
    await sentinel.hasInfo("status=odown");
    await eventually(async () =>
      expect(await sentinel.call("SENTINEL", "REPLICAS", "Shop").then(String)).toContain("s_down"),
    );
    await replica.hasInfo("role:slave");

    await sentinel.call("SENTINEL", "REMOVE", "Shop");
    await sentinel.call("SENTINEL", "MONITOR", "Shop", "127.0.0.1", String(target.port), "1");
    await sentinel.call("SENTINEL", "SET", "Shop", "auth-pass", "data-secret");
    await primary.call("CLIENT", "KILL", "TYPE", "normal");
    expect(await waiting).toBe(2);
    expect(await job.exited, world.errors).toBe(0);
    expect(world.errors).toContain("no client is left at the source");
    expect(await new Server(target.port, "data-secret").call("GET", "count")).toBe("2");
    expect(await primary.call("GET", "count")).toBe("1");
    await replica.call("REPLICAOF", "NO", "ONE");
    for (const old of [primary, replica])
      await expect(old.call("INCR", "count")).rejects.toThrow("NOREPLICAS");
    await sentinel.hasInfo(`status=ok,address=127.0.0.1:${target.port},`);
  });

  test("works over TLS, with users that have only the permissions listed in the manual", async () => {
    const folder = temporaryFolder();
    const [key, certificate] = [join(folder, "key.pem"), join(folder, "certificate.pem")];
    const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext".split(" ");
    const files = ["-keyout", key, "-out", certificate];
    await runProgram("openssl", [...request, "subjectAltName=IP:127.0.0.1", ...files]);
    const [tlsPort] = await freePorts(1);
    const primary = await Server.start([
      `tls-port ${tlsPort}`,
      `tls-key-file ${key}`,
      ...["tls-cert-file", "tls-ca-cert-file"].map((name) => `${name} ${certificate}`),
      "user mover on >secret ~* +@read +psync +replconf +command +info +select +function|list " +
        "+client|pause +client|unpause +config|get +config|set +config|rewrite",
    ]);
    // This Sentinel has no TLS, so it cannot reach the primary. It still reports the primary's address, which is all that the
    // import needs.
    const sentinel = await Server.start([`sentinel monitor Shop 127.0.0.1 ${tlsPort} 2`]);
    const { target, to } = await startTarget();
    const rules = "on >secret ~* +@read +@write +info +select +ferrite.import".split(" ");
    await target.call("ACL", "SETUSER", "mover", ...rules);
    await primary.ask([
      ["SELECT", "1"],
      ["HSET", "a", "b", "c"],
    ]);
    const world = new FakeWorld();
    world.environment = { FERRITE_FROM_PASSWORD: "secret", FERRITE_PASSWORD: "secret" };
    const from = ["--from", "rediss://mover@Shop", "--from-sentinel", sentinel.url];
    const tls = ["--from-cacert", certificate, "--from-cert", certificate, "--from-key", key];
    const job = startImport([...from, ...tls, ...to, "--user", "mover", "--cutover"], world);
    expect(await job.exited, world.errors).toBe(0);
    expect(world.printed).toContain("1 key compared, no differences");
  });

  test("explains the mistake if --from names a Sentinel, or if the Sentinel does not know the primary's name", async () => {
    const sentinel = await Server.start([
      `sentinel monitor Shop 127.0.0.1 ${(await Server.start()).port} 1`,
    ]);
    const { to } = await startTarget();
    expect((await runImport("--from", sentinel.url, ...to)).errors).toContain(
      "is a Sentinel: pass it with --from-sentinel",
    );
    const unknown = ["--from", "redis://other", "--from-sentinel", sentinel.url];
    expect((await runImport(...unknown, ...to)).errors).toContain("no primary named other");
  });

  test.each([
    ["deletes the keys that the source has deleted", []],
    ["keeps the keys that the cluster had before the import", [["SET", "own", "1"]]],
  ])(
    "resynchronizes after the source's replication backlog has overflowed, and %s",
    async (_, own) => {
      const [source, { target, to }] = await Promise.all([Server.start(), startTarget()]);
      const proxy = await GatedProxy.before(source.port);
      onTestFinished(() => proxy.close());
      await target.ask(own);
      await source.ask([
        ["CONFIG", "SET", "repl-backlog-size", "16kb"],
        ["SET", "deleted", "1"],
      ]);
      const from = ["--from", `redis://127.0.0.1:${proxy.port}`, "--on-conflict", "replace"];
      const following = startImport([...from, ...to, "--follow"]);
      await following.says("all keys are copied");
      proxy.lose("both");
      await source.call("DEL", "deleted");
      for (let round = 0; round < 5; round++) {
        await source.ask(numbered(200, (at) => ["SET", `${round}:${at}`, "x".repeat(1000)]));
      }
      proxy.pass();
      await following.says("replicating again");
      expect(await following.stop(), following.world.errors).toBe(0);
      expect(await target.call("GET", "deleted")).toBe(null);
      expect(await target.call("DBSIZE")).toBe(1000 + own.length);
    },
  );

  test("fails and keeps the copied data when the source restarts empty", async () => {
    const [source, { target, to }] = await Promise.all([Server.start(), startTarget()]);
    await source.call("SET", "a", "1");
    const following = startImport(["--from", source.url, ...to, "--follow"]);
    await following.says("all keys are copied");
    await source.kill();
    await source.launch();
    expect(await following.exited).toBe(1);
    expect(following.world.errors).toContain("does not continue the data that was copied");
    expect(await target.call("GET", "a")).toBe("1");
  });

  test("copies a hash with an expiring field from the snapshot", async ({ skip }) => {
    const [source, { target, to }] = await Promise.all([Server.start(), startTarget()]);
    const [, reply] = await source.ask([
      ["SET", "plain", "1"],
      ["HSETEX", "hash", "EX", "1000", "FIELDS", "1", "a", "1"],
    ]);
    skip(reply !== 1, "MIGRATION_SERVER is not Redis 8 or Valkey 9");
    await runImport("--from", source.url, ...to);
    expect(await target.call("GET", "plain")).toBe("1");
    expect(await target.call("HGET", "hash", "a")).toBe("1");
    const expiry = ["HPEXPIRETIME", "hash", "FIELDS", "1", "a"];
    expect(await target.call(...expiry)).toEqual(await source.call(...expiry));
  });

  test("shows its lag in a status line on a terminal, and in log lines otherwise", async () => {
    const [source, { to }] = await Promise.all([Server.start(), startTarget()]);
    const words = ["--from", source.url, ...to, "--follow"];
    const terminal = new FakeWorld();
    let drawn = "";
    const notices = { columns: 120, rows: 40, write: (text: string) => void (drawn += text) };
    terminal.screens = { output: null, notices };
    const imports = [startImport(words, terminal), startImport(words)];
    for (const each of imports) await each.says("all keys are copied");
    await source.call("SET", "a", "1");
    const status = "following: lag 0.0 s, 0 keys queued, 0 B unread, 1 changes copied";
    await eventually(() => expect(drawn).toContain(status));
    await imports[1].says(`ferrite: ${status}`);
    expect(terminal.errors).not.toContain("lag");
    for (const each of imports) expect(await each.stop()).toBe(0);
  });
});
