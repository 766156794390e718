import { beforeAll, describe, expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";
import type { TestServer } from "./support/test-server.ts";
import { request } from "./support/raw-client.ts";
import { TlsFixture } from "./support/tls-fixture.ts";

const REFUSAL = "-ERR TLS required: plaintext connections are not permitted\r\n";
let fixture: TlsFixture;

beforeAll(async () => {
  fixture = await TlsFixture.create({ asksClients: false });
});

function start(): Promise<TestServer> {
  return startTestServer({ credentials: fixture.credentials, config: { requireTls: true } });
}

describe("require-tls yes", () => {
  it.each([
    "GET k",
    "SET k v",
    "AUTH pass",
    "CLIENT LIST",
    "INFO",
    "NOSUCH",
    "HELLO 3 AUTH default x",
  ])("refuses %s over plaintext, and closes the connection (F75)", async (command) => {
    const test = await start();
    const client = await test.connect();
    client.send(command, "PING");
    expect(await client.rest()).toBe(REFUSAL);
    expect(test.server.tls.plaintextRefusals).toBe(1);
    expect(test.access.events.at(-1)).toMatchObject({
      action: "connection.refused.tls",
      client: { isTls: false },
    });
  });

  it("serves the commands of health checks: PING, HELLO without a password, QUIT", async () => {
    const test = await start();
    const client = await test.connect();
    expect(await client.ask("PING")).toBe("+PONG\r\n");
    expect(await client.ask("HELLO", "2")).toMatch(/^\*14\r\n/);
    expect(await client.ask("QUIT")).toBe("+OK\r\n");
    expect(test.server.tls.plaintextRefusals).toBe(0);
  });

  it("refuses a large request as soon as its command name is known, before the rest has arrived (S20)", async () => {
    const test = await start();
    const client = await test.connect();
    client.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${30 * 1024 * 1024}\r\n${"x".repeat(100_000)}`);
    expect(await client.rest()).toBe(REFUSAL);
  });

  it("sends a pipeline's earlier replies before the refusal", async () => {
    const test = await start();
    const client = await test.connect();
    client.write(request("PING") + request("GET", "k") + request("PING"));
    expect(await client.rest()).toBe(`+PONG\r\n${REFUSAL}`);
  });

  it("does not affect TLS clients", async () => {
    const test = await start();
    const client = await test.connectTls(fixture.anonymous);
    expect(await client.ask("SET", "k", "v")).toBe("+OK\r\n");
  });

  it.each(["SUBSCRIBE news", "MONITOR", "CLIENT TRACKING ON BCAST"])(
    "closes existing plaintext clients that are listening for messages as soon as the setting is turned on: %s",
    async (command) => {
      const test = await startTestServer({ credentials: fixture.credentials });
      const [plain, secure] = [await test.connect(), await test.connectTls(fixture.anonymous)];
      for (const client of [secure, plain]) await client.ask(...command.split(" "));
      test.change({ requireTls: true });
      expect(await plain.rest()).toBe("");
      expect(test.access.events.at(-1)).toMatchObject({ action: "connection.refused.tls" });
      expect(await secure.ask("PING")).toMatch(/pong/i);
    },
  );

  it("applies to open connections as soon as it is turned on, and stops applying when it is turned off (F81)", async () => {
    const test = await startTestServer({ credentials: fixture.credentials });
    const before = await test.connect();
    expect(await before.ask("SET", "k", "v")).toBe("+OK\r\n");
    test.change({ requireTls: true });
    const refused = await test.connect();
    before.send("GET k");
    refused.send("GET k");
    expect(await before.rest()).toBe(REFUSAL);
    expect(await refused.rest()).toBe(REFUSAL);
    const waiting = await test.connect();
    await waiting.ask("PING");
    test.change({ requireTls: false });
    expect(await waiting.ask("GET", "k")).toBe("$1\r\nv\r\n");
  });
});
