import { describe, expect, it } from "vitest";
import type { RawClient } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

/** Checks that the monitor's next lines match these patterns. Each pattern covers the text after the client's address. */
async function expectShown(monitor: RawClient, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    expect(await monitor.reply()).toMatch(new RegExp(`\\] ${line}\r\n$`));
  }
}

describe("MONITOR", () => {
  it("shows other clients' commands on one line each, with quoted and escaped arguments", async () => {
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

  it("omits admin commands, rejected commands and secrets", async () => {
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

  it("shows the queued commands of a transaction only when it runs, in their original letter case", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    const client = await test.connect();
    await monitor.ask("MONITOR");
    // Both transactions are sent in one socket write, so the second waits for the reply to the first.
    client.send("mUlti", "sEt a 1", "Get a", "eXec", "multi", "gEt a", "exEC");
    await expectShown(monitor, '"mUlti"', '"multi"', '"sEt" "a" "1"', '"Get" "a"', '"eXec"');
    await expectShown(monitor, '"gEt" "a"', '"exEC"');
    client.send("MULTI", "nope", "EXec", "MULTI", "get a", "disCard");
    await expectShown(monitor, '"MULTI"', '"EXec"', '"MULTI"', '"disCard"');
  });

  it("shows a script before the commands that it calls, and also shows a script that fails to start", async () => {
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

  it("shows a refused EXEC too, with its arguments", async () => {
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
    const reply = refused("exEC");
    await until(() => test.replica.pending.length === 1);
    test.replica.fail("UNCERTAIN nobody knows");
    expect(await reply).toContain("UNCERTAIN");
    await expectShown(monitor, '"MULTI"', '"exEC"');
  });

  it("lasts until RESET, and is shown as a flag in CLIENT LIST", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    await monitor.ask("MONITOR");
    // A second MONITOR gets no reply. The monitor's own commands are shown too.
    monitor.send("MONITOR", "PING");
    expect(await monitor.reply()).toBe("+PONG\r\n");
    expect(await monitor.reply()).toMatch(/^\+\d+\.\d+ \[0 .*\] "PING"\r\n$/);
    expect(await monitor.ask("CLIENT", "LIST")).toContain(" flags=O ");
    expect(await monitor.ask("RESET")).toBe("+RESET\r\n");
    expect(await monitor.ask("PING")).toBe("+PONG\r\n");
    expect(test.server.watch.monitors.size).toBe(0);
  });

  it("is removed when its connection closes", async () => {
    const test = await startTestServer();
    const monitor = await test.connect();
    await monitor.ask("MONITOR");
    monitor.destroy();
    const client = await test.connect();
    while (test.server.watch.monitors.size > 0) await client.ask("PING");
  });
});
