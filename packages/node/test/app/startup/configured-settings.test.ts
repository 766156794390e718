/** Tests how edits to a single node's configuration file change the cluster-wide settings and users at the next start. */
import { createHash } from "node:crypto";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { readConfigFile } from "../../../src/config/file/read-config-file.ts";
import { parseConfig } from "../../../src/config/index.ts";
import { SETTINGS } from "../../../src/config/schema.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";
import { collectingLogger } from "../../server/redis/support/test-logger.ts";

let directory: string;
let node: NodeHandle | null = null;
let client: RawClient;
let warnings: string[] = [];
/** The memory limit of the node's container. */
let memoryLimitBytes: number | undefined;
/** The memory of the node's machine. */
let memoryShareBytes: number | undefined;

beforeEach(() => {
  memoryLimitBytes = undefined;
  memoryShareBytes = undefined;
  directory = mkdtempSync(join(tmpdir(), "ferrite-first-settings-"));
});

afterEach(async () => {
  client.destroy();
  await node?.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function start(...lines: readonly string[]): Promise<void> {
  client?.destroy();
  await node?.stop();
  const path = join(directory, "redis.conf");
  // Turn off disk stall detection, because a stall on a busy machine would log a warning that these tests do not expect.
  const quiet = "disk-stall-timeout-ms 0";
  const ports = [
    "port auto",
    "http-port no",
    "bind 127.0.0.1",
    `dir ${join(directory, "data")}`,
    "password-hash-iterations 1000",
    quiet,
  ];
  writeFileSync(path, [...ports, ...lines, ""].join("\n"));
  const host = {
    hostname: "alone",
    workingDirectory: directory,
    isTerminal: false,
    memoryLimitBytes,
    memoryShareBytes,
  };
  warnings = [];
  const { config } = parseConfig({ file: readConfigFile(path, host) }, host);
  node = await startNode({ config, logger: collectingLogger(warnings) as never });
  client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
}

/** Returns the logged warnings, except event loop stall warnings, which a busy machine can cause at any time. */
function aboutSettings(): readonly string[] {
  return warnings.filter((text) => !text.startsWith("the event loop stalled"));
}

async function setting(name: string): Promise<string> {
  const reply = await client.ask("CONFIG", "GET", name);
  return reply.split("\r\n")[4];
}

/** Returns which of the passwords the user can log in with. */
async function validPasswords(user: string, ...passwords: readonly string[]): Promise<string[]> {
  const valid = [];
  for (const password of passwords)
    if ((await client.ask("AUTH", user, password)) === "+OK\r\n") valid.push(password);
  return valid;
}

function writeAclFile(users: Record<string, string>): string {
  const path = join(directory, "users.acl");
  const lines = Object.entries(users).map(
    ([name, password]) =>
      `user ${name} on #${createHash("sha256").update(password).digest("hex")} ~* +@all`,
  );
  writeFileSync(path, ["user default on nopass ~* &* +@all", ...lines].join("\n"), { mode: 0o600 });
  return `aclfile ${path}`;
}

it("a restart with an unchanged configuration file keeps a value from CONFIG SET, and warns that the value differs from the file", async () => {
  const lines = ["hash-max-ziplist-entries 7", "maxmemory-policy allkeys-lru"];
  await start(...lines);
  expect(await setting("hash-max-listpack-entries")).toBe("7");
  expect(await setting("maxmemory-policy")).toBe("allkeys-lru");
  expect(aboutSettings()).toEqual([]);
  const changes = ["stream-node-max-bytes", "1kb", "maxmemory-policy", "VOLATILE-TTL"];
  expect(await client.ask("CONFIG", "SET", ...changes)).toBe("+OK\r\n");
  expect(await client.ask("CONFIG", "SET", "maxmemory-policy", "none")).toMatch(
    /^-ERR CONFIG SET failed .*must be one of the following: volatile-lru, /,
  );
  await start(...lines);
  expect(await setting("hash-max-ziplist-entries")).toBe("7");
  expect(await setting("stream-node-max-bytes")).toBe("1024");
  expect(await client.ask("INFO", "memory")).toContain("maxmemory_policy:volatile-ttl");
  expect(warnings.join()).toContain("a cluster-wide setting differs");
  expect(await client.ask("CONFIG", "REWRITE")).toBe("+OK\r\n");
  expect(readFileSync(join(directory, "redis.conf"), "utf8")).toContain(
    "maxmemory-policy volatile-ttl",
  );
});

/** The limit that the node enforces, in bytes. */
async function enforcedLimit(): Promise<number> {
  return Number(/^maxmemory:(\d+)/m.exec(await client.ask("INFO", "memory"))![1]);
}

it("maxmemory follows the file until CONFIG SET changes it, and then survives restarts until the file is edited", async () => {
  await start("maxmemory 10m");
  await start("maxmemory 20m");
  expect(await enforcedLimit()).toBe(20e6);
  expect(await client.ask("CONFIG", "SET", "maxmemory", "30m")).toBe("+OK\r\n");
  await start("maxmemory 20m");
  expect([await setting("maxmemory"), await enforcedLimit()]).toEqual(["30000000", 30e6]);
  expect(warnings.join()).toContain("a cluster-wide setting differs");
  await start("maxmemory 40m");
  expect([await setting("maxmemory"), await enforcedLimit()]).toEqual(["40000000", 40e6]);
});

it("resizing a container does not replace the cluster's maxmemory by the new default", async () => {
  memoryLimitBytes = 100e6;
  await start();
  expect(await client.ask("CONFIG", "SET", "maxmemory", "80m")).toBe("+OK\r\n");
  memoryLimitBytes = 120e6;
  await start();
  expect(await setting("maxmemory")).toBe("80000000");
});

it("a node neither enforces nor saves a maxmemory above its memory", async () => {
  await start("maxmemory 10m");
  const tooMuch = String(2 * totalmem());
  for (const value of [tooMuch, "0"]) {
    expect(await client.ask("CONFIG", "SET", "maxmemory", value)).toBe("+OK\r\n");
    expect(await setting("maxmemory")).toBe(value);
    expect(await enforcedLimit()).toBeGreaterThan(10e6);
    expect(await enforcedLimit()).toBeLessThan(totalmem());
    expect(await client.ask("CONFIG", "REWRITE")).toBe("+OK\r\n");
    const saved = /^maxmemory (.*)/m.exec(readFileSync(join(directory, "redis.conf"), "utf8"))![1];
    expect(SETTINGS.maxMemoryBytes.kind.parse(saved)).toEqual({
      ok: true,
      value: await enforcedLimit(),
    });
  }
  expect(warnings.join()).toContain("does not fit into this node's memory");
});

/** Stores 100 keys with 10 MB. */
async function fill(): Promise<void> {
  for (let key = 0; key < 100; key++) await client.ask("SETRANGE", `k${key}`, "99999", "x");
}

async function expectTieredWithoutEviction(): Promise<void> {
  await expect
    .poll(() => client.ask("INFO", "tiering"), { timeout: 30_000 })
    .toMatch(/cold_keys:[1-9]/);
  expect(await client.ask("DBSIZE")).toBe(":100\r\n");
}

it.each(["noeviction", "allkeys-lru"])(
  "a node that holds more than fits into its machine keeps all keys and refuses to grow (%s)",
  async (policy) => {
    await start(`maxmemory-policy ${policy}`);
    await fill();
    memoryShareBytes = 16e6;
    await start(`maxmemory-policy ${policy}`);
    for (const command of [["PING"], ["CONFIG", "SET", "maxmemory", "0"], ["CONFIG", "REWRITE"]]) {
      expect(await client.ask(...command)).toMatch(/^\+/);
      expect(await enforcedLimit()).toBe(4e6);
      expect(await client.ask("SET", "more", "x")).toMatch(/^-OOM /);
      expect(await client.ask("DEL", "missing")).toBe(":0\r\n");
      expect(await client.ask("DBSIZE")).toBe(":100\r\n");
    }
    expect(readFileSync(join(directory, "redis.conf"), "utf8")).not.toMatch(/^maxmemory [1-9]/m);
    expect(await client.ask("CONFIG", "SET", "maxmemory", "20m")).toBe("+OK\r\n");
    expect(await client.ask("SET", "more", "x")).toBe("+OK\r\n");
  },
);

it("maxdisk moves values to disk at the limit that follows from the machine's memory", async () => {
  memoryShareBytes = 16e6;
  await start("maxdisk 1gb");
  await fill();
  await expectTieredWithoutEviction();
});

it("a cache that restarts with a lower maxmemory and a disk quota evicts no key", async () => {
  await start("maxmemory 64mb", "maxmemory-policy allkeys-lru");
  await fill();
  await start("maxmemory 4mb", "maxmemory-policy allkeys-lru", "maxdisk 1gb");
  await expectTieredWithoutEviction();
});

it("a cache that restarts with a lower maxmemory and no disk quota evicts keys", async () => {
  await start("maxmemory 64mb", "maxmemory-policy allkeys-lru");
  await fill();
  await start("maxmemory 4mb", "maxmemory-policy allkeys-lru");
  await expect.poll(() => client.ask("DBSIZE"), { timeout: 30_000 }).toMatch(/^:[1-4]\d\r/);
});

it.each(["maxmemory 4mb maxdisk 1gb", "maxdisk 1gb maxmemory 4mb"])(
  "CONFIG SET %s evicts no key of a cache",
  async (pairs) => {
    await start("maxmemory-policy allkeys-lru");
    await fill();
    expect(await client.ask("CONFIG", "SET", ...pairs.split(" "))).toBe("+OK\r\n");
    await expectTieredWithoutEviction();
  },
);

it("a restart applies an edited eviction policy and disk quota together, so that no key is evicted", async () => {
  await start("maxmemory 64mb");
  for (let key = 0; key < 100; key++) await client.ask("SETRANGE", `k${key}`, "99999", "x");
  await start("maxmemory 4mb", "maxmemory-policy allkeys-lru", "maxdisk 1gb");
  await expect
    .poll(() => client.ask("INFO", "tiering"), { timeout: 30_000 })
    .toMatch(/cold_keys:[1-9]/);
  expect(await client.ask("DBSIZE")).toBe(":100\r\n");
});

it("a restart applies only the settings that were changed, added or removed in the configuration file since the last start", async () => {
  await start("hash-max-listpack-entries 7", "set-max-intset-entries 9");
  await client.ask(
    "CONFIG",
    "SET",
    "stream-node-max-bytes",
    "1kb",
    "notify-keyspace-events",
    "KEA",
  );
  await start(
    "hash-max-listpack-entries 8",
    "maxmemory-policy allkeys-lfu",
    "notify-keyspace-events Ex",
    "default-read-consistency session",
    "acl-new-commands deny",
  );
  expect(await setting("hash-max-listpack-entries")).toBe("8");
  expect(await setting("maxmemory-policy")).toBe("allkeys-lfu");
  expect(await setting("set-max-intset-entries")).toBe("512");
  expect(await setting("notify-keyspace-events")).toBe("xE");
  expect(await setting("default-read-consistency")).toBe("session");
  expect(await setting("acl-new-commands")).toBe("deny");
  expect(await setting("stream-node-max-bytes")).toBe("1024");
  expect(aboutSettings()).toEqual([]);
});

it("a changed requirepass line is applied at one restart only and is not recorded in plain text, and removing the line does not remove the password", async () => {
  const all = ["leaked", "replaced", "rotated"];
  await start("requirepass leaked");
  await start("requirepass replaced");
  expect(await validPasswords("default", ...all)).toEqual(["replaced"]);
  expect(readFileSync(join(directory, "data/applied-config.json"), "utf8")).not.toContain(
    "replaced",
  );
  await client.ask("CONFIG", "SET", "requirepass", "rotated");
  await start("requirepass replaced");
  expect(await validPasswords("default", ...all)).toEqual(["rotated"]);
  await start();
  expect(await client.ask("GET", "k")).toMatch(/^-NOAUTH /);
});

it.each([true, false])(
  "a restart enforces a requirepass that was added to the configuration file (the record of the last start, applied-config.json, exists: %s)",
  async (isRecorded) => {
    await start();
    await client.ask("ACL", "SETUSER", "other");
    await client.ask("ACL", "SAVE");
    if (!isRecorded) rmSync(join(directory, "data/applied-config.json"));
    await start("requirepass added");
    expect(await client.ask("GET", "k")).toMatch(/^-NOAUTH /);
    expect(await validPasswords("default", "added")).toEqual(["added"]);
  },
);

it("a restart without applied-config.json, the record of the last start, does not restore the file's old password after CONFIG SET has changed the password", async () => {
  await start("requirepass leaked");
  await client.ask("AUTH", "leaked");
  await client.ask("CONFIG", "SET", "requirepass", "rotated");
  rmSync(join(directory, "data/applied-config.json"));
  await start("requirepass leaked");
  expect(await validPasswords("default", "leaked", "rotated")).toEqual(["rotated"]);
});

it.each([
  [
    "user lines",
    (users: Record<string, string>) =>
      Object.entries(users).map(([name, password]) => `user ${name} on >${password} ~* +@all`),
  ],
  ["aclfile", (users: Record<string, string>) => [writeAclFile(users)]],
])(
  "a restart applies only the user definitions that were changed, added or removed in the %s",
  async (_name, lines) => {
    await start(...lines({ edited: "old", removed: "old", rotated: "old" }));
    await client.ask("ACL", "SETUSER", "rotated", "resetpass", ">new");
    await client.ask("ACL", "SETUSER", "created", "on", ">new");
    await start(...lines({ edited: "new", added: "new", rotated: "old" }));
    for (const user of ["edited", "added", "rotated", "created"])
      expect(await validPasswords(user, "old", "new"), user).toEqual(["new"]);
    expect(await validPasswords("removed", "old")).toEqual([]);
    await start();
    expect(await validPasswords("edited", "new")).toEqual(["new"]);
  },
);

it("a restart that applies an edited aclfile does not warn that the file differs from the cluster's users", async () => {
  await start(writeAclFile({ edited: "old" }));
  await start(writeAclFile({ edited: "new", added: "new" }));
  await client.ask("AUTH", "added", "new");
  await client.ask("AUTH", "edited", "new");
  expect(aboutSettings()).toEqual([]);
});

it.each(["SAVE", "LOAD"])(
  "a restart does not restore a user that was deleted after ACL %s, although the aclfile still lists that user",
  async (command) => {
    const line = writeAclFile({});
    await start(line);
    if (command === "LOAD") writeAclFile({ former: "secret" });
    else await client.ask("ACL", "SETUSER", "former", "on", ">secret");
    expect(await client.ask("ACL", command)).toBe("+OK\r\n");
    expect(await client.ask("ACL", "DELUSER", "former")).toBe(":1\r\n");
    await start(line);
    expect(await validPasswords("former", "secret")).toEqual([]);
  },
);

it("a restart applies nothing if an applied-config.json in format 1 shows that the configuration file is unchanged", async () => {
  await start("requirepass rotated");
  const recorded = join(import.meta.dirname, "recorded-applied-config.json");
  copyFileSync(recorded, join(directory, "data/applied-config.json"));
  await start(
    "requirepass recorded",
    "maxmemory-policy allkeys-lru",
    "user app on >recorded ~* +@all",
  );
  expect(await validPasswords("app", "recorded")).toEqual([]);
  expect(await validPasswords("default", "recorded", "rotated")).toEqual(["rotated"]);
  expect(await setting("maxmemory-policy")).toBe("noeviction");
});
