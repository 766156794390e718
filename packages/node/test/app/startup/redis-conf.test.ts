/** The redis.conf directives that are not settings: `user` and `rename-command`. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { readConfigFile } from "../../../src/config/file/read-config-file.ts";
import { parseConfig } from "../../../src/config/parse-config.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";

let directory = "";
const running: NodeHandle[] = [];
const clients: RawClient[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-redis-conf-"));
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.destroy();
  for (const node of running.splice(0)) await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function start(lines: string): Promise<NodeHandle> {
  const path = join(directory, "redis.conf");
  const own = `dir ${directory}/data\nport auto\nhttp-port 0\nbind 127.0.0.1\npassword-hash-iterations 1000\n`;
  writeFileSync(path, own + lines);
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  const node = await startNode({
    config: parseConfig({ file: readConfigFile(path) }, host).config,
  });
  running.push(node);
  return node;
}

async function connect(node: NodeHandle): Promise<RawClient> {
  const client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
  clients.push(client);
  return client;
}

describe("`user` lines in redis.conf", () => {
  it("create a cluster's initial users, while requirepass still sets the default user's password", async () => {
    const client = await connect(
      await start('requirepass main\nuser "sch\u00f6n" on >hush ~shop:* +get +set\n'),
    );
    expect(await client.ask("GET", "a")).toMatch(/^-NOAUTH/);
    expect(await client.ask("AUTH", "sch\u00f6n", "hush")).toBe("+OK\r\n");
    expect(await client.ask("SET", "shop:1", "x")).toBe("+OK\r\n");
    expect(await client.ask("SET", "a", "x")).toMatch(/^-NOPERM/);
    expect(await client.ask("AUTH", "main")).toBe("+OK\r\n");
    const list = await client.ask("ACL", "LIST");
    expect(list).toContain("user default on #pbkdf2");
    expect(list).not.toContain("hush");
  });

  it("grant only the permissions that they list, even to the default user", async () => {
    const client = await connect(await start("user default on nopass +ping +acl|whoami\n"));
    expect(await client.ask("GET", "a")).toMatch(/^-NOPERM/);
    expect(await client.ask("PING")).toBe("+PONG\r\n");
  });

  it.each([
    ["user bob on +@nonsense", /redis\.conf:6: user bob: .*@nonsense/],
    ["user bob on\nuser bob off", /redis\.conf:7: user bob: is defined at .*redis\.conf:6 already/],
    [
      "requirepass x\nuser default on nopass",
      /redis\.conf:7: user default: needs no password here/,
    ],
  ])("make the start fail if they are invalid: %j", async (lines, message) => {
    await expect(start(lines)).rejects.toThrow(message);
  });
});

describe("a missing aclfile", () => {
  it("makes the start fail with an error that gives the path, instead of leaving the node unprotected", async () => {
    await expect(start("aclfile users.acl")).rejects.toThrow(
      `aclfile ${directory}/data/users.acl does not exist`,
    );
  });
});

describe("rename-command", () => {
  it("renames or disables commands for clients, and a renamed write command still works", async () => {
    const node = await start(
      'rename-command FLUSHALL ""\nrename-command SET "Put-It"\nrename-command CONFIG b840\nrename-command EVAL ""\n',
    );
    const client = await connect(node);
    expect(await client.ask("FLUSHALL")).toMatch(/^-ERR unknown command 'FLUSHALL'/);
    expect(await client.ask("SET", "a", "1")).toMatch(/^-ERR unknown command 'SET'/);
    expect(await client.ask("put-IT", "a", "1", "EX", "100")).toBe("+OK\r\n");
    client.write("put-it b inline\r\n");
    expect(await client.reply()).toBe("+OK\r\n");
    expect(await client.ask("GET", "a")).toBe("$1\r\n1\r\n");
    expect(await client.ask("GET", "b")).toBe("$6\r\ninline\r\n");
    expect(await client.ask("CONFIG", "GET", "port")).toMatch(/^-ERR unknown command/);
    expect(await client.ask("B840", "GET", "save")).toBe("*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
  });

  it("also applies to commands called from scripts and functions, including read-only scripts and scripts in transactions", async () => {
    const node = await start(
      'rename-command FLUSHALL ""\nrename-command GET fetch-it\nrename-command EVAL run\n',
    );
    const client = await connect(node);
    const unknown = "-ERR Unknown Redis command called from script";
    const call = "return redis.call(unpack(ARGV))";
    await client.ask("SET", "k", "1");
    for (const command of ["run", "EVAL_RO", "EVAL_RO"]) {
      expect(await client.ask(command, call, "0", "flushAll")).toContain(unknown);
      expect(await client.ask(command, call, "0", "GET", "k")).toContain(unknown);
      expect(await client.ask(command, call, "0", "Fetch-It", "k")).toBe("$1\r\n1\r\n");
    }
    const library = "redis.register_function('f', function() return redis.call('FLUSHALL') end)";
    await client.ask("FUNCTION", "LOAD", `#!lua name=l\n${library}`);
    expect(await client.ask("FCALL", "f", "0")).toContain(unknown);
    await client.ask("WATCH", "k");
    await client.ask("MULTI");
    await client.ask("run", call, "0", "FLUSHALL");
    expect(await client.ask("EXEC")).toContain(`*1\r\n${unknown}`);
    expect(await client.ask("DBSIZE")).toBe(":1\r\n");
  });

  it.each([
    ["rename-command FLUSHAL x", 'no such command (did you mean "flushall"?)'],
    ["rename-command GET set", "another command has its new name"],
    ["rename-command CONFIG|GET x", "only a top-level command can be renamed"],
  ])("makes the start fail if the directive is invalid: %s", async (line, message) => {
    await expect(start(line)).rejects.toThrow(message);
  });
});
