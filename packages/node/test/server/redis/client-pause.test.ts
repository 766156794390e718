import { describe, expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

describe("CLIENT PAUSE", () => {
  it("in WRITE mode delays writes, and the later commands of their connections, until CLIENT UNPAUSE", async () => {
    const test = await startTestServer();
    const administrator = await test.connect();
    const client = await test.connect();
    const reader = await test.connect();
    expect(await administrator.ask("CLIENT", "PAUSE", "100000", "write")).toBe("+OK\r\n");
    client.send("GET k", "SET k 1", "GET k", "SET k 2");
    expect(await client.reply()).toBe("$-1\r\n");
    expect(await reader.ask("GET", "k")).toBe("$-1\r\n");
    expect(test.replica.pending).toHaveLength(0);
    expect(await administrator.ask("CLIENT", "UNPAUSE")).toBe("+OK\r\n");
    const rest = "+OK\r\n$1\r\n1\r\n+OK\r\n";
    expect(await client.expectBytes(rest)).toBe(rest);
  });

  it("in WRITE mode lets read-only scripts run, also in a transaction", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const other = await test.connect();
    const reading = (text: string): string => `#!lua flags=no-writes\nreturn ${text}`;
    await client.ask("CLIENT", "PAUSE", "100000", "WRITE");
    const hash = await client.ask("SCRIPT", "LOAD", reading("1"));
    expect(await client.ask("EVALSHA", hash.split("\r\n")[1], "0")).toBe(":1\r\n");
    // A read-only script also runs during the pause if it is not in the script cache yet.
    expect(await client.ask("EVAL", reading("2"), "0")).toBe(":2\r\n");
    expect(await client.ask("EVAL_RO", "return 3", "0")).toBe(":3\r\n");
    await client.ask("MULTI");
    await client.ask("EVAL", reading("4"), "0");
    expect(await client.ask("EXEC")).toBe("*1\r\n:4\r\n");
    const held = other.ask("EVAL", "#!lua\nreturn 5", "0");
    await until(() => [...test.server.clients()].some((one) => one.isBlocked));
    expect(await client.ask("CLIENT", "UNPAUSE")).toBe("+OK\r\n");
    expect(await held).toBe(":5\r\n");
  });

  it("in ALL mode delays even a PING until the pause times out", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const startedMs = performance.now();
    await client.ask("CLIENT", "PAUSE", "120");
    // A second pause that is less strict and shorter has no effect.
    test.server.pause.begin("writes", 1);
    expect(await client.ask("PING")).toBe("+PONG\r\n");
    expect(performance.now() - startedMs).toBeGreaterThan(115);
  });

  it("resumes the paused clients even if a new pause immediately follows the first", async () => {
    const test = await startTestServer();
    const administrator = await test.connect();
    const client = await test.connect();
    await administrator.ask("CLIENT", "PAUSE", "100000", "WRITE");
    const held = client.ask("SET", "k", "1");
    await until(() => [...test.server.clients()].some((one) => one.isBlocked));
    administrator.send("CLIENT UNPAUSE", "CLIENT PAUSE 100 WRITE");
    expect(await held).toBe("+OK\r\n");
  });

  it("is independent of a pause of writes that the node itself imposes", async () => {
    const test = await startTestServer();
    const administrator = await test.connect();
    const client = await test.connect();
    const isHeld = (): boolean => [...test.server.clients()].some((one) => one.isBlocked);
    test.server.pause.holdWrites(true);
    const held = client.ask("SET", "k", "1");
    await until(isHeld);
    await administrator.ask("CLIENT", "UNPAUSE");
    await administrator.ask("CLIENT", "PAUSE", "30");
    expect([await administrator.ask("GET", "k"), isHeld()]).toEqual(["$-1\r\n", true]);
    await administrator.ask("CLIENT", "PAUSE", "100000", "WRITE");
    test.server.pause.holdWrites(false);
    expect([await administrator.ask("GET", "k"), isHeld()]).toEqual(["$-1\r\n", true]);
    await administrator.ask("CLIENT", "UNPAUSE");
    expect(await held).toBe("+OK\r\n");
  });

  it("removes a paused client that disconnects", async () => {
    const test = await startTestServer();
    const administrator = await test.connect();
    const client = await test.connect();
    await administrator.ask("CLIENT", "PAUSE", "9223372036854775807");
    client.send("PING");
    await until(() => [...test.server.clients()].some((one) => one.isBlocked));
    client.destroy();
    await until(() => test.server.clientCount === 1);
    expect(await administrator.ask("CLIENT", "UNPAUSE")).toBe("+OK\r\n");
    expect(await administrator.ask("PING")).toBe("+PONG\r\n");
  });
});
