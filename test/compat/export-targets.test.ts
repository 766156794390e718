/** Checks that real Redis and Valkey servers load the files that `ferrite export --for` writes for them. */
import { execFile } from "node:child_process";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import type { NodeSession } from "../../packages/cli/src/connection/node-session.ts";
import { OneNode } from "../../packages/cli/test/user/one-node.ts";
import { eventually } from "../e2e/harness/eventually.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { openSession } from "./key-contents.ts";
import {
  missingRedisOrValkey,
  OLDER_REDIS_SERVER,
  REDIS_SERVER,
  startRedis,
  VALKEY_SERVER,
} from "./redis-server.ts";

const LATER_MS = 4_102_444_800_123;
const library = (name: string, global: string): string[] => [
  "FUNCTION",
  "LOAD",
  `#!lua name=${name}\n${global}.register_function('${name}', function() return 1 end)`,
];
const USERS = {
  shop: ">secret ~shop:* &shop:* +@all -@json +json.get -flushall -ferrite.backup -config|set",
  reader: "nopass %R~* +@read -keys +select|2 +ferrite.status (~shop:* +@hash)",
  odd: "nopass ~it's (~shop:* +get)",
  guest: "nopass ~* +get -hello expire-at=4102444800 ops-per-sec=10",
  tenant: "nopass ~* +get db=1",
};
const requests = (...lines: string[]): string[][] => lines.map((line) => line.split(" "));

/** Converts a reply of alternating names and values to an object. */
function fieldsOf(reply: unknown): Record<string, unknown> {
  const words = reply as readonly unknown[];
  return Object.fromEntries(
    words.flatMap((name, at) => (at % 2 === 0 ? [[String(name), words[at + 1]]] : [])),
  );
}

