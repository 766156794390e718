/** A dangerous command is in the audit trail before it runs. When it fails, the trail has to say that too. */
import { describe, expect, it } from "vitest";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

function trailOf(test: TestServer): string[] {
  return test.access.events.map(({ action, outcome, command, reason }) =>
    [action, outcome, command, reason ?? ""].join(" ").trim(),
  );
}

function failed(command: string, code: string): string[] {
  return [`command.dangerous success ${command}`, `command.failed failure ${command} ${code}`];
}

describe("the trail of a dangerous command", () => {
  it.each([
    ["a write", ["RESTORE k 0 damaged"], failed("restore", "ERR")],
    ["a read", ["SET k v", "SORT_RO k"], failed("sort_ro", "WRONGTYPE")],
    ["one of the edge", ["CLIENT KILL 127.0.0.1:1"], failed("client|kill", "ERR")],
    ["one that answers later", ["CONFIG REWRITE"], failed("config|rewrite", "ERR")],
    [
      "one whose client wants no answers",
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
    ["none that is done", ["FLUSHALL", "NOSUCH"], ["command.dangerous success flushall"]],
    ["none that is harmless", ["SET k v", "INCR k"], []],
  ])("tells of the failure of %s", async (_, requests, trail) => {
    const test = await startTestServer();
    const client = await test.connect();
    client.send(...requests, "CLIENT REPLY ON", "QUIT");
    await client.rest();
    expect(trailOf(test)).toEqual(trail);
  });

  it("tells when the cluster has not taken it, or nobody knows", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    test.replica.refusal = "CLUSTERDOWN no leader";
    await client.ask("FLUSHALL");
    test.replica.refusal = null;
    test.replica.staleness = "MASTERDOWN too old";
    await client.ask("KEYS", "*");
    test.replica.autoCommit = false;
    const answer = client.ask("FLUSHDB");
    await until(() => test.replica.pending.length === 1);
    test.replica.fail("UNKNOWNOUTCOME maybe");
    await answer;
    expect(trailOf(test)).toEqual([
      ...failed("flushall", "CLUSTERDOWN"),
      ...failed("keys", "MASTERDOWN"),
      ...failed("flushdb", "UNKNOWNOUTCOME"),
    ]);
  });

  it("has nothing of the arguments that an error quotes", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    expect(await client.ask("ACL", "DRYRUN", "secret-word", "GET", "k")).toContain("secret-word");
    expect(trailOf(test)).toEqual(failed("acl|dryrun", "ERR"));
  });

  it("in a script can neither be flooded, nor be hidden behind one that fails", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const script = `for i = 1, 100 do redis.pcall('FLUSHALL', 'now') end
      for i = 1, 100 do redis.call('FLUSHALL') redis.pcall('FLUSHALL', 'now') end`;
    await client.ask("EVAL", script, "0");
    expect(trailOf(test)).toEqual([
      ...failed("flushall", "ERR"),
      "command.dangerous success flushall",
    ]);
  });
});
