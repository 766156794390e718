import { describe, expect, it } from "vitest";
import { request } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

describe("a pipeline", () => {
  it("gets its replies in order if reads are between writes in flight", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "GET a", "SET a 2", "GET a", "PING", "SET a 3", "GET a");
    await until(() => replica.pending.length === 3);
    replica.commit(1);
    expect(await client.expectBytes("+OK\r\n$1\r\n1\r\n")).toBe("+OK\r\n$1\r\n1\r\n");
    replica.commit(2);
    const rest = "+OK\r\n$1\r\n2\r\n+PONG\r\n+OK\r\n$1\r\n3\r\n";
    expect(await client.expectBytes(rest)).toBe(rest);
  });

  it("runs a read at its position between two writes, even if both writes are applied in one batch", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "GET a", "SET a 2", "GET a");
    await until(() => replica.pending.length === 2);
    replica.commit();
    const all = "+OK\r\n$1\r\n1\r\n+OK\r\n$1\r\n2\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("submits all its writes at once, without waiting for the reads between them", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "GET a", "SET b 2", "GET b", "SET c 3");
    await until(() => replica.pending.length === 3);
    expect(client.receivedBytes).toBe(0);
  });

  it("gets errors in pipeline order", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "NOPE x", "GET", "SET a 2", "GET a");
    await until(() => replica.pending.length === 2);
    replica.commit();
    const all =
      "+OK\r\n-ERR unknown command 'NOPE', with args beginning with: 'x' \r\n" +
      "-ERR wrong number of arguments for 'get' command\r\n+OK\r\n$1\r\n2\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("gets the error of a refused write after the replies to earlier writes in flight", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "GET a");
    await until(() => replica.pending.length === 1);
    replica.refusal = "CLUSTERDOWN no leader";
    client.send("SET a 2", "GET a", "PING");
    await until(() => client.socket.bytesWritten > 0);
    expect(client.receivedBytes).toBe(0);
    // A round trip on another connection ensures that the server has read these requests.
    const other = await connect();
    await other.ask("PING");
    replica.commit();
    const all = "+OK\r\n$1\r\n1\r\n-CLUSTERDOWN no leader\r\n$1\r\n1\r\n+PONG\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("R06 gets an error for a write whose outcome is unknown, and continues with the next command", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    // A session's first read would fail together with the write before it (see consistency.test.ts). This GET gets that first read
    // out of the way.
    await client.ask("GET", "a");
    client.send("SET a 1", "GET a", "SET a 2", "GET a");
    await until(() => replica.pending.length === 2);
    replica.fail("UNKNOWNOUTCOME the write may have been applied", 1);
    replica.commit();
    const all = "-UNKNOWNOUTCOME the write may have been applied\r\n$-1\r\n+OK\r\n$1\r\n2\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("makes later writes wait for a command that changes the connection's state, such as CLIENT SETNAME", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "CLIENT SETNAME me", "SET a 2", "CLIENT GETNAME", "GET a");
    await until(() => replica.pending.length === 1);
    const other = await connect();
    await other.ask("PING");
    expect(replica.pending.length).toBe(1);
    replica.commit();
    await until(() => replica.pending.length === 1);
    replica.commit();
    const all = "+OK\r\n+OK\r\n+OK\r\n$2\r\nme\r\n$1\r\n2\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("has its inline commands converted to RESP for the Raft log, without their quotes", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.write('SET "a key" \'two words\'\r\nGET "a key"\r\n');
    await until(() => replica.pending.length === 1);
    expect(replica.pending[0].bytes.toString()).toBe(request("SET", "a key", "two words"));
    replica.commit();
    const all = "+OK\r\n$9\r\ntwo words\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("S21 skips empty requests without a reply", async () => {
    const { connect } = await prepared();
    const client = await connect();
    client.write("\r\n*0\r\n*-1\r\n   \r\nPING\r\n");
    expect(await client.reply()).toBe("+PONG\r\n");
  });

  it("S21 gets the same replies if it is sent byte by byte", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const all = request("SET", "k", "v") + request("GET", "k") + "PING\r\n" + request("DEL", "k");
    for (const byte of Buffer.from(all)) {
      client.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const expected = "+OK\r\n$1\r\nv\r\n+PONG\r\n:1\r\n";
    expect(await client.expectBytes(expected)).toBe(expected);
  });

  it("S21 of 100,000 mixed commands in one socket write gets its replies in order", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    let sent = "";
    let expected = "";
    for (let number = 0; number < 50_000; number++) {
      sent += request("SET", "n", String(number)) + request("GET", "n");
      expected += `+OK\r\n$${String(number).length}\r\n${number}\r\n`;
    }
    client.write(sent);
    expect((await client.expectBytes(expected)) === expected).toBe(true);
  });

  it("never exceeds writesInFlightMax, and gets all its replies in order even with a low deferredCommandsMax", async () => {
    const limits = { writesInFlightMax: 8, deferredCommandsMax: 4 };
    const test = await startTestServer({ limits });
    const { replica } = test;
    replica.autoCommit = false;
    let pendingMax = 0;
    replica.onSubmit = () => {
      pendingMax = Math.max(pendingMax, replica.pending.length);
    };
    const client = await test.connect();
    let sent = "";
    let expected = "";
    for (let number = 0; number < 100; number++) {
      sent += request("SET", "n", String(number));
      expected += "+OK\r\n";
      if (number % 3 > 0) continue;
      sent += request("GET", "n");
      expected += `$${String(number).length}\r\n${number}\r\n`;
    }
    client.write(sent);
    while (client.receivedBytes < expected.length) {
      await until(() => replica.pending.length > 0 || client.receivedBytes >= expected.length);
      replica.commit(1);
    }
    expect(await client.expectBytes(expected)).toBe(expected);
    expect(pendingMax).toBe(8);
  });

  it("obeys the limit on bytes in flight, but can still submit a single write that is larger than the limit", async () => {
    const test = await startTestServer({ limits: { writeBytesInFlightMax: 1000 } });
    const { replica } = test;
    replica.autoCommit = false;
    const client = await test.connect();
    client.send(`SET a ${"x".repeat(5000)}`, "SET b 1", "GET b");
    await until(() => replica.pending.length === 1);
    const other = await test.connect();
    await other.ask("PING");
    expect(replica.pending.length).toBe(1);
    replica.commit();
    await until(() => replica.pending.length === 1);
    replica.commit();
    const all = "+OK\r\n+OK\r\n$1\r\n1\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });
});

