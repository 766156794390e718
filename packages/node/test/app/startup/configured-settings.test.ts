/** How the configuration of a single running node changes the cluster-wide settings and users at each start. */
import { createHash } from "node:crypto";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { readConfigFile } from "../../../src/config/file/read-config-file.ts";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";
import { collectingLogger } from "../../server/redis/support/test-logger.ts";

let directory: string;
let node: NodeHandle | null = null;
let client: RawClient;
let warnings: string[] = [];

beforeEach(() => {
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
  // A disk stall would log a warning that has nothing to do with settings.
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
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  warnings = [];
  const { config } = parseConfig({ file: readConfigFile(path, host) }, host);
  node = await startNode({ config, logger: collectingLogger(warnings) as never });
  client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
}

/** The warnings, without those about event loop stalls on a busy machine. */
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

it("keeps a value from CONFIG SET while the configuration is unchanged, and reports the difference", async () => {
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

it("applies only the settings that were changed, added or removed in the configuration since the last start", async () => {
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

it("applies a changed requirepass once, never stores it, and keeps it when the line is removed", async () => {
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
  "enforces a password that is added to the configuration later (last start recorded: %s)",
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

it("does not bring back an old password on a node that has no record of its last start", async () => {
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
])("applies only the users that were changed, added or removed in %s", async (_name, lines) => {
  await start(...lines({ edited: "old", removed: "old", rotated: "old" }));
  await client.ask("ACL", "SETUSER", "rotated", "resetpass", ">new");
  await client.ask("ACL", "SETUSER", "created", "on", ">new");
  await start(...lines({ edited: "new", added: "new", rotated: "old" }));
  for (const user of ["edited", "added", "rotated", "created"])
    expect(await validPasswords(user, "old", "new"), user).toEqual(["new"]);
  expect(await validPasswords("removed", "old")).toEqual([]);
  await start();
  expect(await validPasswords("edited", "new")).toEqual(["new"]);
});

it("reports no difference between the aclfile and the cluster's users after it has applied an edit of the file", async () => {
  await start(writeAclFile({ edited: "old" }));
  await start(writeAclFile({ edited: "new", added: "new" }));
  await client.ask("AUTH", "added", "new");
  await client.ask("AUTH", "edited", "new");
  expect(aboutSettings()).toEqual([]);
});

it.each(["SAVE", "LOAD"])(
  "does not bring back a deleted user from the file of an earlier ACL %s",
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

it("recognizes an unchanged configuration from an applied-config.json of format 1", async () => {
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
