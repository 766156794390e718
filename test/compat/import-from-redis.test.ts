/** Imports data from a real redis-server and exports data to one. Both sides must hold the same data afterwards. */
import { hash } from "node:crypto";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { NodeSession } from "../../packages/cli/src/connection/node-session.ts";
import { run } from "../../packages/cli/src/program.ts";
import { FakeWorld } from "../../packages/cli/test/fixtures/fake-world.ts";
import { OneNode } from "../../packages/cli/test/user/one-node.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { CommandGenerator } from "./command-generator.ts";
import { openSession, readKeys } from "./key-contents.ts";
import { Prng } from "./prng.ts";
import { encodeWords } from "./requests.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";

const missing = missingRedis();
const ROUNDS = 10;
const REQUESTS_PER_ROUND = 100;
const PROFILES = ["mixed", "hashes", "sets", "sortedSets", "streams"] as const;
/** The databases that `expectSame` compares. Database 0 comes last, so that it stays selected afterwards. */
const DATABASES = ["1", "15", "0"];
/** Enough members that a collection of them is imported in several parts. */
const LARGE = Array.from({ length: 60_000 }, (_, at) => `member:${at}`);

describe.skipIf(missing !== null)(
  "`ferrite import --from`, with a running redis-server as its source,",
  () => {
    let redis: RedisServer;
    let node: OneNode;
    let redisPort: number;
    let theirs: NodeSession;
    let ours: NodeSession;

    beforeAll(async () => {
      [redisPort] = await freePorts(1);
      redis = await startRedis(redisPort);
      node = await OneNode.start();
      theirs = openSession(redisPort);
      ours = openSession(Number(node.port));
      // Without this setting, Redis waits five seconds for more replicas before it sends its snapshot.
      await theirs.askOne("CONFIG", "SET", "repl-diskless-sync-delay", "0");
    });
    afterAll(async () => {
      theirs.close();
      ours.close();
      await node.stop();
      await redis.stop();
    });
    beforeEach(async () => {
      await Promise.all([theirs.askOne("FLUSHALL"), ours.askOne("FLUSHALL")]);
    });

    function runImport(world: FakeWorld, ...options: string[]): Promise<number> {
      const words = ["import", "--from", `redis://127.0.0.1:${redisPort}`, "--port", node.port];
      return run([...words, ...options], world);
    }

    async function expectSame(): Promise<void> {
      const nowMs = Date.now();
      let keys = 0;
      for (const database of DATABASES) {
        for (const session of [theirs, ours]) await session.askOne("SELECT", database);
        const wanted = await readKeys(theirs, nowMs);
        expect(await readKeys(ours, nowMs)).toEqual(wanted);
        keys += wanted.size;
      }
      expect(keys).toBeGreaterThan(0);
    }

    test("can be reversed by `ferrite export`, whose file redis-server loads", async () => {
      const random = new Prng(20_261_224);
      for (let round = 0; round < ROUNDS; round++) await change(random);
      await theirs.ask([
        ["SET", Buffer.from([0, 255, 13, 10]), Buffer.from([10, 254])],
        ["SET", "later", "x", "PXAT", "4102444800123"],
        ["SET", "long", Buffer.alloc(3_000_000, "abc")],
        ["ZADD", "sorted", ...LARGE.flatMap((member, at) => [String(at), member])],
        ...Array.from({ length: 5000 }, (_, at) => ["SET", `key:${at}`, String(at)]),
      ]);
      expect(await runImport(new FakeWorld())).toBe(0);
      const path = join(node.directory, "leaving.rdb");
      const exported = await node.run(["export", path, "--port", node.port, "--json"]);
      expect(exported.errors).toBe("");
      expect(JSON.parse(exported.printed.join(""))).toMatchObject({ path });
      const [port] = await freePorts(1);
      const loaded = await startRedis(port, path);
      const session = openSession(port);
      try {
        const nowMs = Date.now();
        const wanted = await readKeys(theirs, nowMs);
        expect(wanted.size).toBeGreaterThan(5000);
        expect(await readKeys(session, nowMs)).toEqual(wanted);
      } finally {
        session.close();
        await loaded.stop();
      }
    });

    /** Sends random commands to the source, except those that flush or swap databases. */
    async function change(random: Prng): Promise<void> {
      const generator = new CommandGenerator(random, random.pick(PROFILES));
      const requests = Array.from({ length: REQUESTS_PER_ROUND }, () => generator.next());
      const changes = requests.filter(([name = ""]) => !/^(?:flush|swapdb)/i.test(name));
      const session = await redis.target.open(2);
      await session.exchange(changes.map(encodeWords));
      await session.close();
    }

    test("keeps copying the source's writes with --follow until it is interrupted", async () => {
      const random = new Prng(20_261_223);
      await theirs.askOne("EVAL", "for i=1,5000 do redis.call('SET', 'key:'..i, i) end", "0");
      const world = new FakeWorld();
      const copied = runImport(world, "--follow");
      for (let round = 0; round < ROUNDS; round++) await change(random);
      await expect.poll(() => world.errors, { timeout: 100_000 }).toContain("all keys are copied");
      for (let round = 0; round < ROUNDS; round++) await change(random);
      // Writes that change the type, value, name or expiry of a key.
      await theirs.ask([
        ["DEL", "key:7"],
        ["RPUSH", "key:7", "a"],
        ["SETBIT", "key:8", "5", "1"],
        ["PFADD", "visitors", "a"],
        ["SADD", "set", "b", "a"],
        ["SORT", "set", "ALPHA", "STORE", "key:9"],
        ["RENAME", "key:10", "key:11"],
        ["PEXPIREAT", "key:12", "4102444800123"],
      ]);
      world.fakeProcess.emit("SIGINT");
      expect(await copied, world.errors).toBe(0);
      await expectSame();
      expect(await ours.askOne("EXISTS", "key:7", "key:9", "key:10")).toBe(2);
    });

    test("follows changes to the consumer groups of streams", async () => {
      const keys = ["made", "destroyed", "moved", "read", "joined", "left"];
      for (const key of keys) {
        await theirs.askOne("XADD", key, "1-1", "field", "value");
        await theirs.askOne("XGROUP", "CREATE", key, "group", "0");
        await theirs.askOne("XGROUP", "CREATECONSUMER", key, "group", "one");
      }
      const world = new FakeWorld();
      const copied = runImport(world, "--follow");
      await expect.poll(() => world.errors, { timeout: 100_000 }).toContain("all keys are copied");
      await theirs.ask([
        ["XGROUP", "CREATE", "new", "group", "0", "MKSTREAM"],
        ["XGROUP", "CREATE", "made", "second", "0"],
        ["XGROUP", "DESTROY", "destroyed", "group"],
        ["XGROUP", "SETID", "moved", "group", "$"],
        ["XREADGROUP", "GROUP", "group", "one", "NOACK", "STREAMS", "read", ">"],
        ["XGROUP", "CREATECONSUMER", "joined", "group", "two"],
        ["XGROUP", "DELCONSUMER", "left", "group", "one"],
      ]);
      world.fakeProcess.emit("SIGINT");
      expect(await copied, world.errors).toBe(0);
      expect(world.errors).not.toContain("still being written to");
      const groups = ["new", ...keys].map((key) => ["XINFO", "GROUPS", key]);
      expect(await ours.ask(groups)).toEqual(await theirs.ask(groups));
    });

    test.each([[[]], [["--follow"]]])(
      "finishes even though the source is written to continuously, with the options %j",
      async (options) => {
        const writer = openSession(redisPort);
        const state = { count: 0, isWanted: true };
        const writing = (async (): Promise<void> => {
          while (state.isWanted) state.count = Number(await writer.askOne("INCR", "count"));
          writer.close();
        })();
        onTestFinished(() => {
          state.isWanted = false;
          return writing;
        });
        await expect.poll(() => state.count).toBeGreaterThan(0);
        let before = state.count;
        const world = new FakeWorld();
        const copied = runImport(world, ...options);
        if (options.length > 0) {
          await expect
            .poll(() => world.errors, { timeout: 100_000 })
            .toContain("all keys are copied");
          before = state.count;
          world.fakeProcess.emit("SIGINT");
        }
        expect(await copied, world.errors).toBe(0);
        expect(Number(await ours.askOne("GET", "count"))).toBeGreaterThanOrEqual(before);
      },
    );

    test("replicates a write that has more than a million arguments", async () => {
      await theirs.askOne("MSET", "x", "1", "y", "2");
      const world = new FakeWorld();
      const copied = runImport(world, "--follow");
      await expect.poll(() => world.errors, { timeout: 100_000 }).toContain("all keys are copied");
      await theirs.ask([["DEL", ...Array.from({ length: 2 ** 20 }, () => "x")]]);
      world.fakeProcess.emit("SIGINT");
      expect(await copied, world.errors).toBe(0);
      expect(await ours.askOne("KEYS", "*")).toEqual(["y"]);
    });

    /** Runs the import, logging in to the source as a user who has every permission except the one that `rule` removes. */
    async function importWithout(rule: string, world: FakeWorld, option: string): Promise<number> {
      await theirs.askOne("ACL", "SETUSER", "mover", "reset", "on", ">moving", "~*", "+@all", rule);
      world.environment = { FERRITE_FROM_PASSWORD: "moving" };
      const from = `redis://mover@127.0.0.1:${redisPort}`;
      return run(
        ["import", "--from", from, "--port", node.port, "--on-conflict", "replace", option],
        world,
      );
    }

    test.each(["GET", "DUMP", "PEXPIRETIME", "TYPE"])(
      "reports an error if the source refuses %s, and does not treat the key as deleted",
      async (command) => {
        for (const side of [theirs, ours]) {
          await side.ask([
            ["SET", "text", "1", "EX", "1000"],
            ["RPUSH", "list", "1"],
          ]);
        }
        const world = new FakeWorld();
        expect(await importWithout(`-${command}`, world, "--scan")).toBe(1);
        expect(world.errors).toMatch(new RegExp(`refuses ${command} of "(text|list)": NOPERM`));
        expect(await ours.askOne("EXISTS", "text", "list")).toBe(2);
        expect(await ours.askOne("TTL", "text")).toBeGreaterThan(0);
      },
    );

    test("fails if it must copy a key after a command that Ferrite lacks, and the source refuses to DUMP that key", async () => {
      const world = new FakeWorld();
      const copied = importWithout("-dump", world, "--follow");
      await expect.poll(() => world.errors, { timeout: 100_000 }).toContain("all keys are copied");
      await theirs.askOne("ARSET", "array", "0", "value");
      expect(await copied).toBe(1);
      expect(world.errors).toContain('refuses DUMP of "array": NOPERM');
    });

    test("suggests the --from option if a URL is passed in place of a file name", async () => {
      const { errors } = await node.run(["import", "redis://user:secret@old-server"]);
      expect(errors).toBe("ferrite: that is not a file: use --from for a running Redis");
    });

    test("copies the source's current data, from a snapshot or key by key", async () => {
      await theirs.ask([
        ["SET", Buffer.from([0, 255, 13, 10]), Buffer.from([10, 254])],
        ["SET", "later", "x", "PXAT", "4102444800123"],
        ["SET", "", Buffer.alloc(5_000_000, "abc")],
        ["SADD", "large", ...LARGE],
        ["RPUSH", "list", "a", "b", "1"],
        ["XADD", "stream", "1-1", "a", "b"],
        ["SELECT", "15"],
        ["MSET", "list", "not the same", "elsewhere", "1"],
        ["SELECT", "0"],
      ]);
      for (const [isDiskless, ...option] of [["yes"], ["no"], ["yes", "--scan"]]) {
        await theirs.askOne("CONFIG", "SET", "repl-diskless-sync", isDiskless);
        await ours.askOne("FLUSHALL");
        const world = new FakeWorld();
        expect(await runImport(world, ...option), world.errors).toBe(0);
        expect(world.printed).toEqual(["8 keys written"]);
        await expectSame();
      }
    });

    test("copies a large stream in parts, with everything that XINFO reports about it", async () => {
      const value = (at: number): string => hash("sha256", String(at));
      await theirs.ask([
        ...Array.from({ length: 12_000 }, (_, at) => ["XADD", "log", `7-${at}`, "n", value(at)]),
        ["XGROUP", "CREATE", "log", "group", "0"],
        ["XREADGROUP", "GROUP", "group", "worker", "COUNT", "5", "STREAMS", "log", ">"],
        ["XGROUP", "CREATECONSUMER", "log", "group", "idle"],
        ["XDEL", "log", "7-0", "7-3", "7-11999"],
        ["PEXPIREAT", "log", "4102444800123"],
      ]);
      // Leave out the radix tree fields, which depend on the storage layout, and the consumers' `active-time`, which the import does
      // not copy.
      const streamInfo = async (session: NodeSession): Promise<string> =>
        JSON.stringify(await session.askOne("XINFO", "STREAM", "log", "FULL")).replace(
          /"radix-tree-keys",\d+,"radix-tree-nodes",\d+|"active-time",-?\d+/gu,
          "",
        );
      for (const option of [[], ["--scan"]]) {
        await ours.ask([["FLUSHALL"], ["CONFIG", "RESETSTAT"]]);
        const world = new FakeWorld();
        expect(await runImport(world, ...option), world.errors).toBe(0);
        expect(await ours.askOne("INFO", "commandstats")).toMatch(
          /import\|apply:calls=(?:[5-9]|\d\d)/,
        );
        expect(await streamInfo(ours)).toBe(await streamInfo(theirs));
        await expectSame();
      }
    });

    test("copies function libraries, and follows their replacement and deletion during the import", async () => {
      const library = (name: string, result: number): string =>
        `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`;
      const load = (name: string, result: number): Promise<unknown> =>
        theirs.askOne("FUNCTION", "LOAD", "REPLACE", library(name, result));
      const list = async (session: NodeSession): Promise<string> =>
        JSON.stringify(await session.askOne("FUNCTION", "LIST", "WITHCODE"));
      try {
        await load("changed", 1);
        await load("deleted", 1);
        await load("twice", 1);
        const world = new FakeWorld();
        const copied = runImport(world, "--follow");
        await expect
          .poll(() => world.errors, { timeout: 100_000 })
          .toContain("all keys are copied");
        expect(await ours.askOne("FCALL", "deleted", "0")).toBe(1);
        await load("changed", 2);
        await theirs.askOne("FUNCTION", "DELETE", "deleted");
        for (const side of [ours, theirs]) await side.askOne("FUNCTION", "DELETE", "twice");
        world.fakeProcess.emit("SIGINT");
        expect(await copied, world.errors).toBe(0);
        expect(world.output + world.errors).not.toContain("Library not found");
        expect(await ours.askOne("FCALL", "changed", "0")).toBe(2);
        expect(await list(ours)).toBe(await list(theirs));
        await ours.askOne("FUNCTION", "FLUSH");
        const scanned = new FakeWorld();
        expect(await runImport(scanned, "--scan"), scanned.errors).toBe(0);
        expect(scanned.printed).toEqual(["0 keys written", "Function libraries written: 1"]);
        expect(await list(ours)).toBe(await list(theirs));
      } finally {
        await Promise.all([theirs, ours].map((session) => session.askOne("FUNCTION", "FLUSH")));
      }
    });

    test("keeps the cluster's own functions when the source runs FUNCTION FLUSH", async () => {
      const load = (session: NodeSession, name: string): Promise<unknown> =>
        session.askOne(
          "FUNCTION",
          "LOAD",
          `#!lua name=${name}\nredis.register_function('${name}', function() return 1 end)`,
        );
      try {
        await load(ours, "own");
        const world = new FakeWorld();
        const copied = runImport(world, "--follow");
        await expect
          .poll(() => world.errors, { timeout: 100_000 })
          .toContain("all keys are copied");
        await theirs.askOne("FUNCTION", "FLUSH");
        await load(theirs, "later");
        world.fakeProcess.emit("SIGINT");
        await copied;
        expect(world.printed.join()).toContain("Left out: functions: the source deleted all");
        expect(await ours.askOne("FCALL", "own", "0")).toBe(1);
        expect(await ours.askOne("FCALL", "later", "0")).toBe(1);
      } finally {
        await Promise.all([theirs, ours].map((session) => session.askOne("FUNCTION", "FLUSH")));
      }
    });

    test("overwrites existing keys only with --on-conflict replace", async () => {
      await theirs.askOne("SET", "a", "theirs");
      await ours.askOne("SET", "a", "ours");
      const refused = new FakeWorld();
      expect(await runImport(refused)).toBe(1);
      expect(refused.errors).toContain(
        "the cluster has a key: empty it, or let the source's keys overwrite",
      );
      expect(await ours.askOne("GET", "a")).toBe("ours");
      expect(await runImport(new FakeWorld(), "--on-conflict", "replace")).toBe(0);
      await expectSame();
    });

    test("prompts for the source's password, and refuses one on the command line", async () => {
      await theirs.askOne("SET", "a", "1");
      await theirs.askOne("CONFIG", "SET", "requirepass", "secret");
      try {
        const world = new FakeWorld();
        world.typed = ["secret"];
        expect(await runImport(world), world.errors).toBe(0);
        expect(world.prompts).toEqual([`Password of default on 127.0.0.1:${redisPort}: `]);
        const inUrl = new FakeWorld();
        const url = `redis://:secret@127.0.0.1:${redisPort}`;
        expect(await run(["import", "--from", url, "--port", node.port], inUrl)).toBe(1);
        expect(inUrl.errors).toContain("supply it in FERRITE_FROM_PASSWORD");
        expect(inUrl.errors).not.toContain("secret");
      } finally {
        await theirs.askOne("CONFIG", "SET", "requirepass", "");
      }
    });

    test("continues after its connection to the source or to the cluster is broken", async () => {
      await theirs.askOne("SET", "a", "1");
      const world = new FakeWorld();
      const copied = runImport(world, "--follow");
      await expect.poll(() => world.errors, { timeout: 100_000 }).toContain("all keys are copied");
      await theirs.ask([
        ["CLIENT", "KILL", "TYPE", "replica"],
        ["CLIENT", "KILL", "TYPE", "normal"],
        ["SET", "b", "2"],
        ["DEL", "a"],
        ["SELECT", "1"],
        ["SET", "elsewhere", "1"],
        ["SET", "elsewhere", "2"],
        ["SET", "moved", "1"],
        ["MOVE", "moved", "0"],
        ["COPY", "elsewhere", "copied", "DB", "15"],
        ["SELECT", "0"],
      ]);
      await expect
        .poll(() => world.errors, { timeout: 100_000 })
        .toMatch(/closed .*; trying again/);
      await ours.askOne("CLIENT", "KILL", "TYPE", "normal");
      await theirs.askOne("SET", "c", "3");
      await expect.poll(() => ours.askOne("GET", "c"), { timeout: 100_000 }).toBe("3");
      world.fakeProcess.emit("SIGINT");
      expect(await copied, world.errors).toBe(0);
      await expectSame();
      expect(await ours.askOne("EXISTS", "a", "moved")).toBe(1);
    });

    test("fails when the source runs FLUSHALL", async () => {
      await theirs.askOne("SET", "a", "1");
      const world = new FakeWorld();
      const copied = runImport(world, "--follow");
      await expect.poll(() => world.errors, { timeout: 100_000 }).toContain("all keys are copied");
      await theirs.askOne("FLUSHALL");
      expect(await copied).toBe(1);
      expect(world.errors).toContain("the source ran FLUSHALL");
    });

    test("suggests --scan if the source does not accept replicas", async () => {
      const world = new FakeWorld();
      expect(await importWithout("-psync", world, "--follow")).toBe(1);
      expect(world.errors).toMatch(/does not accept replicas \(NOPERM.*--scan/);
    });
  },
);
