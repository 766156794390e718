import { describe, expect, it } from "vitest";
import type { RawClient } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

/** The next lines, each by the pattern of what stands behind the client's address. */
async function expectShown(monitor: RawClient, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    expect(await monitor.reply()).toMatch(new RegExp(`\\] ${line}\r\n$`));
  }
}

describe("MONITOR", () => {
  it("shows what others ask for, with each argument on its line and in its quotes", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    const client = await test.connect();
    expect(await monitor.ask("MONITOR")).toBe("+OK\r\n");
    const [, { address }] = [...test.server.clients()];
    await client.ask("SET", "a b", "\"\\\r\n\t\u0007\b\u001b[2J'\u00e9\u0000");
    await client.ask("get", "a b");
    expect(await monitor.reply()).toBe(
      `+1700000000.000123 [0 ${address}] "SET" "a b" "\\"\\\\\\r\\n\\t\\a\\b\\x1b[2J'\\xc3\\xa9\\x00"\r\n`,
    );
    expect(await monitor.reply()).toBe(`+1700000000.000123 [0 ${address}] "get" "a b"\r\n`);
  });

  it("leaves out what administrators ask for, what does not run, and secrets", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    const client = await test.connect();
    await monitor.ask("MONITOR");
    await client.ask("CONFIG", "GET", "canary");
    await client.ask("ACL", "SETUSER", "x", ">canary");
    await client.ask("GET");
    await client.ask("AUHT", "canary");
    await client.ask("AUTH", "default", "canary");
    expect(await monitor.reply()).toMatch(/"AUTH" "\(redacted\)" "\(redacted\)"\r\n$/);
  });

  it("shows the commands of a transaction when it runs, each as it was typed", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    const client = await test.connect();
    await monitor.ask("MONITOR");
    // In one go: the second waits for the answer of the first.
    client.send("mUlti", "sEt a 1", "Get a", "eXec", "multi", "gEt a", "exEC");
    await expectShown(monitor, '"mUlti"', '"multi"', '"sEt" "a" "1"', '"Get" "a"', '"eXec"');
    await expectShown(monitor, '"gEt" "a"', '"exEC"');
    client.send("MULTI", "nope", "EXec", "MULTI", "get a", "disCard");
    await expectShown(monitor, '"MULTI"', '"EXec"', '"MULTI"', '"disCard"');
  });

  it("shows a script before its commands, and also one that does not begin", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    const client = await test.connect();
    await monitor.ask("MONITOR");
    await client.ask("EVAL", "redis.call('get', 'a')", "0");
    await client.ask("EVAL", "no lua", "0");
    await client.ask("EVALSHA", "abc", "0");
    await client.ask("FCALL", "none", "0");
    await client.ask("PING");
    const shown = ['"EVAL" .*\'get\'.* "0"', '"get" "a"', '"EVAL" "no lua" "0"'];
    await expectShown(monitor, ...shown, '"EVALSHA" "abc" "0"', '"FCALL" "none" "0"', '"PING"');
  });

  it("shows EXEC also when it is refused, with what it came with", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    const client = await test.connect();
    await monitor.ask("MONITOR");
    const refused = async (exec: string): Promise<string> => {
      client.send("MULTI", "SET a 1", exec);
      expect(await client.reply()).toBe("+OK\r\n");
      expect(await client.reply()).toBe("+QUEUED\r\n");
      return client.reply();
    };
    expect(await refused("exec 1")).toContain("EXECABORT");
    await expectShown(monitor, '"MULTI"', '"exec" "1"');
    test.replica.refusal = "NOSPACE the disk is full";
    expect(await refused("eXec")).toContain("NOSPACE");
    await expectShown(monitor, '"MULTI"', '"eXec"');
    test.replica.refusal = null;
    test.replica.autoCommit = false;
    const answer = refused("exEC");
    await until(() => test.replica.pending.length === 1);
    test.replica.fail("UNCERTAIN nobody knows");
    expect(await answer).toContain("UNCERTAIN");
    await expectShown(monitor, '"MULTI"', '"exEC"');
  });

  it("goes on until RESET, and is a flag in CLIENT LIST", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    await monitor.ask("MONITOR");
    // A second one has no answer; what the monitor itself asks is shown too.
    monitor.send("MONITOR", "PING");
    expect(await monitor.reply()).toBe("+PONG\r\n");
    expect(await monitor.reply()).toMatch(/^\+\d+\.\d+ \[0 .*\] "PING"\r\n$/);
    expect(await monitor.ask("CLIENT", "LIST")).toContain(" flags=O ");
    expect(await monitor.ask("RESET")).toBe("+RESET\r\n");
    expect(await monitor.ask("PING")).toBe("+PONG\r\n");
    expect(test.server.watch.monitors.count).toBe(0);
  });

  it("ends with its connection", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    await monitor.ask("MONITOR");
    monitor.destroy();
    const client = await test.connect();
    while (test.server.watch.monitors.count > 0) await client.ask("PING");
  });
});
