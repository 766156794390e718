/** Checks that Ferrite imports the RDB files and DUMP payloads of Redis 8.8 and Valkey 9 without loss. */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import type { NodeSession } from "../../packages/cli/src/connection/node-session.ts";
import { OneNode } from "../../packages/cli/test/user/one-node.ts";
import { eventually } from "../e2e/harness/eventually.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { openSession } from "./key-contents.ts";
import { startImport } from "./migration/sources.ts";
import { missingRedisOrValkey, REDIS_SERVER, startRedis, VALKEY_SERVER } from "./redis-server.ts";

const LATER_MS = 4_102_444_800_123;
const requests = (...lines: string[]): string[][] => lines.map((line) => line.split(" "));
/** Returns a random, incompressible value. A collection of a thousand such values is large enough to be imported in several parts. */
const long = (): string => randomBytes(500).toString("hex");
const SIZES = [
  ["small", 3],
  ["large", 1000],
] as const;

describe.skipIf(missingRedisOrValkey() !== null)(
  "when data is imported from Redis 8.8 or Valkey 9,",
  () => {
    let node: OneNode;
    let ours: NodeSession;

    beforeAll(async () => {
      node = await OneNode.start();
      ours = openSession(Number(node.port));
    });
    afterAll(async () => {
      ours.close();
      await node.stop();
    });
    beforeEach(async () => void (await ours.askOne("FLUSHALL")));

    async function start(
      binary: string,
      port: number,
      options: string[] = [],
    ): Promise<NodeSession> {
      const server = await startRedis(port, null, options, binary);
      const session = openSession(port);
      onTestFinished(async () => {
        session.close();
        await server.stop();
      });
      return session;
    }

    const source = async (binary: string): Promise<NodeSession> =>
      start(binary, (await freePorts(1))[0]);

    /**
     * Has the source server save an RDB file, imports the file and returns the import's report. Also checks that a dry run gives
     * the same report.
     */
    async function importFile(theirs: NodeSession): Promise<unknown> {
      await theirs.askOne("SAVE");
      const [, directory] = (await theirs.askOne("CONFIG", "GET", "dir")) as string[];
      const words = ["import", join(directory, "dump.rdb"), "--port", node.port, "--json"];
      const dry = await node.run([...words, "--dry-run"]);
      expect(dry).toMatchObject({ code: 0, errors: "" });
      expect(await node.run(words)).toEqual(dry);
      return JSON.parse(dry.printed[0]);
    }

    async function restore(from: NodeSession, to: NodeSession, key: string): Promise<void> {
      const payload = Buffer.from(await from.askText("DUMP", key), "latin1");
      expect(await to.askOne("RESTORE", key, "0", payload, "REPLACE")).toBe("OK");
    }

    test.each(SIZES)(
      "a %s hash from Valkey keeps the expiry times of its fields",
      async (_, count) => {
        const theirs = await source(VALKEY_SERVER);
        await theirs.ask(
          Array.from({ length: count }, (__, at) => ["HSET", "h", `f${at}`, long()]),
        );
        await theirs.askOne("HPEXPIREAT", "h", `${LATER_MS}`, "FIELDS", "1", "f1");
        const reads = requests("HLEN h", "HGET h f1");
        const expected = [[-1, LATER_MS], ...(await theirs.ask(reads))];
        const state = (): Promise<unknown> =>
          ours.ask([...requests("HPEXPIRETIME h FIELDS 2 f0 f1"), ...reads]);
        await importFile(theirs);
        expect(await state()).toEqual(expected);
        await restore(theirs, ours, "h");
        expect(await state()).toEqual(expected);
      },
    );

    test.each(SIZES)(
      "a %s stream keeps the entries released by XNACK and the idempotency IDs of XADD IDMP",
      async (_, count) => {
        const theirs = await source(REDIS_SERVER);
        await theirs.ask(
          Array.from({ length: count }, (__, at) => ["XADD", "s", `${at + 1}-1`, "f", long()]),
        );
        const repeated = requests("XADD s IDMP shop 17 * f v", "XADD s IDMP bank 17 * f v");
        await theirs.ask([
          ...requests(
            "XCFGSET s IDMP-DURATION 3600",
            "XGROUP CREATE s g 0",
            "XGROUP CREATECONSUMER s g idle",
            "XREADGROUP GROUP g busy COUNT 3 STREAMS s >",
            "XNACK s g FAIL IDS 2 3-1 1-1",
          ),
          ...repeated,
        ]);
        const state = async (session: NodeSession): Promise<unknown> => {
          const [info, ...rest] = await session.ask([
            ...requests("XINFO STREAM s FULL COUNT 3", "XPENDING s g"),
            ...repeated,
          ]);
          return [
            JSON.stringify(info).replaceAll(/"(?:radix-tree-\w+|iids-duplicates)",\d+/gu, ""),
            rest,
          ];
        };
        const expected = await state(theirs);
        await importFile(theirs);
        expect(await state(ours)).toEqual(expected);
        await restore(theirs, ours, "s");
        expect(await state(ours)).toEqual(expected);
        await restore(ours, theirs, "s");
        expect(await state(theirs)).toEqual(expected);
      },
    );

    test.each([
      ["Redis", REDIS_SERVER],
      ["Valkey", VALKEY_SERVER],
    ])("RESTORE and FUNCTION RESTORE accept the payloads of %s", async (_, binary) => {
      const theirs = await source(binary);
      await theirs.ask(
        requests(
          "SET a 1",
          "RPUSH b x y",
          "SADD c 1",
          "ZADD d 1.5 x",
          "HSET e f v",
          "XADD f 1-1 f v",
        ),
      );
      for (const key of "abcdef") await restore(theirs, ours, key);
      const reads = requests(
        "GET a",
        "LRANGE b 0 -1",
        "SMEMBERS c",
        "ZSCORE d x",
        "HGETALL e",
        "XRANGE f - +",
        "FCALL one 0",
      );
      await theirs.askOne(
        "FUNCTION",
        "LOAD",
        "#!lua name=a\nredis.register_function('one', function() return 1 end)",
      );
      const functions = Buffer.from(await theirs.askText("FUNCTION", "DUMP"), "latin1");
      await ours.askOne("FUNCTION", "RESTORE", functions, "FLUSH");
      expect(await ours.ask(reads)).toEqual(await theirs.ask(reads));
    });

    test("a string larger than 64 MiB is accepted with the default settings", async () => {
      const theirs = await source(REDIS_SERVER);
      const offsets = [0, 1_048_570, 33_333_333, 70_000_000];
      await theirs.ask([
        ...offsets.map((at) => ["SETRANGE", "big", `${at}`, `mark at ${at}`]),
        ["PEXPIREAT", "big", `${LATER_MS}`],
      ]);
      await importFile(theirs);
      const reads = requests(
        "STRLEN big",
        "BITCOUNT big",
        "PEXPIRETIME big",
        ...offsets.map((at) => `GETRANGE big ${at} ${at + 30}`),
      );
      expect(await ours.ask(reads)).toEqual(await theirs.ask(reads));
    });

    test("a key in the middle of Valkey's atomic slot migration is taken from the node that owns the slot, and skipped in the other node's file", async () => {
      const [fromPort, fromBus, toPort, toBus] = await freePorts(4);
      const member = (port: number, bus: number): Promise<NodeSession> =>
        start(
          VALKEY_SERVER,
          port,
          `--cluster-enabled yes --cluster-port ${bus} --enable-debug-command local`.split(" "),
        );
      const [from, to] = [await member(fromPort, fromBus), await member(toPort, toBus)];
      await from.askOne("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
      await to.askOne("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
      await from.askOne("CLUSTER", "MEET", "127.0.0.1", `${toPort}`, `${toBus}`);
      await eventually(() =>
        Promise.all([from.askOne("SET", "b", "moving"), to.askOne("SET", "a", "stays")]),
      );
      await from.askOne("DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", "1");
      const id = await to.askText("CLUSTER", "MYID");
      await from.askOne("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "4000", "NODE", id);
      await eventually(async () =>
        expect(JSON.stringify(await to.askOne("CLUSTER", "GETSLOTMIGRATIONS"))).toContain(
          "waiting-for-paused",
        ),
      );
      expect(await importFile(to)).toMatchObject({
        written: 1,
        leftOut: [{ reason: "importing", keys: ['"b"'] }],
      });
      expect(await importFile(from)).toMatchObject({ written: 1, leftOut: [] });
      expect(await ours.askOne("MGET", "a", "b")).toEqual(["stays", "moving"]);
    });

    test("a Valkey cluster can change a slot while the importer follows it, and WAIT does not count the importer", async () => {
      const [port, bus] = await freePorts(2);
      const options = `--cluster-enabled yes --cluster-port ${bus} --repl-diskless-sync-delay 0`;
      const valkey = await start(VALKEY_SERVER, port, options.split(" "));
      await valkey.askOne("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
      await eventually(() => valkey.askOne("SET", "a", "1"));
      const job = startImport([
        "--from",
        `redis://127.0.0.1:${port}`,
        "--port",
        node.port,
        "--follow",
      ]);
      await job.says("all keys are copied");
      expect(await valkey.askOne("cluster", "setslot", "5", "stable", "timeout", "60000")).toBe(
        "OK",
      );
      expect(await valkey.ask(requests("SET a 2", "WAIT 1 1500"))).toEqual(["OK", 0]);
      expect([await job.stop(), await ours.askOne("GET", "a")]).toEqual([0, "2"]);
    });
  },
);
