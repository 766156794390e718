/** Clients that take their replies more slowly than they are made. */
import { describe, expect, it } from "vitest";
import type { NodeConfig } from "../../../src/config/node-config.ts";
import { request, type RawClient } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { TlsFixture } from "./support/tls-fixture.ts";
import { until } from "./support/until.ts";

const MEBIBYTE = 1024 * 1024;
const VALUE = "v".repeat(MEBIBYTE);
const ANSWER = `$${MEBIBYTE}\r\n${VALUE}\r\n`;
/** Of values: far more than the kernel holds. */
const COUNT = 64;
const GETS = request("GET", "k").repeat(COUNT);
const ONE_LARGE = request("MGET", ...Array.from({ length: COUNT }, () => "k"));
const limits = { unreadBytesMax: MEBIBYTE, unreadInputBytesMax: 2 * MEBIBYTE };
const TIGHT = { clientOutputBufferBytesMax: 4 * MEBIBYTE };
const CLOSED = ["closing client that does not read its replies"];

/** Reads about so much more, and then nothing. */
async function take(client: RawClient, sizeBytes: number): Promise<void> {
  client.socket.resume();
  await client.read(sizeBytes);
  client.socket.pause();
}

describe.each(["TCP", "TLS"])("over %s", (way) => {
  /** A client that has sent this and reads nothing. */
  async function behind(requests: string, config: Partial<NodeConfig> = {}) {
    const room = await TlsFixture.create({ asksClients: false });
    const test = await startTestServer({ config, limits, credentials: room.credentials });
    const client = await (way === "TLS" ? test.connectTls(room.anonymous) : test.connect());
    await client.ask("SET", "k", VALUE);
    const [served] = test.server.clients();
    client.socket.pause();
    client.write(requests);
    await until(() => served.outputBufferBytes() >= MEBIBYTE);
    const pass = (timeMs: number): number => {
      test.clock.time += timeMs;
      test.server.runMaintenance();
      return test.server.clientCount;
    };
    return { test, client, served, pass };
  }

  it("a pipeline may ask for more than client-output-buffer-limit", async () => {
    const { test, client } = await behind(GETS + request("PING"), TIGHT);
    client.socket.resume();
    for (let count = 0; count < COUNT; count++) {
      expect((await client.expectBytes(ANSWER)) === ANSWER).toBe(true);
    }
    expect(await client.reply()).toBe("+PONG\r\n");
    expect(test.warnings).toEqual([]);
  });

  it("who takes nothing for unreadRepliesMsMax meets that limit", async () => {
    const { test, pass } = await behind(GETS, TIGHT);
    await until(() => pass(2_000) === 0);
    expect(test.warnings).toEqual(CLOSED);
  });

  it("who sends more than unreadInputBytesMax before it reads is not kept waiting", async () => {
    const { test, client } = await behind(GETS);
    client.write(request("EXISTS", VALUE).repeat(3));
    await until(() => test.server.counters.commandsProcessed > COUNT);
    expect(test.warnings).toEqual([]);
  });

  it("a write right behind a large answer runs", async () => {
    const { test } = await behind(ONE_LARGE + request("SET", "done", "1"));
    await until(() => test.replica.keyspace.size === 2);
    expect(await (await test.connect()).ask("GET", "done")).toBe("$1\r\n1\r\n");
  });

  it("who takes one large answer bit by bit is waited for, and is not idle until it stops", async () => {
    const ping = request("PING");
    const { client, served, pass } = await behind(ONE_LARGE + ping, { idleTimeoutSeconds: 10 });
    pass(0);
    for (let round = 0; round < 2; round++) {
      await take(client, 12 * MEBIBYTE);
      expect(pass(20_000)).toBe(1);
    }
    expect(served.queryBufferBytes()).toBe(ping.length);
    await until(() => pass(20_000) === 0);
  });
});
