import { describe, expect, it } from "vitest";
import { WAITING_INPUT_BYTES_MAX } from "../../../src/server/redis/client/client-turns.ts";
import { request } from "./support/raw-client.ts";
import { CLUSTER_MODE, startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const config = { requirepass: "secret" };
const NOAUTH = "-NOAUTH Authentication required.\r\n";
const OK = "+OK\r\n";
const KEY_DENIED = "-NOPERM No permissions to access a key\r\n";

function denied(user: string, command: string): string {
  return `-NOPERM User ${user} has no permissions to run the '${command}' command\r\n`;
}
const WRONGPASS = "-WRONGPASS invalid username-password pair or user is disabled.\r\n";

describe("with requirepass", () => {
  it("ordinary commands get NOAUTH before AUTH, but RESET and QUIT run, as in Redis", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    for (const words of [["PING"], ["GET", "a"], ["SET", "a", "1"], ["CLIENT", "ID"], ["INFO"]]) {
      expect(await client.ask(...words)).toBe(NOAUTH);
    }
    expect(await client.ask("RESET")).toBe("+RESET\r\n");
    expect(test.replica.keyspace.size).toBe(0);
    expect(await client.ask("QUIT")).toBe("+OK\r\n");
  });

  it("unknown commands and wrong arity are reported before NOAUTH, as in Redis", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    const unknown = "-ERR unknown command 'NOPE'\r\n";
    expect(await client.ask("NOPE")).toBe(unknown);
    const arity = "-ERR wrong number of arguments for 'get' command\r\n";
    expect(await client.ask("GET")).toBe(arity);
  });

  it("the right password authenticates, with or without the user name", async () => {
    const test = await startTestServer({ config });
    const one = await test.connect();
    expect(await one.ask("AUTH", "secret")).toBe("+OK\r\n");
    expect(await one.ask("PING")).toBe("+PONG\r\n");
    const other = await test.connect();
    expect(await other.ask("AUTH", "default", "secret")).toBe("+OK\r\n");
    expect(await other.ask("PING")).toBe("+PONG\r\n");
  });

  it("a wrong password or user is refused, and an earlier login stays valid", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    expect(await client.ask("AUTH", "wrong")).toBe(WRONGPASS);
    expect(await client.ask("AUTH", "nobody", "secret")).toBe(WRONGPASS);
    expect(await client.ask("PING")).toBe(NOAUTH);
    expect(await client.ask("AUTH", "secret")).toBe("+OK\r\n");
    expect(await client.ask("AUTH", "wrong")).toBe(WRONGPASS);
    expect(await client.ask("PING")).toBe("+PONG\r\n");
  });

  it("commands pipelined after a wrong AUTH wait for its reply", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    client.send("AUTH wrong", "SET a 1", "AUTH secret", "SET a 2", "GET a");
    const all = `${WRONGPASS}${NOAUTH}+OK\r\n+OK\r\n$1\r\n2\r\n`;
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("RESET logs the client out", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    await client.ask("AUTH", "secret");
    expect(await client.ask("RESET")).toBe("+RESET\r\n");
    expect(await client.ask("PING")).toBe(NOAUTH);
  });

  it("HELLO without credentials explains how to log in, and HELLO with the AUTH option logs the client in", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    expect(await client.ask("HELLO", "3")).toMatch(
      /^-NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option /,
    );
    expect(await client.ask("HELLO", "3", "AUTH", "default", "wrong")).toBe(WRONGPASS);
    expect(await client.ask("PING")).toBe(NOAUTH);
    const greeting = await client.ask("HELLO", "3", "AUTH", "default", "secret", "SETNAME", "me");
    expect(greeting).toMatch(/^%7\r\n/);
    expect(await client.ask("CLIENT", "GETNAME")).toBe("$2\r\nme\r\n");
  });

  it("HELLO accepts very many options without a stack overflow, and uses the last option of each kind", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    expect(await client.ask("AUTH", "secret")).toBe(OK);
    const options = Array.from({ length: 10_000 }, (_, at) => [
      ["AUTH", "default", "wrong"],
      ["SETNAME", `n${at}`],
    ]).flat(2);
    expect(await client.ask("HELLO", "3", ...options)).toBe(WRONGPASS);
    expect(await client.ask("CLIENT", "GETNAME")).toBe("$-1\r\n");
    expect(await client.ask("HELLO", "3", ...options, "AUTH", "default", "secret")).toMatch(
      /^%7\r\n/,
    );
    expect(await client.ask("CLIENT", "GETNAME")).toBe("$5\r\nn9999\r\n");
  });

  it("a client that disconnects during its password check is removed", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    const release = test.access.hashing.hold();
    client.write(request("AUTH", "wrong") + request("PING"));
    await until(() => test.server.counters.netInputBytes > 0);
    client.destroy();
    release();
    await until(() => test.server.clientCount === 0);
    const other = await test.connect();
    // This password check is queued after the disconnected client's, so its reply shows that the queue advances.
    expect(await other.ask("AUTH", "wrong")).toBe(WRONGPASS);
  });

  it("the server reads only a bounded amount of further input from a client while its password is being checked", async () => {
    const test = await startTestServer({ config });
    const client = await test.connect();
    client.write(request("AUTH", "wrong").repeat(2 * WAITING_INPUT_BYTES_MAX));
    for (let guess = 0; guess < 3; guess++) expect(await client.reply()).toBe(WRONGPASS);
    expect(test.server.counters.netInputBytes).toBeLessThan(5 * WAITING_INPUT_BYTES_MAX);
  });

  it("changing the password keeps existing logins valid, but connected clients that never logged in must now authenticate (F7, F8)", async () => {
    const test = await startTestServer({});
    const never = await test.connect();
    expect(await never.ask("PING")).toBe("+PONG\r\n");
    const admin = await test.connect();
    admin.send("CONFIG SET requirepass other", "GET a");
    expect(await admin.expectBytes(`+OK\r\n${NOAUTH}`)).toBe(`+OK\r\n${NOAUTH}`);
    expect(await never.ask("PING")).toBe(NOAUTH);
    expect(await never.ask("AUTH", "secret")).toBe(WRONGPASS);
    expect(await never.ask("AUTH", "other")).toBe("+OK\r\n");
    expect(await never.ask("CONFIG", "SET", "requirepass", "third")).toBe("+OK\r\n");
    expect(await never.ask("PING")).toBe("+PONG\r\n");
    expect(await never.ask("CONFIG", "SET", "requirepass", "")).toBe("+OK\r\n");
    expect(await admin.ask("PING")).toBe("+PONG\r\n");
    const open = await test.connect();
    expect(await open.ask("PING")).toBe("+PONG\r\n");
  });
});

