/** A dangerous command is audited before it runs. If it fails, the audit log must record that too. */
import { describe, expect, it } from "vitest";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

function auditLogOf(test: TestServer): string[] {
  return test.access.events.map(({ action, outcome, command, reason }) =>
    [action, outcome, command, reason ?? ""].join(" ").trim(),
  );
}

function failed(command: string, code: string): string[] {
  return [`command.dangerous success ${command}`, `command.failed failure ${command} ${code}`];
}

describe("the audit log", () => {
  it.each([
    ["a write", ["RESTORE k 0 damaged"], failed("restore", "ERR")],
    ["a read", ["SET k v", "SORT_RO k"], failed("sort_ro", "WRONGTYPE")],
    [
      "a command that does not use the keyspace",
      ["CLIENT KILL 127.0.0.1:1"],
      failed("client|kill", "ERR"),
    ],
    ["a command with a deferred reply", ["CONFIG REWRITE"], failed("config|rewrite", "ERR")],
    [
      "a command under CLIENT REPLY OFF",
      ["CLIENT REPLY OFF", "FLUSHALL now"],
      failed("flushall", "ERR"),
    ],
    [
      "parts of a transaction",
      ["SET k v", "MULTI", "SORT k", "SORT_RO k", "FLUSHDB", "EXEC"],
      [
        ...failed("sort", "WRONGTYPE"),
        ...failed("sort_ro", "WRONGTYPE"),
        "command.dangerous success flushdb",
      ],
    ],
    ["a command that succeeds", ["FLUSHALL", "NOSUCH"], ["command.dangerous success flushall"]],
    ["a failing command that is not dangerous", ["SET k v", "INCR k"], []],
  ])(
    "records a failure only for dangerous commands that fail; case: %s",
    async (_, requests, expected) => {
      const test = await startTestServer();
      const client = await test.connect();
      client.send(...requests, "CLIENT REPLY ON", "QUIT");
      await client.rest();
      expect(auditLogOf(test)).toEqual(expected);
    },
  );

  it("records a dangerous command as failed if the cluster refuses it or its outcome is unknown", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    test.replica.refusal = "CLUSTERDOWN no leader";
    await client.ask("FLUSHALL");
    test.replica.refusal = null;
    test.replica.staleness = "MASTERDOWN too old";
    await client.ask("KEYS", "*");
    test.replica.autoCommit = false;
    const reply = client.ask("FLUSHDB");
    await until(() => test.replica.pending.length === 1);
    test.replica.fail("UNKNOWNOUTCOME maybe");
    await reply;
    expect(auditLogOf(test)).toEqual([
      ...failed("flushall", "CLUSTERDOWN"),
      ...failed("keys", "MASTERDOWN"),
      ...failed("flushdb", "UNKNOWNOUTCOME"),
    ]);
  });

  it("records only the error code of a failed command, and not the arguments that the error quotes", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    expect(await client.ask("ACL", "DRYRUN", "secret-word", "GET", "k")).toContain("secret-word");
    expect(auditLogOf(test)).toEqual(failed("acl|dryrun", "ERR"));
  });

  it("records a dangerous command that a script repeats only once as a failure and once as a success", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const script = `for i = 1, 100 do redis.pcall('FLUSHALL', 'now') end
      for i = 1, 100 do redis.call('FLUSHALL') redis.pcall('FLUSHALL', 'now') end`;
    await client.ask("EVAL", script, "0");
    expect(auditLogOf(test)).toEqual([
      ...failed("flushall", "ERR"),
      "command.dangerous success flushall",
    ]);
  });
});
