/** Imports a part of a source, a source behind NAT, and a source's users. */
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { run } from "../../../packages/cli/src/program.ts";
import { FakeWorld } from "../../../packages/cli/test/fixtures/fake-world.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { missingRedis } from "../redis-server.ts";
import { runImport, Server, startImport, startTarget, type Request } from "./sources.ts";

const FILL: readonly Request[] = [
  ["MSET", "shop:zero", "1", "other", "1"],
  ["SELECT", "20"],
  ["MSET", "shop:a", "1", "cart:a", "1", "other", "1", "shop:gone", "1"],
  ["COPY", "shop:a", "shop:copy", "DB", "20"],
  ["DEL", "shop:gone", "other"],
  ["SELECT", "1"],
  ["SET", "shop:one", "1"],
  ["FLUSHDB"],
];
const PART = ["--match", "shop:*", "--match", "cart:*", "--into-db", "3"];

async function startSides(...settings: string[]) {
  const [source, { target, to }] = await Promise.all([
    Server.start(["databases 32", "notify-keyspace-events AE", ...settings]),
    startTarget(),
  ]);
  await source.ask(FILL);
  return { source, target, to };
}

async function keysOf(server: Server, database: number): Promise<string[]> {
  const [, keys] = await server.ask([
    ["SELECT", String(database)],
    ["KEYS", "*"],
  ]);
  return (keys as string[]).toSorted();
}

describe.skipIf(missingRedis() !== null)("An import of a part of a source", () => {
  test.each(["dump.rdb", "appendonlydir"])(
    "takes the selected keys of %s into another database",
    async (name) => {
      const { source, target, to } = await startSides("appendonly yes", "appendfsync always");
      await source.call("SAVE");
      const [, folder] = (await source.call("CONFIG", "GET", "dir")) as string[];
      await target.call("SET", "shop:own", "1");
      const words = [join(folder, name), ...to, "--db", "20", ...PART];
      expect(await runImport(...words, "--dry-run")).toMatchObject({ code: 0, errors: "" });
      expect(await runImport(...words)).toMatchObject({ code: 0, errors: "" });
      expect(await keysOf(target, 3)).toEqual(["cart:a", "shop:a", "shop:copy"]);
      expect(await keysOf(target, 0)).toEqual(["shop:own"]);
    },
  );

  test.each([[[]], [["--scan"]]])(
    "follows the selected keys, also when they are renamed or moved, and leaves the cluster's other keys alone: %j",
    async (mode) => {
      const { source, target, to } = await startSides();
      await target.ask([
        ["SET", "shop:own", "1"],
        ["SELECT", "3"],
        ["SET", "own", "1"],
      ]);
      const sides = ["--from", `${source.url}/20`, ...to, ...PART];
      const job = startImport([...sides, "--follow", ...mode]);
      await job.says("all keys are copied");
      await source.ask([
        ["MOVE", "shop:zero", "20"],
        ["FLUSHDB"],
        ["SELECT", "20"],
        ["SET", "hidden", "2"],
        ["RENAME", "hidden", "shop:renamed"],
        ["RENAME", "cart:a", "left"],
        ["INCR", "shop:a"],
        ["MOVE", "shop:copy", "5"],
      ]);
      const expected = ["own", "shop:a", "shop:renamed", "shop:zero"];
      await eventually(async () => expect(await keysOf(target, 3)).toEqual(expected));
      expect(await job.stop(), job.world.errors).toBe(0);
      expect(await keysOf(target, 0)).toEqual(["shop:own"]);
      expect((await runImport(...sides, "--compare")).lines).toEqual([
        "3 keys compared, no differences",
      ]);
    },
  );

  test("copies only database 0 if the URL names it, and refuses a cutover that would stop the others", async () => {
    const { source, target, to } = await startSides();
    const sides = ["--from", `${source.url}/0`, ...to];
    const refusal = await runImport(...sides, "--cutover");
    expect([refusal.code, refusal.errors]).toEqual([1, expect.stringContaining("not imported")]);
    expect((await runImport(...sides)).code).toBe(0);
    expect(await target.call("INFO", "keyspace")).toMatch(/^# Keyspace\s+db0:keys=2,\S+\s*$/);
  });

  test("needs one database for --into-db", async () => {
    const { errors } = await runImport("--from", "redis://127.0.0.1:1", "--into-db", "1");
    expect(errors).toContain("--into-db needs exactly one database");
  });
});

describe.skipIf(missingRedis() !== null)("The source's addresses and users", () => {
  test("--from-address reaches a cluster node that announces another address", async () => {
    const [bus, announced] = await freePorts(2);
    const [source, { target, to }] = await Promise.all([
      Server.start([
        "cluster-enabled yes",
        `cluster-port ${bus}`,
        "cluster-announce-ip 127.0.0.9",
        `cluster-announce-port ${announced}`,
      ]),
      startTarget(),
    ]);
    await source.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
    await eventually(() => source.call("SET", "key", "1"));
    const sides = ["--from", source.url, ...to];
    expect((await runImport(...sides)).errors).toContain(
      `127.0.0.9:${announced}: connection refused`,
    );
    const mapping = `127.0.0.9:${announced}=127.0.0.1:${source.port}`;
    expect((await runImport(...sides, "--from-address", mapping)).code).toBe(0);
    expect(await target.call("GET", "key")).toBe("1");
  });

  test("`user import --from` adds the source's users with their passwords, and keeps the existing ones", async () => {
    const { source, target, to } = await startSides();
    await source.call("ACL", "SETUSER", "shop", "on", ">sesame", "~shop:*", "+@read");
    const world = new FakeWorld();
    onTestFinished(() => expect(world.errors).toBe(""));
    expect(
      await run(["user", "import", "--from", source.url, ...to, "--keep-existing"], world),
    ).toBe(0);
    expect(world.printed).toEqual([
      'user "shop" created',
      expect.stringContaining('"default" kept'),
    ]);
    const replies = await target.ask([
      ["AUTH", "shop", "sesame"],
      ["GET", "shop:a"],
      ["GET", "other"],
    ]);
    expect(replies).toEqual([
      "OK",
      null,
      expect.objectContaining({ text: expect.stringContaining("NOPERM") }),
    ]);
  });
});