describe("a client that disconnects", () => {
  it.each(["reset", "closed"] as const)(
    "does not cancel its writes in flight if its connection is %s",
    async (how) => {
      const { replica, connect, server } = await prepared();
      const client = await connect();
      client.send("SET a 1", "GET a", "SET b 2");
      await until(() => replica.pending.length === 2);
      if (how === "reset") client.socket.resetAndDestroy();
      else client.destroy();
      const other = await connect();
      await other.ask("PING");
      replica.commit();
      expect(await other.ask("GET", "b")).toBe("$1\r\n2\r\n");
      await until(() => server.clientCount === 1);
    },
  );

  it("by half-closing still gets the replies to its requests", async () => {
    const { replica, connect } = await prepared();
    const client = await connect({ allowHalfOpen: true });
    client.socket.end(request("SET", "a", "1") + request("GET", "a"));
    await until(() => replica.pending.length === 1);
    await new Promise((resolve) => setImmediate(resolve));
    replica.commit();
    expect(await client.rest()).toBe("+OK\r\n$1\r\n1\r\n");
  });
});

/** A server whose writes commit only when the test says so. */
async function prepared() {
  const test = await startTestServer();
  test.replica.autoCommit = false;
  return { server: test.server, replica: test.replica, connect: test.connect.bind(test) };
}
