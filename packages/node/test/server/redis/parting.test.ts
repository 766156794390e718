/** How clients are sent away when the server ends: between two replies, and each step within its time. */
import { describe, expect, it } from "vitest";
import type { PartingLimits } from "../../../src/server/redis/connection/connected-clients.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

/** Far more than a test takes: who waits for it fails. */
const LONG_MS = 60_000;
const LONG: PartingLimits = { lastCallMs: LONG_MS, lastAnswersMs: LONG_MS, partingMs: LONG_MS };

/** A server whose writes wait until `commit`. */
async function slowServer(): Promise<TestServer> {
  const test = await startTestServer();
  test.replica.autoCommit = false;
  return test;
}

describe("a server that ends", () => {
  it("answers what is under way and closes right behind it", async () => {
    const test = await slowServer();
    const client = await test.connect();
    client.send("SET a 1", "GET a");
    await until(() => test.replica.pending.length === 1);
    const stopped = test.server.stop(LONG);
    await new Promise((resolve) => setImmediate(resolve));
    test.replica.commit();
    expect(await client.rest()).toBe("+OK\r\n$1\r\n1\r\n");
    await stopped;
    expect(test.server.clientCount).toBe(0);
  });

  it("lets a client that is silent say one more thing, and closes behind the reply", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    const stopped = test.server.stop(LONG);
    // What is cut in two is no boundary.
    const { netInputBytes } = test.server.counters;
    client.write("*2\r\n$3\r\nGET\r\n");
    await until(() => test.server.counters.netInputBytes > netInputBytes);
    client.write("$1\r\na\r\n");
    expect(await client.rest()).toBe("$1\r\n1\r\n");
    await stopped;
  });

  it("closes who stays silent after the last call", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("PING");
    await test.server.stop({ ...LONG, lastCallMs: 10 });
    expect(await client.rest()).toBe("");
  });

  it("answers who has said something in time, although it stood still itself until the last call was over", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    const stopped = test.server.stop({
      ...LONG,
      get lastCallMs() {
        // There before the time is over, and not read.
        client.send("GET a");
        return 0;
      },
    });
    expect(await client.rest()).toBe("$1\r\n1\r\n");
    await stopped;
  });

  it("reads no more after the last call, and answers what it has read", async () => {
    const test = await slowServer();
    const client = await test.connect();
    client.send("SET a 1", "GET a");
    await until(() => test.replica.pending.length === 1);
    let isOver = false;
    const stopped = test.server.stop({
      ...LONG,
      lastCallMs: 0,
      get lastAnswersMs() {
        isOver = true;
        return LONG_MS;
      },
    });
    await until(() => isOver);
    client.send("SET b 1");
    await until(() => test.server.clientCount === 1);
    test.replica.commit();
    expect(await client.rest()).toBe("+OK\r\n$1\r\n1\r\n");
    await stopped;
    expect(test.replica.pending.length).toBe(0);
  });

  it("does not wait for a client whose command answers later", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    client.send("WAIT 1 0");
    await until(() => test.replica.waits.length === 1);
    await test.server.stop({ ...LONG, lastCallMs: 10 });
    expect(await client.rest()).toBe("");
  });

  it("ends although an answer does not come (lastAnswersMs)", async () => {
    const test = await slowServer();
    const client = await test.connect();
    client.send("SET a 1");
    await until(() => test.replica.pending.length === 1);
    await test.server.stop({ lastCallMs: 0, lastAnswersMs: 50, partingMs: 0 });
    expect(await client.rest()).toBe("");
  });

  it("ends although a client does not close its side (partingMs)", async () => {
    const test = await startTestServer();
    const client = await test.connect({ allowHalfOpen: true });
    client.socket.removeAllListeners("end");
    await client.ask("PING");
    await test.server.stop({ ...LONG, lastCallMs: 0, partingMs: 50 });
    expect(test.server.clientCount).toBe(0);
  });
});
