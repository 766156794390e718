/** How a stopping server closes its clients: between two replies, with a timeout for each step. */
import { describe, expect, it } from "vitest";
import type { PartingLimits } from "../../../src/server/redis/connection/connected-clients.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

/** This timeout is far longer than a test may take, so a test that waits for it fails. */
const LONG_MS = 60_000;
const LONG: PartingLimits = { lastCallMs: LONG_MS, lastAnswersMs: LONG_MS, partingMs: LONG_MS };

/** A server whose writes wait until `commit`. */
async function slowServer(): Promise<TestServer> {
  const test = await startTestServer();
  test.replica.autoCommit = false;
  return test;
}

describe("a stopping server", () => {
  it("replies to requests in flight, and then closes", async () => {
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

  it("lets an idle client send one more request, and closes the connection after the reply", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    const stopped = test.server.stop(LONG);
    // The request is sent in two parts, to check that the server does not close the connection in the middle of a request.
    const { netInputBytes } = test.server.counters;
    client.write("*2\r\n$3\r\nGET\r\n");
    await until(() => test.server.counters.netInputBytes > netInputBytes);
    client.write("$1\r\na\r\n");
    expect(await client.rest()).toBe("$1\r\n1\r\n");
    await stopped;
  });

  it("closes a client that sends no request within lastCallMs, the time allowed for a last request", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("PING");
    await test.server.stop({ ...LONG, lastCallMs: 10 });
    expect(await client.rest()).toBe("");
  });

  it("replies to a request that arrived in time, even if the server stalled past lastCallMs", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    const stopped = test.server.stop({
      ...LONG,
      get lastCallMs() {
        // This request arrives before the timeout, but the server has not read it yet.
        client.send("GET a");
        return 0;
      },
    });
    expect(await client.rest()).toBe("$1\r\n1\r\n");
    await stopped;
  });

  it("stops reading after lastCallMs, and replies to the requests that it has already read", async () => {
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

  it("does not wait for a blocked client", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    client.send("WAIT 1 0");
    await until(() => test.replica.waits.length === 1);
    await test.server.stop({ ...LONG, lastCallMs: 10 });
    expect(await client.rest()).toBe("");
  });

  it("stops after lastAnswersMs even if a pending write never gets its reply", async () => {
    const test = await slowServer();
    const client = await test.connect();
    client.send("SET a 1");
    await until(() => test.replica.pending.length === 1);
    await test.server.stop({ lastCallMs: 0, lastAnswersMs: 50, partingMs: 0 });
    expect(await client.rest()).toBe("");
  });

  it("stops after partingMs even if a client does not close its side of the connection", async () => {
    const test = await startTestServer();
    const client = await test.connect({ allowHalfOpen: true });
    client.socket.removeAllListeners("end");
    await client.ask("PING");
    await test.server.stop({ ...LONG, lastCallMs: 0, partingMs: 50 });
    expect(test.server.clientCount).toBe(0);
  });
});
