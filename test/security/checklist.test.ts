/**
 * Tests the items of the security checklist that a client can check on a single node and that no other test covers. README.md in
 * this folder says how to find the tests of the other items.
 */
import { createHash } from "node:crypto";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { CHILD_ENVIRONMENT } from "../child-environment.ts";
import { FERRITE, TestCluster } from "../e2e/harness/cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { RawClient } from "../e2e/harness/raw-client.ts";
import { RespClient, RespError } from "../e2e/harness/resp-client.ts";
import type { RespValue } from "../e2e/harness/resp-client.ts";

const PASSWORD = "correct horse";
const NO_COMMAND = /^NOPERM User \S+ has no permissions to run the '[a-z|]+' command$/;
const NO_KEY = "NOPERM No permissions to access a key";

let cluster: TestCluster;
let admin: RespClient;
const clients: RespClient[] = [];

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  admin = await RespClient.connect(cluster.nodes[0].port);
});
afterAll(async () => {
  admin.close();
  await cluster.close();
});
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});

async function connect(): Promise<RespClient> {
  const client = await RespClient.connect(cluster.nodes[0].port);
  clients.push(client);
  return client;
}

/** The reply as text. An error has no leading dash. */
function replyText(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : JSON.stringify(reply);
}

async function ask(client: RespClient, ...words: readonly string[]): Promise<string> {
  return replyText(await client.call(...words));
}

/** Returns a connection that is authenticated as a new user with these rules. */
async function userWith(...rules: readonly string[]): Promise<RespClient> {
  expect(await ask(admin, "ACL", "SETUSER", "user", "reset", "on", "nopass", ...rules)).toBe(
    '"OK"',
  );
  const client = await connect();
  expect(await ask(client, "AUTH", "user", "any")).toBe('"OK"');
  return client;
}

describe("Logging in", () => {
  test("without a user name fails with a hint if the default user has no password (F1)", async () => {
    expect(await ask(await connect(), "AUTH", "any")).toBe(
      "ERR AUTH <password> called without any password configured for the default user. " +
        "Are you sure your configuration is correct?",
    );
  });

  test("fails if the client sends the stored hash or a SHA-256 hash in place of the password (D4)", async () => {
    const rules = ["reset", "on", `>${PASSWORD}`, "+@all", "~*"];
    expect(await ask(admin, "ACL", "SETUSER", "stored", ...rules)).toBe('"OK"');
    const line = replyText(await admin.call("ACL", "LIST"));
    const stored = /pbkdf2-sha256\$\d+\$[0-9a-f]+\$([0-9a-f]+)/.exec(line)!;
    const sha256 = createHash("sha256").update(PASSWORD).digest("hex");
    const salt = stored[0].split("$")[2];
    const salted = createHash("sha256").update(Buffer.from(salt, "hex")).update(PASSWORD);
    const client = await connect();
    for (const guess of [stored[0], `#${stored[0]}`, stored[1], sha256, salted.digest("hex")]) {
      expect(await ask(client, "AUTH", "stored", guess)).toMatch(/^WRONGPASS /);
    }
    expect(await ask(client, "AUTH", "stored", PASSWORD)).toBe('"OK"');
    expect(await ask(admin, "ACL", "DELUSER", "stored")).toBe("1");
  });

  test("must succeed before a write in the same pipeline is accepted (F9)", async () => {
    const rules = ["resetpass", `>${PASSWORD}`];
    expect(await ask(admin, "ACL", "SETUSER", "default", ...rules)).toBe('"OK"');
    const client = await connect();
    try {
      const early = client.pipeline([
        ["SET", "early", "1"],
        ["AUTH", "wrong"],
        ["SET", "early", "2"],
        ["AUTH", PASSWORD],
        ["EXISTS", "early"],
        ["SET", "late", "3"],
        ["GET", "late"],
      ]);
      const replies = (await Promise.all(early)).map(replyText);
      expect(replies[0]).toBe("NOAUTH Authentication required.");
      expect(replies[1]).toMatch(/^WRONGPASS /);
      expect(replies.slice(2)).toEqual([replies[0], '"OK"', "0", '"OK"', '"3"']);
    } finally {
      expect(await ask(client, "AUTH", "default", PASSWORD)).toBe('"OK"');
      expect(await ask(client, "ACL", "SETUSER", "default", "nopass")).toBe('"OK"');
    }
  });

  test("is not required of local clients merely because another user has a password (D7)", async () => {
    expect(await ask(admin, "ACL", "SETUSER", "other", "on", `>${PASSWORD}`, "+@all")).toBe('"OK"');
    expect(await ask(await connect(), "ACL", "WHOAMI")).toBe('"default"');
    expect(await ask(admin, "ACL", "DELUSER", "other")).toBe("1");
  });
});

