/** `ferrite history`, `show` and `undo` against one real node. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { Spool } from "@ferrite/node/backup";
import { Archive } from "../../src/backup/archive.ts";
import { LiveLog } from "../../src/backup/live-log.ts";
import { CliError } from "../../src/errors.ts";
import { ROW_KEYS_MAX } from "../../src/history/list-requests.ts";
import { ImportChannel } from "../../src/import/import-channel.ts";
import { run } from "../../src/program.ts";
import { readTime } from "../../src/terminal/time-option.ts";
import { askNode } from "../backup/ask-node.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";

let node: OneNode;
let since = "";

const ask = (...lines: readonly (string | readonly (string | Buffer)[])[]) =>
  askNode(node.port, ...lines.map((line) => (typeof line === "string" ? line.split(" ") : line)));
const asBatch = (...lines: readonly string[]) => ask("AUTH batch x", ...lines);

async function ferrite(...words: readonly string[]) {
  const { code, printed, errors } = await node.run([...words, "--port", node.port]);
  return { code, errors, text: printed.join("\n") };
}

async function history(...words: readonly string[]): Promise<Record<string, any>[]> {
  const { text, errors } = await ferrite("history", "--json", "--since", since, ...words);
  expect(errors).toBe("");
  return JSON.parse(text).requests;
}

const lastRequest = async (...words: readonly string[]): Promise<string> =>
  (await history(...words)).at(-1)!["request"];

async function now(): Promise<string> {
  await pause(5);
  const time = new Date().toISOString();
  await pause(5);
  return time;
}

beforeAll(async () => {
  node = await OneNode.start();
  await ask("ACL SETUSER batch on nopass ~* +@all");
});
beforeEach(async () => {
  await ask("FLUSHALL");
  since = await now();
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => node.stop());

it("the history has scripts, transactions, blocked clients, expiry and flushes, under the user's name at that time", async () => {
  await ask("ACL SETUSER gone on nopass ~* +@all");
  await ask(
    "AUTH gone x",
    ["EVAL", "redis.call('RPUSH', 'k', 'a')", "0"],
    "MULTI",
    "LPOP k",
    "EXEC",
  );
  await ask(
    "ACL DELUSER gone",
    ["EVAL", "redis.call('SET', 'k', 'a') redis.abort('no')", "0"],
    "DEL k",
  );
  const blocked = asBatch("BLPOP k 0");
  await vi.waitFor(async () =>
    expect((await ask("INFO clients"))[0]).toContain("blocked_clients:1"),
  );
  await ask("RPUSH k b");
  await blocked;
  await ask("SET k v PX 1");
  await vi.waitFor(async () => expect(await ask("DBSIZE")).toEqual([0]), { timeout: 20_000 });
  await ask("SET k v", "SET other v", "FLUSHDB ASYNC");
  const rows = (await history("k")).map(
    ({ user, command, keys }) => `${user} ${command}: ${keys[0].events.join(" ")}`,
  );
  expect(rows).toEqual([
    expect.stringMatching(/^gone EVAL [0-9a-f]{12}: new rpush$/),
    "gone MULTI LPOP: lpop del",
    "default RPUSH: new rpush",
    "batch BLPOP: lpop del",
    "default SET: new set expire",
    "null expiry: expired",
    "default SET: new set",
    "default FLUSHDB: flush",
  ]);
  expect((await history("--by", "gone")).map(({ node: name }) => name)).toEqual(["box", "box"]);
});

it("values appear only with --values, and users' bytes are escaped", async () => {
  const key = Buffer.from("a\u001b[2J\xff", "latin1");
  await ask(["MULTI"], ["SET", key, "secret value"], "ECHO the-password", ["EXEC"]);
  const plain = await ferrite("history", "--since", since);
  expect(plain.text).toContain(String.raw`"a\x1b[2J\xff": new set`);
  expect(plain.text).not.toContain("secret");
  const { text } = await ferrite("history", "--since", since, "--values");
  expect(text).toContain('"secret value"');
  expect(text).not.toContain("the-password");
  expect((await history())[0]["keys"][0].key).toEqual({ base64: key.toString("base64") });
});

it("the history prints only the newest requests and a few keys of each, and counts all", async () => {
  const pairs = Array.from({ length: ROW_KEYS_MAX + 1 }, (_, at) => `k${at} v`);
  await ask("SET a 1", "SET b 1", "SET c 1", `MSET ${pairs.join(" ")}`);
  const { total, requests } = JSON.parse(
    (await ferrite("history", "--json", "--since", since, "--limit", "1")).text,
  );
  expect([total, requests.length, requests[0].key_count, requests[0].keys.length]).toEqual([
    4,
    1,
    ROW_KEYS_MAX + 1,
    ROW_KEYS_MAX,
  ]);
});

it("an undo restores values, expiry times and consumer groups, deletes new keys, and can be undone", async () => {
  await ask(
    "SET s v PXAT 99999999999999",
    "HSET h a 1 b 2",
    "HPEXPIREAT h 99999999999999 FIELDS 1 a",
    "XADD x 1-1 f v",
  );
  await ask("XGROUP CREATE x g 0", "XREADGROUP GROUP g c STREAMS x >", "SELECT 3", "SADD set a");
  const state = () =>
    ask(
      "GET s",
      "PEXPIRETIME s",
      "HPEXPIRETIME h FIELDS 2 a b",
      "DUMP x",
      "EXISTS new",
      "SELECT 3",
      "SMEMBERS set",
    );
  const before = await state();
  await asBatch("MULTI", "FLUSHALL", "SET new 1", "EXEC");
  await ask("SET later 1");
  const damaged = await state();
  const id = await lastRequest("--by", "batch");
  const dry = await ferrite("undo", id, "--dry-run");
  expect(dry.text).toContain('to restore: "set" in database 3');
  expect(await state()).toEqual(damaged);
  expect(await ferrite("undo", id)).toMatchObject({
    code: 0,
    text: expect.stringContaining("5 keys: 4 restored, 1 deleted"),
  });
  expect([await state(), await ask("GET later")]).toEqual([before, ["1"]]);
  expect((await history()).at(-1)!["command"]).toBe(`undo ${id}`);
  expect(JSON.stringify(await ask("FERRITE.AUDIT SINCE 0 COUNT 1000"))).toContain(
    "ferrite.import|undo",
  );
  expect((await ferrite("undo", await lastRequest())).code).toBe(0);
  expect(await state()).toEqual(damaged);
});

const LARGE = Array.from({ length: 6000 }, (_, at) => String(at).padEnd(100, "."));

it.each([
  ["a list", [["RPUSH", "k", ...LARGE]], "LRANGE k 0 -1"],
  [
    "a hash",
    [
      ["HSET", "k", ...LARGE],
      ["HPEXPIREAT", "k", "99999999999999", "FIELDS", "1", LARGE[0]],
    ],
    `HPEXPIRETIME k FIELDS 2 ${LARGE[0]} ${LARGE[2]}`,
  ],
  [
    "a stream",
    [
      ...LARGE.map((text, at) => ["XADD", "k", `1-${at + 1}`, "f", text]),
      "XGROUP CREATE k g 0",
      "XREADGROUP GROUP g c COUNT 9 STREAMS k >",
      "XDEL k 1-2 1-70",
    ],
    "XINFO STREAM k FULL COUNT 0",
  ],
  [
    "a vector set",
    LARGE.map((text, at) => ["VADD", "k", "VALUES", "3", "0.3", `${at / 7}`, "-1.7", text]),
    `VEMB k ${LARGE[33]} RAW`,
  ],
])("an undo brings back %s that is too large for one request", async (_, writes, read) => {
  await ask(...writes, "PEXPIREAT k 99999999999999");
  const before = await ask(read, "PEXPIRETIME k", "KEYS *");
  await ask("DEL k");
  expect((await ferrite("undo", await lastRequest())).code).toBe(0);
  expect(await ask(read, "PEXPIRETIME k", "KEYS *")).toEqual(before);
  expect((await history()).at(-1)).toMatchObject({ key_count: 1 });
});

it("a key that has changed again is left alone until --overwrite, but one that has only expired returns", async () => {
  await ask("MSET a 1 b 2 c 3");
  await asBatch("MULTI", "DEL a b", "PEXPIRE c 1", "EXEC");
  const id = await lastRequest("--by", "batch");
  await ask("SET a later");
  await vi.waitFor(async () => expect(await ask("DBSIZE")).toEqual([1]), { timeout: 20_000 });
  const { code, text } = await ferrite("undo", id);
  expect([code, await ask("MGET a b c")]).toEqual([2, [["later", "2", "3"]]]);
  expect(text).toMatch(/^left alone: "a", changed again in \S+ \(SET by default at /);
  expect((await ferrite("undo", id, "--overwrite")).text).toMatch(
    /^restored: "a", changed again.*1 restored, 2 already as before$/s,
  );
  expect(await ask("MGET a b c")).toEqual([["1", "2", "3"]]);
});

it.each([
  ["a write", "XADD k 2-1 f v"],
  ["an acknowledgement", "XACK k g 1-1"],
])("an undo does not overwrite %s that arrives just before its own write", async (_, later) => {
  await ask(
    "XADD k 1-1 f v",
    "XGROUP CREATE k g 0",
    "XREADGROUP GROUP g c STREAMS k >",
    "SET other 1",
  );
  await ask("MULTI", "XDEL k 1-1", "DEL other", "EXEC");
  const id = await lastRequest();
  vi.spyOn(ImportChannel.prototype, "apply").mockImplementationOnce(async function (
    this: ImportChannel,
    ...request
  ) {
    await ask(later);
    await this.apply(...request);
  });
  expect((await ferrite("undo", id)).text).toContain("1 restored, 1 left alone");
  expect(await ask("XRANGE k 1 1", "GET other")).toEqual([[], "1"]);
});

it("a key that the cluster refuses is listed, and the other keys return", async () => {
  await ask(["SET", "large", "v".repeat(8_000_000)], "SET small 1", "DEL large small");
  const id = await lastRequest();
  const [[, workLimit]] = (await ask("CONFIG GET request-work-limit")) as string[][];
  await ask("CONFIG SET request-work-limit 1");
  const { code, text } = await ferrite("undo", id).finally(() =>
    ask(`CONFIG SET request-work-limit ${workLimit}`),
  );
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/^refused: "large", .*1 restored, 1 refused$/s),
  ]);
});

it("an undo keeps a consumer that has never read inactive, matches the empty key, and reports a hash whose fields have expired", async () => {
  await ask("XGROUP CREATE x g $ MKSTREAM", "XGROUP CREATECONSUMER x g idle", ["SET", "", "1"]);
  await ask("MULTI", "HSETEX h PX 300 FIELDS 1 f v", "EXEC", ["DEL", "x", "", "h"]);
  const before = await lastRequest();
  await pause(300);
  expect((await ferrite("undo", before, "--match", "*")).text).toMatch(
    / 2 restored(, 1 absent because the earlier value has expired)?$/,
  );
  expect(await ask("XINFO CONSUMERS x g", ["GET", ""])).toEqual([
    [expect.arrayContaining(["inactive", -1])],
    "1",
  ]);
});

it("an undo brings back a list that is larger than maxmemory", async () => {
  const tiered = await OneNode.start(() =>
    Promise.resolve({ maxmemory: "16mb", maxdisk: "200mb" }),
  );
  onTestFinished(() => tiered.stop());
  const elements = Array.from({ length: 24_000 }, (_, at) => String(at).padEnd(1000, "."));
  for (let at = 0; at < elements.length; at += 500)
    await askNode(tiered.port, ["RPUSH", "list", ...elements.slice(at, at + 500)]);
  const time = await now();
  await askNode(tiered.port, ["DEL", "list"]);
  expect(
    await tiered.run(["undo", "--since", time, "--match", "list", "--port", tiered.port]),
  ).toMatchObject({ code: 0, errors: "" });
  expect(await askNode(tiered.port, ["LLEN", "list"], ["LINDEX", "list", "12345"])).toEqual([
    elements.length,
    elements[12_345],
  ]);
});

it("an undo writes nothing that its temporary file has corrupted", async () => {
  await ask("SET k right", "DEL k");
  const id = await lastRequest();
  vi.spyOn(Spool.prototype, "readAt").mockReturnValue(Buffer.from("wrong"));
  expect(await ferrite("undo", id)).toMatchObject({
    code: 1,
    errors: expect.stringContaining("is corrupt"),
  });
  expect(await ask("GET k")).toEqual([null]);
});

it("an interrupted undo can be repeated", async () => {
  const keys = Array.from({ length: 5000 }, (_, at) => `k${at}`);
  await ask(["MSET", ...keys.flatMap((key) => [key, key])], ["DEL", ...keys]);
  const id = await lastRequest();
  const apply = vi.spyOn(ImportChannel.prototype, "apply");
  apply.mockImplementationOnce(async function (this: ImportChannel, ...request) {
    await this.apply(...request);
    apply.mockRejectedValueOnce(new CliError("unreachable", "the node is gone"));
  });
  expect(await ferrite("undo", id)).toMatchObject({
    code: 1,
    errors: expect.stringContaining("of 5000 keys are done"),
  });
  expect(await ferrite("undo", id)).toMatchObject({
    code: 0,
    text: expect.stringMatching(/^request .* restored, \d+ already as before$/),
  });
  expect(await ask(["MGET", ...keys])).toEqual([keys]);
});

it("--since reverts a user's requests, or brings back deleted keys", async () => {
  await ask("MSET c:1 1 c:2 2 c:3 3 other 4");
  const time = await now();
  await ask("SET c:1 good");
  await asBatch("SET c:1 bad", "SET c:1 worse", "DEL c:2 other");
  await ask("SET c:3 good");
  const values = async () => (await ask("MGET c:1 c:2 c:3 other"))[0];
  expect((await ferrite("undo", "--since", time, "--match", "c:*")).code).toBe(2);
  expect(await values()).toEqual(["worse", "2", "good", null]);
  expect((await ferrite("undo", "--since", time, "--by", "batch")).code).toBe(0);
  expect(await values()).toEqual(["good", "2", "good", "4"]);
  expect((await ferrite("undo", "--since", time, "--match", "c:*", "--overwrite")).code).toBe(0);
  expect(await values()).toEqual(["1", "2", "3", "4"]);
});

it("show prints the value of an earlier time, and fails for a key that did not exist then", async () => {
  await ask(["HSET", "h", "name", "Zoë\n"], "HPEXPIREAT h 4102444800000 FIELDS 1 name");
  const time = await now();
  await ask("DEL h");
  expect((await ferrite("show", "h", "--at", time)).text).toBe(
    `"h" at ${time}: hash\n"name" "Zoë\\x0a" expires 2100-01-01T00:00:00.000Z`,
  );
  expect(JSON.parse((await ferrite("show", "h", "--at", time, "--json")).text).items[0].value).toBe(
    "Zoë\n",
  );
  expect(await ferrite("show", "h", "--at", since)).toMatchObject({
    code: 1,
    errors: expect.stringContaining("did not exist"),
  });
  expect((await ferrite("show", "h", "--at", "2999-01-01")).errors).toContain(
    "the history ends at",
  );
});

it("the commands need the permissions of a backup, and an undo also those to write", async () => {
  await ask(
    "ACL SETUSER reader on nopass %R~* +ferrite.backup +ping",
    "ACL SETUSER narrow on nopass ~k +@all",
    "SET k 1",
    "DEL k",
  );
  const id = await lastRequest();
  const as = (user: string, ...words: string[]) =>
    node.run([...words, "--port", node.port, "--user", user], {
      environment: { FERRITE_PASSWORD: "x" },
    });
  expect((await as("reader", "undo", id, "--dry-run")).code).toBe(0);
  for (const refused of [await as("narrow", "history"), await as("reader", "undo", id)])
    expect(refused).toMatchObject({ code: 1, errors: expect.stringContaining("permission") });
  await ask("ACL SETUSER reader ~k +@write");
  expect((await as("reader", "undo", id)).errors).toBe("");
  expect(await ask("GET k")).toEqual(["1"]);
});

it.each([
  [["undo"], "name a request"],
  [["undo", "--since", "1h"], "name a request"],
  [["undo", "7", "--by", "batch"], "cannot be combined"],
  [["undo", "x"], "such as 48211.3"],
  [["undo", "99999999"], "no request 99999999 has changed"],
  [["history", "--since", "noon"], "a local time like 14:02"],
  [["undo", "--since", "2001-01-01", "--match", "*", "--overwrite"], "the cluster was founded at"],
  [["history", "--offline"], "--offline needs --archive"],
  [["history", "--archive", "/nonexistent/"], "is empty or does not exist"],
])("ferrite %j is refused", async (words, advice) => {
  expect(await ferrite(...words)).toMatchObject({
    code: 1,
    errors: expect.stringContaining(advice),
  });
});

it("the history continues in the archive if the nodes discard their log during the replay", async () => {
  const folder = join(node.directory, "archive/");
  const world = new FakeWorld();
  const archiving = run(["backup", folder, "--archive", "1s", "--port", node.port], world);
  onTestFinished(async () => {
    world.fakeProcess.emit("SIGINT");
    await archiving;
  });
  await vi.waitFor(() => expect(world.output).toContain("keys"), { timeout: 60_000 });
  const partCount = () => readdirSync(folder).length;
  const foundingOf = Reflect.get(Archive.prototype, "foundingOf");
  vi.spyOn(LiveLog.prototype, "entriesAfter").mockResolvedValue(null);
  vi.spyOn(Archive.prototype, "foundingOf").mockImplementationOnce(async function (
    this: Archive,
    group,
  ) {
    await ask("SET late 1");
    // The archiver stores a part every second.
    for (let count = -1; count !== partCount(); await pause(2500)) count = partCount();
    return foundingOf.call(this, group);
  });
  expect(await history("late", "--archive", folder)).toMatchObject([{ command: "SET" }]);
});

it("a time of day means its last occurrence", () => {
  vi.spyOn(Date, "now").mockReturnValue(new Date(2026, 2, 1, 9, 0).getTime());
  expect(["8:30", "14:02:05"].map((text) => readTime(text))).toEqual(
    [new Date(2026, 2, 1, 8, 30), new Date(2026, 1, 28, 14, 2, 5)].map(Number),
  );
  expect(() => readTime("9:10")).toThrow("still ahead");
});
