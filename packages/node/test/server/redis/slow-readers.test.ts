/** Clients that read their replies more slowly than they are produced. */
import { describe, expect, it } from "vitest";
import type { NodeConfig } from "../../../src/config/node-config.ts";
import { request, type RawClient } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { TlsFixture } from "./support/tls-fixture.ts";
import { until } from "./support/until.ts";

const MEBIBYTE = 1024 * 1024;
const VALUE = "v".repeat(MEBIBYTE);
const REPLY = `$${MEBIBYTE}\r\n${VALUE}\r\n`;
/** How many times the tests read the 1 MiB value. The replies add up to far more than the kernel can buffer. */
const COUNT = 64;
const GETS = request("GET", "k").repeat(COUNT);
const ONE_LARGE = request("MGET", ...Array.from({ length: COUNT }, () => "k"));
const limits = { unreadBytesMax: MEBIBYTE, unreadInputBytesMax: 2 * MEBIBYTE };
const TIGHT = { clientOutputBufferBytesMax: 4 * MEBIBYTE };
const CLOSED = ["closing client that does not read its replies"];

/** Reads about `sizeBytes`, and then pauses again. */
async function take(client: RawClient, sizeBytes: number): Promise<void> {
  client.socket.resume();
  await client.read(sizeBytes);
  client.socket.pause();
}

describe.each(["TCP", "TLS"])("over %s", (way) => {
  /** A client that has sent these requests and does not read. */
  async function stalledClient(requests: string, config: Partial<NodeConfig> = {}) {
    const fixture = await TlsFixture.create({ asksClients: false });
    const test = await startTestServer({ config, limits, credentials: fixture.credentials });
    const client = await (way === "TLS" ? test.connectTls(fixture.anonymous) : test.connect());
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

  it("the replies to a pipeline may add up to more than client-output-buffer-limit if the client goes on to read them", async () => {
    const { test, client } = await stalledClient(GETS + request("PING"), TIGHT);
    client.socket.resume();
    for (let count = 0; count < COUNT; count++) {
      expect((await client.expectBytes(REPLY)) === REPLY).toBe(true);
    }
    expect(await client.reply()).toBe("+PONG\r\n");
    expect(test.warnings).toEqual([]);
  });

  it("a client that reads nothing for unreadRepliesMsMax is closed at client-output-buffer-limit", async () => {
    const { test, pass } = await stalledClient(GETS, TIGHT);
    await until(() => pass(2_000) === 0);
    expect(test.warnings).toEqual(CLOSED);
  });

  it("the server keeps running the commands of a client that sends more than unreadInputBytesMax before it reads any reply", async () => {
    const { test, client } = await stalledClient(GETS);
    client.write(request("EXISTS", VALUE).repeat(3));
    await until(() => test.server.counters.commandsProcessed > COUNT);
    expect(test.warnings).toEqual([]);
  });

  it("a write runs even if it directly follows a large reply that the client has not read", async () => {
    const { test } = await stalledClient(ONE_LARGE + request("SET", "done", "1"));
    await until(() => test.replica.keyspace.size === 2);
    expect(await (await test.connect()).ask("GET", "done")).toBe("$1\r\n1\r\n");
  });

  it("a client that slowly reads one large reply does not reach the idle timeout until it stops reading", async () => {
    const ping = request("PING");
    const { client, served, pass } = await stalledClient(ONE_LARGE + ping, {
      idleTimeoutSeconds: 10,
    });
    pass(0);
    for (let round = 0; round < 2; round++) {
      await take(client, 12 * MEBIBYTE);
      expect(pass(20_000)).toBe(1);
    }
    expect(served.queryBufferBytes()).toBe(ping.length);
    await until(() => pass(20_000) === 0);
  });
});