describe("Key permissions", () => {
  beforeAll(async () => {
    expect(await ask(admin, "MSET", "read:a", "1", "write:a", "2", "both:a", "3")).toBe('"OK"');
  });

  test("for COPY require read access to the source and write access to the destination (F34)", async () => {
    const client = await userWith("%R~read:*", "%W~write:*", "+copy");
    expect(await ask(client, "COPY", "read:a", "write:b")).toBe("1");
    expect(await ask(client, "COPY", "write:a", "write:b")).toBe(NO_KEY);
    expect(await ask(client, "COPY", "read:a", "read:b")).toBe(NO_KEY);
    expect(await ask(client, "COPY", "read:a", "other")).toBe(NO_KEY);
  });

  test("for RENAME require read and write access to the source, and write access to the destination (F35)", async () => {
    const client = await userWith("%R~read:*", "%W~write:*", "~both:*", "+rename", "+renamenx");
    expect(await ask(client, "RENAME", "read:a", "write:b")).toBe(NO_KEY);
    expect(await ask(client, "RENAMENX", "write:a", "both:b")).toBe(NO_KEY);
    expect(await ask(client, "RENAME", "both:a", "read:b")).toBe(NO_KEY);
    expect(await ask(client, "RENAME", "both:a", "write:c")).toBe('"OK"');
  });

  test("do not apply to KEYS, SCAN, DBSIZE and RANDOMKEY, which need only the command permission, as in Redis (F38)", async () => {
    const rules = ["~read:*", "+@read"];
    const allowed = await userWith(...rules);
    const commands = [["KEYS", "*"], ["SCAN", "0"], ["DBSIZE"], ["RANDOMKEY"]];
    for (const words of commands) expect(await ask(allowed, ...words)).not.toMatch(/^NOPERM/);
    const denied = await userWith(...rules, "-keys", "-scan", "-dbsize", "-randomkey");
    for (const words of commands) expect(await ask(denied, ...words)).toMatch(NO_COMMAND);
  });

  test("work for users and keys named after JavaScript properties such as __proto__ (S27)", async () => {
    const names = ["__proto__", "constructor", "toString"];
    for (const name of names) {
      const rules = ["reset", "on", "nopass", `~${name}`, "+get", "+set"];
      expect(await ask(admin, "ACL", "SETUSER", name, ...rules)).toBe('"OK"');
      const client = await connect();
      expect(await ask(client, "AUTH", name, "any")).toBe('"OK"');
      expect(await ask(client, "SET", name, "v")).toBe('"OK"');
      expect(await ask(client, "GET", name)).toBe('"v"');
      expect(await ask(client, "GET", "other")).toBe(NO_KEY);
      expect(await ask(client, "ACL", "WHOAMI")).toMatch(NO_COMMAND);
    }
    expect(await ask(admin, "ACL", "DELUSER", ...names)).toBe("3");
  });
});

describe("The default user", () => {
  test("has its rules applied to connections that never authenticate (F45)", async () => {
    const open = await connect();
    expect(await ask(admin, "ACL", "SETUSER", "boss", "on", "nopass", "~*", "&*", "+@all")).toBe(
      '"OK"',
    );
    expect(await ask(admin, "AUTH", "boss", "any")).toBe('"OK"');
    expect(await ask(admin, "ACL", "SETUSER", "default", "-@write", "resetkeys", "~read:*")).toBe(
      '"OK"',
    );
    for (const client of [open, await connect()]) {
      expect(await ask(client, "SET", "read:a", "1")).toMatch(NO_COMMAND);
      expect(await ask(client, "GET", "write:a")).toBe(NO_KEY);
      expect(await ask(client, "GET", "read:a")).toBe('"1"');
    }
    expect(await ask(admin, "ACL", "SETUSER", "default", "~*", "+@all")).toBe('"OK"');
    expect(await ask(open, "SET", "read:a", "1")).toBe('"OK"');
    expect(await ask(admin, "AUTH", "default", "any")).toBe('"OK"');
    expect(await ask(admin, "ACL", "DELUSER", "boss")).toBe("1");
  });
});