describe("users", () => {
  it("are restricted by their rules, and changed rules apply from the next command (F31, F42)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    const alice = await test.connect();
    expect(await admin.ask("ACL", "SETUSER", "alice", "on", ">pw", "~a:*", "+get", "+set")).toBe(
      OK,
    );
    expect(await alice.ask("AUTH", "alice", "pw")).toBe(OK);
    expect(await alice.ask("SET", "a:1", "x")).toBe(OK);
    expect(await alice.ask("DEL", "a:1")).toBe(denied("alice", "del"));
    expect(await alice.ask("GET", "b:1")).toBe(KEY_DENIED);
    await admin.ask("ACL", "SETUSER", "alice", "-set", "+del");
    expect(await alice.ask("SET", "a:1", "y")).toBe(denied("alice", "set"));
    expect(await alice.ask("DEL", "a:1")).toBe(":1\r\n");
  });

  it("cannot complete an ACL SETUSER if they lose the permission for it while the command is in progress (S03)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "boss", "on", "nopass", "+@all", "~*");
    const boss = await test.connect();
    await boss.ask("AUTH", "boss", "x");
    // The test calls `propose` directly, to simulate an ACL SETUSER that passed the permission check earlier and has been hashing
    // passwords since.
    const client = [...test.server.clients()].find((one) => one.user === "boss")!;
    await admin.ask("ACL", "SETUSER", "boss", "-acl|setuser");
    const proposal = { kind: "set", name: "eve", rules: ["on", "nopass", "+@all"] } as const;
    const outcome = await new Promise((resolve) => {
      test.access.view.propose(proposal, client, resolve);
    });
    const errorText = denied("boss", "acl|setuser").slice(1, -2);
    expect(outcome).toEqual({ ok: false, errorText });
    expect(test.access.state.users().get("eve")).toBeUndefined();
  });

  it("lose their connections when they are deleted or disabled, without affecting other users (S09, D16, F43, F44)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    for (const name of ["alice", "bob", "carol"]) {
      await admin.ask("ACL", "SETUSER", name, "on", "nopass", "+@all", "~*");
    }
    const [alice, bob, carol] = [await test.connect(), await test.connect(), await test.connect()];
    await alice.ask("AUTH", "alice", "x");
    await bob.ask("AUTH", "bob", "x");
    await carol.ask("AUTH", "carol", "x");
    expect(await admin.ask("ACL", "DELUSER", "alice")).toBe(":1\r\n");
    await alice.closed;
    await admin.ask("ACL", "SETUSER", "bob", "off");
    await bob.closed;
    expect(await carol.ask("ACL", "WHOAMI")).toBe("$5\r\ncarol\r\n");
  });

  it("that delete or disable themselves get the reply to that command, and can run nothing more (S09)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    const ends = [
      ["ACL DELUSER me", ":1\r\n"],
      ["ACL SETUSER me off", OK],
    ];
    for (const [command, reply] of ends) {
      await admin.ask("ACL", "SETUSER", "me", "reset", "on", "nopass", "+@all", "~*", "&*");
      const me = await test.connect();
      expect(await me.ask("AUTH", "me", "x")).toBe(OK);
      me.send("SET a 1", command, "SET a 2");
      expect(await me.rest(), command).toBe(OK + reply);
    }
    expect(await admin.ask("GET", "a")).toBe("$1\r\n1\r\n");
  });

  it("that are deleted and recreated under the same name do not keep their old connections (S09)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "alice", "on", "nopass", "+@all", "~*");
    test.replica.autoCommit = false;
    const alice = await test.connect();
    await alice.ask("AUTH", "alice", "x");
    await admin.ask("ACL", "DELUSER", "alice");
    await admin.ask("ACL", "SETUSER", "alice", "on", "nopass", "+@all", "~*");
    await alice.closed;
  });

  it("get the same error for every kind of failed login (S14, D5, F11, F14)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "off", ">pw", "+@all");
    await admin.ask("ACL", "SETUSER", "bare", "on", "+@all");
    await admin.ask("ACL", "SETUSER", "on", "on", ">pw", "+@all");
    const client = await test.connect();
    for (const user of ["nobody", "off", "bare", "on"]) {
      expect(await client.ask("AUTH", user, "wrong")).toBe(WRONGPASS);
    }
    expect(await client.ask("AUTH", "off", "pw")).toBe(WRONGPASS);
    expect(await client.ask("ACL", "WHOAMI")).toBe("$7\r\ndefault\r\n");
  });

  it("get an error when they exceed their rate limit", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "slow", "on", "nopass", "+@all", "~*", "ops-per-sec=3");
    const slow = await test.connect();
    await slow.ask("AUTH", "slow", "x");
    for (let call = 0; call < 3; call++) expect(await slow.ask("GET", "a")).toBe("$-1\r\n");
    expect(await slow.ask("GET", "a")).toMatch(/^-ERR this user may run 3 commands per second/);
    test.clock.time += 1000;
    expect(await slow.ask("GET", "a")).toBe("$-1\r\n");
  });

  it("can still run SELECT after they have exceeded their rate limit", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "slow", "on", "nopass", "+@all", "~*", "ops-per-sec=1");
    const slow = await test.connect();
    await slow.ask("AUTH", "slow", "x");
    expect(await slow.ask("GET", "a")).toBe("$-1\r\n");
    expect(await slow.ask("GET", "a")).toMatch(/^-ERR this user may run 1 commands per second/);
    // Some clients ignore the reply to SELECT, and would continue in database 0 if it were refused.
    expect(await slow.ask("SELECT", "5")).toBe(OK);
    test.clock.time += 1000;
    expect(await slow.ask("CLIENT", "INFO")).toContain(" db=5 ");
  });

  it("cannot have more connections than their max-clients rule allows", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "one", "on", "nopass", "+@all", "max-clients=1");
    const first = await test.connect();
    expect(await first.ask("AUTH", "one", "x")).toBe(OK);
    expect(await first.ask("AUTH", "one", "x")).toBe(OK);
    const second = await test.connect();
    expect(await second.ask("AUTH", "one", "x")).toMatch(/^-ERR this user may have 1 connections/);
    first.destroy();
    await until(() => test.server.clientCount === 2);
    expect(await second.ask("AUTH", "one", "x")).toBe(OK);
  });

  it("get CLUSTERDOWN from a node with stale ACL state, except for FERRITE.STATUS and CLUSTER INFO", async () => {
    const test = await startTestServer(CLUSTER_MODE);
    const client = await test.connect();
    test.access.state.refusal = "CLUSTERDOWN no contact";
    expect(await client.ask("GET", "a")).toBe("-CLUSTERDOWN no contact\r\n");
    expect(await client.ask("SET", "a", "1")).toBe("-CLUSTERDOWN no contact\r\n");
    expect(await client.ask("AUTH", "default", "x")).toBe("-CLUSTERDOWN no contact\r\n");
    expect(await client.ask("PING")).toBe("-CLUSTERDOWN no contact\r\n");
    expect(await client.ask("CONFIG", "GET", "port")).toBe("-CLUSTERDOWN no contact\r\n");
    expect(await client.ask("FERRITE.STATUS")).toMatch(/^\*/);
    expect(await client.ask("CLUSTER", "INFO")).toMatch(/^\$/);
    test.access.state.refusal = null;
    expect(await client.ask("GET", "a")).toBe("$-1\r\n");
    expect(await client.ask("PING")).toBe("+PONG\r\n");
  });

  it("get LOADING from a starting node, even for PING, but can still run harmless commands such as ECHO, TIME and INFO", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const loading = "LOADING Redis is loading the dataset in memory";
    test.access.state.refusal = loading;
    for (const words of ["PING", "PING x", "GET a", "SET a 1", "CLUSTER INFO", "WAIT 0 0"]) {
      expect(await client.ask(...words.split(" ")), words).toBe(`-${loading}\r\n`);
    }
    // Redis serves these commands while loading, but this node cannot check their permissions yet.
    for (const words of [
      "CLIENT LIST",
      "CONFIG GET port",
      "ACL LIST",
      "AUTH default x",
      "AUTH x",
    ]) {
      expect(await client.ask(...words.split(" ")), words).toBe(`-${loading}\r\n`);
    }
    for (const words of ["ECHO a", "TIME", "INFO", "SELECT 0", "CLIENT ID", "COMMAND COUNT"]) {
      expect(await client.ask(...words.split(" ")), words).toMatch(/^[^-]/);
    }
    expect(await client.ask("RESET")).toBe("+RESET\r\n");
  });

  it("can select a database while the node starts", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    test.access.state.refusal = "LOADING Redis is loading the dataset in memory";
    expect(await client.ask("SELECT", "5")).toBe(OK);
    test.replica.membership.level = 0;
    expect(await client.ask("SELECT", "6")).toBe(OK);
  });
});

