/** Tests access control across several components, on a single running node. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { storedPassword } from "../../security/authentication/support/stored-password.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";
import { until } from "../../server/redis/support/until.ts";

let directory: string;
const running: NodeHandle[] = [];
const clients: RawClient[] = [];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-node-access-"));
});

afterEach(async () => {
  for (const client of clients.splice(0)) client.destroy();
  for (const node of running.splice(0)) await node.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** Starts a node with `settings`. A null value leaves that setting at its default. */
async function start(settings: Readonly<Record<string, string | null>> = {}): Promise<NodeHandle> {
  const given = {
    dir: join(directory, "data"),
    port: "0",
    "http-port": "no",
    bind: "127.0.0.1",
    "password-hash-iterations": "1000",
    ...settings,
  };
  const flags = Object.entries(given).flatMap(([name, value]) =>
    value === null ? [] : [{ name, value, flag: `--${name}` }],
  );
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  const node = await startNode({ config: parseConfig({ flags }, host).config });
  running.push(node);
  return node;
}

async function connect(node: NodeHandle): Promise<RawClient> {
  const client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
  clients.push(client);
  return client;
}

describe("a single running node", () => {
  it("requires the password from requirepass, and uses the new password after a restart with a changed requirepass", async () => {
    const first = await start({ requirepass: "one" });
    const client = await connect(first);
    expect(await client.ask("GET", "a")).toBe("-NOAUTH Authentication required.\r\n");
    expect(await client.ask("AUTH", "one")).toBe("+OK\r\n");
    await first.stop();
    running.length = 0;
    const second = await connect(await start({ requirepass: "two" }));
    expect(await second.ask("AUTH", "one")).toMatch(/^-WRONGPASS/);
    expect(await second.ask("AUTH", "two")).toBe("+OK\r\n");
  });

  it("refuses to start with an invalid ACL file, and names the invalid line (D6, F64)", async () => {
    const file = join(directory, "users.conf");
    writeFileSync(file, "user default on nopass ~* &* +@all\nuser bob on +@nonsense\n", {
      mode: 0o600,
    });
    await expect(start({ aclfile: file })).rejects.toThrow(`${file}:2: '+@nonsense'`);
  });

  it("saves its ACL file automatically with acl-auto-save (F61)", async () => {
    const client = await connect(await start({ "acl-auto-save": "yes" }));
    expect(await client.ask("ACL", "SETUSER", "alice", "on", ">pw", "+get")).toBe("+OK\r\n");
    const file = join(directory, "data", "acl.conf");
    const saved = (): boolean => {
      try {
        return readFileSync(file, "utf8").includes("user alice on #pbkdf2-sha256$1000$");
      } catch {
        return false;
      }
    };
    await until(saved);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await client.ask("CONFIG", "SET", "acl-auto-save", "no")).toBe("+OK\r\n");
    expect(await client.ask("ACL", "DELUSER", "alice")).toBe(":1\r\n");
    expect(saved()).toBe(true);
  });

  it("listens on a Unix socket that only its owner may use", async () => {
    const path = join(directory, "ferrite.sock");
    await start({ unixsocket: path });
    const client = await RawClient.connectTo(path);
    clients.push(client);
    expect(await client.ask("PING")).toBe("+PONG\r\n");
    expect(await client.ask("CLIENT", "LIST")).toContain(`addr=${path}:0`);
    expect(statSync(path).mode & 0o777).toBe(0o700);
  });

  it("disconnects a client that does not authenticate within auth-timeout-ms, but keeps an authenticated client (S23)", async () => {
    const node = await start({ requirepass: "one", "auth-timeout-ms": "3000" });
    const silent = await connect(node);
    const known = await connect(node);
    expect(await known.ask("AUTH", "one")).toBe("+OK\r\n");
    await silent.closed;
    expect(await known.ask("PING")).toBe("+PONG\r\n");
  });

  it("upgrades a password hash with 100,000 iterations to the default of 600,000 when the user logs in", async () => {
    const client = await connect(await start({ "password-hash-iterations": null }));
    const before = storedPassword("one", 100_000);
    expect(await client.ask("ACL", "SETUSER", "alice", "on", `#${before}`)).toBe("+OK\r\n");
    const watcher = await connect(running[0]);
    expect(await client.ask("AUTH", "alice", "one")).toBe("+OK\r\n");
    let list = "";
    while (!list.includes("#pbkdf2-sha256$600000$")) {
      list = await watcher.ask("ACL", "LIST");
      await setTimeout(10);
    }
    expect(list).not.toContain(before);
  });

  it("rehashes a password at login after password-hash-iterations was raised", async () => {
    const client = await connect(await start({ requirepass: "one" }));
    expect(await client.ask("AUTH", "one")).toBe("+OK\r\n");
    expect(await client.ask("ACL", "LIST")).toContain("#pbkdf2-sha256$1000$");
    await client.ask("CONFIG", "SET", "password-hash-iterations", "2000");
    expect(await client.ask("AUTH", "one")).toBe("+OK\r\n");
    // Poll for the new hash, because the hashing thread rehashes in the background when it is idle.
    let list = "";
    while (!list.includes("$2000$")) {
      list = await client.ask("ACL", "LIST");
      await setTimeout(10);
    }
    expect(list).toContain("#pbkdf2-sha256$2000$");
    expect(list).not.toContain("$1000$");
    expect(await client.ask("AUTH", "one")).toBe("+OK\r\n");
  });
});

describe("acl-new-commands (S10)", () => {
  it("keeps a value from CONFIG SET across a restart, and the value deny does not block existing commands", async () => {
    const first = await start();
    const client = await connect(first);
    const shown = "*2\r\n$16\r\nacl-new-commands\r\n$4\r\ndeny\r\n";
    expect(await client.ask("CONFIG", "SET", "acl-new-commands", "deny")).toBe("+OK\r\n");
    expect(await client.ask("CONFIG", "GET", "acl-new-commands")).toBe(shown);
    expect(await client.ask("GET", "a")).toBe("$-1\r\n");
    await first.stop();
    running.length = 0;
    const second = await connect(await start());
    expect(await second.ask("CONFIG", "GET", "acl-new-commands")).toBe(shown);
    expect(await second.ask("ACL", "SETUSER", "alice", "on", "nopass", "+@all", "~*")).toBe(
      "+OK\r\n",
    );
    await second.ask("AUTH", "alice", "x");
    expect(await second.ask("SET", "a", "1")).toBe("+OK\r\n");
  });

  it("takes its value from the node's configuration until CONFIG SET changes the value", async () => {
    const client = await connect(await start({ "acl-new-commands": "deny" }));
    expect(await client.ask("CONFIG", "GET", "acl-new-commands")).toContain("deny");
    expect(await client.ask("CONFIG", "SET", "acl-new-commands", "allow")).toBe("+OK\r\n");
    expect(await client.ask("CONFIG", "GET", "acl-new-commands")).toContain("allow");
  });
});