describe("An error reply", () => {
  test("names a denied command in lower case, however it was sent (F46)", async () => {
    const client = await userWith("+get");
    expect(await ask(client, "FLUSHALL")).toMatch(
      /^NOPERM User \S+ has no permissions to run the 'flushall' command$/,
    );
    expect(await ask(client, "Client", "LIST")).toMatch(
      /^NOPERM User \S+ has no permissions to run the 'client\|list' command$/,
    );
  });

  test("is a single line, whatever input it echoes (S21)", async () => {
    const evil = "x\r\n+OK\r\n$5\r\nhello";
    const client = await userWith("+@all", "~a");
    const raw = await RawClient.connect(cluster.nodes[0].port);
    const requests = [
      [evil],
      ["CLIENT", evil],
      ["ACL", evil],
      ["ACL", "SETUSER", "user", evil],
      ["ACL", "SETUSER", "user", `(${evil}`],
      ["ACL", "CAT", evil],
      ["ACL", "GETUSER"],
      ["ACL", "DRYRUN", evil, "get", "a"],
      ["ACL", "DRYRUN", "default", evil],
      ["CONFIG", "SET", evil, "1"],
      ["CLIENT", "KILL", "USER", evil],
      ["AUTH", evil, "x"],
      ["HELLO", evil],
      ["HELLO", "3", evil],
    ];
    raw.push(requests.map(encode).join("") + encode(["ECHO", "the end"]));
    await raw.receives("the end");
    // There must be exactly one error line per request. An extra line would mean that the echoed input has injected a reply.
    const lines = raw.received.split("\r\n").slice(0, -3);
    raw.close();
    expect(lines).toHaveLength(requests.length);
    for (const line of lines) expect(line).toMatch(/^-[A-Z]+ [^\r\n]*$/);
    expect(await ask(client, "ACL", "WHOAMI")).toBe('"user"');
  });

  test("is sent for a null argument and closes only that connection, while empty and negative-length requests get no reply (S21)", async () => {
    const raw = await RawClient.connect(cluster.nodes[0].port);
    await raw.send("*0\r\n\r\n   \r\n*-1\r\n");
    for (const byte of encode(["PING"])) await raw.send(byte);
    await raw.receives("+PONG\r\n");
    await raw.send("*1\r\n$-1\r\n");
    await raw.isClosedByServer();
    expect(raw.received).toMatch(/^\+PONG\r\n-ERR Protocol error: [^\r\n]+\r\n$/);
    expect(await ask(await connect(), "PING")).toBe('"PONG"');
  });
});

describe("The HTTP and peer ports", () => {
  test("serve metrics and health checks without authentication, but set no cookie and reveal no ACL rules (D12)", async () => {
    await userWith("~secret-pattern", "+get");
    const { httpPort } = cluster.nodes[0];
    for (const path of ["/metrics", "/health", "/livez", "/readyz"]) {
      const response = await fetch(`http://127.0.0.1:${httpPort}${path}`);
      expect(response.status, path).toBe(200);
      expect(response.headers.get("set-cookie"), path).toBeNull();
      expect(await response.text(), path).not.toMatch(/secret-pattern|nopass/);
    }
  });

  test("never use a default secret: a node with peers refuses to start without peer certificates (D14)", async () => {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-security-"));
    const [port, peerPort, otherPort] = await freePorts(3);
    const flags = ["port", String(port), "peer-port", String(peerPort), "http-port", "no"];
    const settings = ["dir", directory, "peers", `node2=127.0.0.1:${otherPort}`, ...flags];
    const words = settings.flatMap((word, at) =>
      at % 2 === 0 ? ["--set", `${word}=${settings[at + 1]}`] : [],
    );
    const { status, stderr, stdout } = spawnSync(process.execPath, [FERRITE, "start", ...words], {
      encoding: "utf8",
      timeout: 200_000,
      env: CHILD_ENVIRONMENT,
    });
    rmSync(directory, { recursive: true });
    expect(status).not.toBe(0);
    expect(status).not.toBeNull();
    expect(stderr + stdout).toMatch(/peer-tls-cert-file/);
  });
});

function encode(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
}