describe("the audit log", () => {
  it("records logins, denials, changes of users and settings, and dangerous commands (S50, F87, F90-F94)", async () => {
    const test = await startTestServer();
    const admin = await test.connect();
    await admin.ask("ACL", "SETUSER", "alice", "on", ">secret-pw", "~a:*", "+get");
    const alice = await test.connect();
    await alice.ask("AUTH", "alice", "wrong-pw");
    await alice.ask("AUTH", "alice", "secret-pw");
    await alice.ask("GET", "b");
    await alice.ask("SET", "a:1", "x");
    await admin.ask("CONFIG", "SET", "maxclients", "77");
    await admin.ask("KEYS", "*");
    await admin.ask("ACL", "DELUSER", "alice");
    const actions = test.access.events.map((event) => event.action);
    expect(actions).toEqual([
      "acl.setuser",
      "auth.refused",
      "auth.accepted",
      "denied.key",
      "denied.command",
      "config.set",
      "command.dangerous",
      "connection.revoked",
      "acl.deluser",
    ]);
    const reported = JSON.stringify(test.access.events);
    expect(reported).not.toContain("secret-pw");
    expect(reported).not.toContain("wrong-pw");
    expect(reported).not.toMatch(/pbkdf2-sha256\$/);
  });

  it('blocks logins, ACL and CONFIG changes and dangerous commands while it cannot be written, if audit-on-failure is "block" (S52)', async () => {
    const test = await startTestServer();
    const client = await test.connect();
    test.access.audit.refusalText = "ERR the audit log cannot be written";
    for (const words of [
      ["AUTH", "default", "x"],
      ["ACL", "SETUSER", "alice", "on"],
      ["ACL", "DELUSER", "alice"],
      ["CONFIG", "SET", "maxclients", "5"],
      ["FLUSHALL"],
    ]) {
      expect(await client.ask(...words)).toBe("-ERR the audit log cannot be written\r\n");
    }
    expect(await client.ask("GET", "a")).toBe("$-1\r\n");
    expect(await client.ask("CONFIG", "SET", "audit-on-failure", "drop")).toBe(OK);
  });
});