describe.skipIf(missingRedisOrValkey() !== null)("an exported file", () => {
  let node: OneNode;
  let ours: NodeSession;
  let orderId: unknown;

  beforeAll(async () => {
    node = await OneNode.start();
    ours = openSession(Number(node.port));
    await ours.ask([
      library("one", "redis"),
      ...requests(
        `HSET session user ada code 1234 long ${"x".repeat(500)}`,
        `HPEXPIREAT session ${LATER_MS} FIELDS 1 code`,
        ...[1, 2, 3, 4, 5].map((id) => `XADD jobs ${id}-1 job ${id}`),
        "XGROUP CREATE jobs workers 0",
        "XREADGROUP GROUP workers busy COUNT 3 STREAMS jobs >",
        "XGROUP CREATECONSUMER jobs workers idle",
        "XDEL jobs 5-1",
        "XNACK jobs workers FAIL IDS 1 2-1",
        "XADD orders 1-1 item pen",
        "XCFGSET orders IDMP-DURATION 3600",
      ),
    ]);
    orderId = await ours.askOne("XADD", "orders", "IDMP", "shop", "17", "*", "item", "book");
  });
  afterAll(async () => {
    ours.close();
    await node.stop();
  });

  async function load(binary: string, path: string): Promise<NodeSession> {
    const [port] = await freePorts(1);
    const server = await startRedis(port, path, [], binary);
    const session = openSession(port);
    onTestFinished(async () => {
      session.close();
      await server.stop();
    });
    await eventually(async () => expect(await session.askOne("XLEN", "jobs")).toBe(4));
    return session;
  }

  async function exportTo(binary: string, ...options: string[]) {
    const path = join(node.directory, "exported.rdb");
    const { code, printed } = await node.run(["export", path, "--port", node.port, ...options]);
    return { code, summary: printed.at(-1), theirs: await load(binary, path) };
  }

  async function expectStream(theirs: NodeSession): Promise<void> {
    expect(fieldsOf(await theirs.askOne("XINFO", "STREAM", "jobs"))).toMatchObject({
      "last-generated-id": "5-1",
      "max-deleted-entry-id": "5-1",
      "entries-added": 5,
    });
    const same = requests("XRANGE jobs - +", "XRANGE orders - +");
    expect(await theirs.ask(same)).toEqual(await ours.ask(same));
    const [group] = (await theirs.askOne("XINFO", "GROUPS", "jobs")) as unknown[];
    expect(fieldsOf(group)).toMatchObject({
      pending: 3,
      "last-delivered-id": "3-1",
      "entries-read": 3,
    });
    // Only the entry that XNACK released can be claimed without waiting.
    expect(
      await theirs.askOne("XAUTOCLAIM", "jobs", "workers", "next", "3600000", "0", "JUSTID"),
    ).toEqual(["0-0", ["2-1"], []]);
  }

  async function expectEverything(theirs: NodeSession): Promise<void> {
    const same = requests(
      "XPENDING jobs workers",
      "HPEXPIRETIME session FIELDS 2 user code",
      "FCALL one 0",
    );
    expect(await theirs.ask(same)).toEqual(await ours.ask(same));
    await expectStream(theirs);
    expect(await theirs.askOne("XADD", "orders", "IDMP", "shop", "17", "*", "item", "book")).toBe(
      orderId,
    );
    expect(fieldsOf(await theirs.askOne("XINFO", "STREAM", "orders"))).toMatchObject({
      length: 2,
      "idmp-duration": 3600,
      "iids-added": 1,
    });
  }

  test.each([[[]], [["--for", "8.8"]]])(
    "loads completely into Redis 8.8, with the export options %j",
    async (options) => {
      const { code, summary, theirs } = await exportTo(REDIS_SERVER, ...options);
      expect(summary).toMatch(/3 keys and 1 function library .* for Redis 8\.8 and later/);
      expect(code).toBe(0);
      await expectEverything(theirs);
    },
  );

  test("has the same contents when it is downloaded with redis-cli --rdb", async () => {
    const path = join(node.directory, "downloaded.rdb");
    await promisify(execFile)(join(dirname(REDIS_SERVER), "redis-cli"), [
      "-p",
      node.port,
      "--rdb",
      path,
    ]);
    await expectEverything(await load(REDIS_SERVER, path));
  });

  test("for Valkey 9 has expiring hash fields in Valkey's format, and the export reports the stream data that Valkey cannot store", async () => {
    const { code, summary, theirs } = await exportTo(VALKEY_SERVER, "--for", "valkey-9.0");
    expect(code).toBe(2);
    for (const part of [
      "for Valkey 9.0 and later",
      "the XNACK state of 1 stream",
      "the idempotent IDs of 1 stream",
    ])
      expect(summary).toContain(part);
    expect(
      await theirs.ask(
        requests("HPEXPIRETIME session FIELDS 2 user code", "HSTRLEN session long", "FCALL one 0"),
      ),
    ).toEqual([[-1, LATER_MS], 500, 1]);
    const consumers = (await theirs.askOne("XINFO", "CONSUMERS", "jobs", "workers")) as unknown[];
    expect(consumers.map(fieldsOf)).toMatchObject([
      { name: "", pending: 1 },
      { name: "busy", pending: 2 },
      { name: "idle", inactive: -1 },
    ]);
    await expectStream(theirs);
  });

  test("for Redis 7.0 has the streams and functions, but omits a hash with expiring fields", async () => {
    const { code, summary, theirs } = await exportTo(OLDER_REDIS_SERVER, "--for", "7.0");
    expect([code, summary]).toEqual([2, expect.stringContaining("1 hash with expiring fields")]);
    expect(await theirs.ask(requests("EXISTS session", "FCALL one 0"))).toEqual([0, 1]);
    await expectStream(theirs);
  });

  test("for Redis 6.2 keeps a stream's pending entries, but omits function libraries", async () => {
    const { summary, theirs } = await exportTo(OLDER_REDIS_SERVER, "--for", "6.2");
    expect(summary).toMatch(/for Redis 5\.0 and later; left out: .*1 function library/);
    expect(await theirs.askOne("XPENDING", "jobs", "workers")).toMatchObject({ 0: 3 });
  });

  test.each([
    ["8.8", REDIS_SERVER],
    ["7.0", OLDER_REDIS_SERVER],
    ["valkey-9.1", VALKEY_SERVER],
  ])(
    "comes with an ACL file that the target server (%s) loads, and that gives no user more permissions than Ferrite does",
    async (target, binary) => {
      await ours.ask(
        requests(
          ...Object.entries(USERS).map(([name, rules]) => `ACL SETUSER ${name} reset on ${rules}`),
        ),
      );
      const path = join(node.directory, "users.acl");
      const words = [
        "export",
        join(node.directory, "unused.rdb"),
        "--users",
        path,
        "--for",
        target,
      ];
      const { code, printed } = await node.run([...words, "--port", node.port]);
      expect(code).toBe(2);
      expect(printed).toContain('user "shop": set its password again');
      expect(printed).toContain(
        'user "guest": it is off, because the server cannot enforce expire-at, ops-per-sec, -hello',
      );
      expect(printed).toContainEqual(expect.stringMatching(/^user "shop": it has lost .*json\.\*/));
      const [port] = await freePorts(1);
      const server = await startRedis(port, null, ["--aclfile", path], binary);
      const theirs = openSession(port);
      onTestFinished(async () => {
        theirs.close();
        await server.stop();
      });
      const commands = (await theirs.askOne("COMMAND", "LIST")) as string[];
      const probes = ["shop", "reader", "odd"].flatMap((user) =>
        commands.flatMap((command) =>
          ["shop:1", "other"].flatMap((word) =>
            [0, 1, 2, 3].map((count) => [
              "ACL",
              "DRYRUN",
              user,
              ...command.split("|"),
              ...Array<string>(count).fill(word),
            ]),
          ),
        ),
      );
      const [there, here] = [await theirs.ask(probes), await ours.ask(probes)];
      expect(there.filter((reply) => reply === "OK").length).toBeGreaterThan(500);
      const infos = await theirs.ask(commands.map((command) => ["COMMAND", "INFO", command]));
      const countsKeys = new Set(
        commands.filter((_, at) => JSON.stringify(infos[at]).includes("movablekeys")),
      );
      const gained = probes.filter(([, , , command], at) => {
        // ACL DRYRUN reports a denial as a string. An error reply only means that the number of arguments is wrong.
        const denial = here[at];
        if (there[at] !== "OK" || typeof denial !== "string" || denial === "OK") return false;
        // Not a gained permission: Redis 7.0 and Valkey check no key for a PFMERGE without source keys, whatever the ACL rules are.
        if (command === "pfmerge" && probes[at].length === 5) return false;
        // Not a gained permission: if the key count is invalid, Ferrite denies the request, while Redis allows it but fails when it
        // runs.
        return !(countsKeys.has(command) && denial.includes("key"));
      });
      expect(gained.map((words) => words.join(" "))).toEqual([]);
      const allowed = [
        "shop SET shop:1 v",
        "shop COMMAND",
        "reader GET other",
        "reader SELECT 2",
        "odd GET shop:1",
      ];
      expect(await theirs.ask(requests(...allowed.map((line) => `ACL DRYRUN ${line}`)))).toEqual(
        allowed.map(() => "OK"),
      );
      expect(await theirs.askOne("ACL", "DRYRUN", "shop", "SYNC")).toContain("no permissions");
      const logIn = (...credentials: string[]): Promise<unknown> =>
        theirs.askOne("AUTH", ...credentials);
      await expect(logIn("shop", "secret")).rejects.toThrow("WRONGPASS");
      await expect(logIn("guest", "x")).rejects.toThrow("WRONGPASS");
      const tenant = await logIn("tenant", "x").catch(() => "off");
      expect(tenant).toBe(binary === VALKEY_SERVER ? "OK" : "off");
      await logIn("default", "x");
      await theirs.askOne("ACL", "SETUSER", "shop", ">secret");
      expect(await logIn("shop", "secret")).toBe("OK");
    },
  );

  test("includes a function library that uses Valkey's `server` API only if the export is for Valkey", async () => {
    await ours.ask([library("two", "server")]);
    const redis = await exportTo(REDIS_SERVER);
    expect([redis.code, redis.summary]).toEqual([
      2,
      expect.stringMatching(/left out: 1 function library$/),
    ]);
    const { theirs } = await exportTo(VALKEY_SERVER, "--for", "valkey-9");
    expect(await theirs.askOne("FCALL", "two", "0")).toBe(1);
  });
});
