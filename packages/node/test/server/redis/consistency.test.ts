import { describe, expect, it } from "vitest";
import { request } from "./support/raw-client.ts";
import { startTestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

describe("reads", () => {
  it.each([["GET a"], ["MULTI", "GET a", "EXEC"], ["EVAL_RO return 0"], ["WATCH a"]])(
    "at the session level need confirmation from the leader until one read on the connection has succeeded: %s",
    async (...requests) => {
      const test = await startTestServer();
      test.replica.readsNow = () => false;
      const client = await test.connect();
      await client.ask("SCRIPT", "LOAD", "return");
      for (const errorText of ["CLUSTERDOWN no leader", null]) {
        client.send(...requests);
        await until(() => test.replica.confirmations.length === 1);
        test.replica.confirm(errorText);
        for (const _ of requests.slice(1)) await client.reply();
        expect((await client.reply()).startsWith("-CLUSTERDOWN")).toBe(errorText !== null);
      }
      expect(await client.ask("GET", "a")).toBe("$-1\r\n");
    },
  );

  it("after a leader change need a new confirmation at the session level, but none at the local level", async () => {
    const test = await startTestServer();
    const [session, local] = [await test.connect(), await test.connect()];
    await session.ask("GET", "a");
    await local.ask("FERRITE.CONSISTENCY", "local");
    test.replica.readsNow = () => false;
    test.replica.lacksOwnTerm = true;
    session.send("GET a");
    await until(() => test.replica.confirmations.length === 1);
    expect(await local.ask("GET", "a")).toBe("$-1\r\n");
    test.replica.lacksOwnTerm = false;
    test.replica.confirm();
    expect(await session.reply()).toBe("$-1\r\n");
  });

  it("are refused when this node is too stale, unless their consistency level is local", async () => {
    const test = await startTestServer();
    test.replica.staleness = "MASTERDOWN too stale";
    const client = await test.connect();
    expect(await client.ask("GET", "a")).toBe("-MASTERDOWN too stale\r\n");
    await client.ask("FERRITE.CONSISTENCY", "LOCAL");
    expect(await client.ask("GET", "a")).toBe("$-1\r\n");
  });

  it("that are linearizable and arrive together share one confirmation from the leader", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("GET a", "GET b", "EXISTS a", "GET c");
    await until(() => test.replica.confirmations.length === 1);
    expect(client.receivedBytes).toBe(0);
    test.replica.confirm();
    const all = "$-1\r\n$-1\r\n:0\r\n$-1\r\n";
    expect(await client.expectBytes(all)).toBe(all);
    expect(test.replica.confirmations.length).toBe(0);
  });

  it("of the script cache and of functions also need confirmation from the leader at the linearizable level", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    const confirmed = async (): Promise<string> => {
      await until(() => test.replica.confirmations.length === 1);
      expect(client.receivedBytes).toBe(0);
      test.replica.confirm();
      return await client.reply();
    };
    client.send("FUNCTION LIST");
    expect(await confirmed()).toBe("*0\r\n");
    client.send("FUNCTION DUMP");
    expect(await confirmed()).toMatch(/^\$\d+\r\n/);
    client.send("SCRIPT EXISTS x");
    expect(await confirmed()).toBe("*1\r\n:0\r\n");
    await client.ask("MULTI");
    await client.ask("FUNCTION", "LIST");
    client.send("EXEC");
    expect(await confirmed()).toBe("*1\r\n*0\r\n");
  });

  it.each([
    ["nothing", []],
    ["no command on keys", ["PING"]],
  ])(
    "of watched keys by EXEC need confirmation from the leader at the linearizable level, even if the transaction contains %s",
    async (_, queued) => {
      const test = await startTestServer();
      const [client, other] = [await test.connect(), await test.connect()];
      await client.ask("WATCH", "a");
      await client.ask("FERRITE.CONSISTENCY", "linearizable");
      for (const name of ["MULTI", ...queued]) await client.ask(name);
      client.send("EXEC");
      await until(() => test.replica.confirmations.length === 1);
      await other.ask("SET", "a", "answered elsewhere before");
      test.replica.confirm();
      expect(await client.reply()).toBe("*-1\r\n");
    },
  );

  it("(R29) that arrive while a confirmation from the leader is pending need their own confirmation", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("GET a");
    await until(() => test.replica.confirmations.length === 1);
    const [view] = [...test.server.clients()];
    const before = view.queryBufferBytes();
    client.send("GET b");
    await until(() => view.queryBufferBytes() > before);
    test.replica.confirm();
    expect(await client.reply()).toBe("$-1\r\n");
    await until(() => test.replica.confirmations.length === 1);
    expect(client.receivedBytes).toBe(0);
    test.replica.confirm();
    expect(await client.reply()).toBe("$-1\r\n");
  });

  it("that are linearizable and pipelined behind a write run when that write is applied, need no separate confirmation, and do not delay later writes", async () => {
    const test = await startTestServer();
    test.replica.autoCommit = false;
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("SET a 1", "GET a", "SET a 2", "MULTI", "GET a", "EXEC", "SET a 3", "GET a");
    await until(() => test.replica.pending.length === 3);
    test.replica.commit();
    const all = "+OK\r\n$1\r\n1\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n$1\r\n2\r\n+OK\r\n$1\r\n3\r\n";
    expect(await client.expectBytes(all)).toBe(all);
    expect(test.replica.confirmations).toEqual([]);
  });

  it("that are linearizable are not confirmed by a write that was submitted before they arrived", async () => {
    const test = await startTestServer();
    test.replica.autoCommit = false;
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("SET a 1");
    await until(() => test.replica.pending.length === 1);
    const before = test.server.counters.reads;
    client.send("GET a");
    await until(() => test.server.counters.reads > before);
    test.replica.commit();
    expect(await client.reply()).toBe("+OK\r\n");
    await until(() => test.replica.confirmations.length === 1);
    test.replica.confirm();
    expect(await client.reply()).toBe("$1\r\n1\r\n");
  });

  it.each(["linearizable", "session"])(
    "at the %s level are refused if the pipelined write that would have confirmed them fails",
    async (level) => {
      const test = await startTestServer();
      test.replica.autoCommit = false;
      const client = await test.connect();
      await client.ask("FERRITE.CONSISTENCY", level);
      client.send("SET a 1", "GET a", "SET a 2", "GET a");
      await until(() => test.replica.pending.length === 2);
      test.replica.fail("CLUSTERDOWN no leader", 1);
      test.replica.commit();
      expect(await client.reply()).toBe("-CLUSTERDOWN no leader\r\n");
      expect(await client.reply()).toMatch(/^-CLUSTERDOWN the read was not confirmed/);
      expect(await client.expectBytes("+OK\r\n$1\r\n2\r\n")).toBe("+OK\r\n$1\r\n2\r\n");
    },
  );

  it("that follow a write in a pipeline use the timestamp of the write's log entry, and so still find a key that has expired by the node's clock", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "lock", "held", "PX", "100");
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    test.replica.autoCommit = false;
    client.send("SET other 1", "GET lock");
    await until(() => test.replica.pending.length === 1);
    test.replica.agreedMs = test.replica.nowMs + 50;
    test.replica.nowMs += 200;
    test.replica.commit();
    expect(await client.expectBytes("+OK\r\n$4\r\nheld\r\n")).toBe("+OK\r\n$4\r\nheld\r\n");
  });

  it("that share a failed confirmation all get its error, and later reads request a new confirmation", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("GET a", "GET b");
    await until(() => test.replica.confirmations.length === 1);
    test.replica.confirm("CLUSTERDOWN no leader");
    const all = "-CLUSTERDOWN no leader\r\n-CLUSTERDOWN no leader\r\n";
    expect(await client.expectBytes(all)).toBe(all);
    client.send("GET a");
    await until(() => test.replica.confirmations.length === 1);
    test.replica.confirm();
    expect(await client.reply()).toBe("$-1\r\n");
  });

  it("that the leader could not confirm are counted in rejected_calls, as is the EXEC of a transaction that reads", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("GET a", "MULTI", "GET a", "EXEC");
    await until(() => test.replica.confirmations.length === 1);
    test.replica.confirm("CLUSTERDOWN no leader");
    const all = "-CLUSTERDOWN no leader\r\n+OK\r\n+QUEUED\r\n-CLUSTERDOWN no leader\r\n";
    expect(await client.expectBytes(all)).toBe(all);
    const counts = await client.ask("INFO", "commandstats");
    expect(counts).toMatch(/cmdstat_get:calls=0,.*,rejected_calls=1,/);
    expect(counts).toMatch(/cmdstat_exec:calls=0,.*,rejected_calls=1,/);
  });

  it("of a disconnected client do not run when their confirmation arrives", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "linearizable");
    client.send("GET a");
    await until(() => test.replica.confirmations.length === 1);
    client.socket.resetAndDestroy();
    await until(() => test.server.clientCount === 0);
    test.replica.runRead = () => {
      throw new Error("nobody reads");
    };
    test.replica.confirm();
    const other = await test.connect();
    expect(await other.ask("PING")).toBe("+PONG\r\n");
  });
});

describe("FERRITE.CONSISTENCY", () => {
  it("starts at the level of the read-consistency setting, applies per connection, and is undone by RESET", async () => {
    const test = await startTestServer({ config: { readConsistency: "local" } });
    const client = await test.connect();
    expect(await client.ask("FERRITE.CONSISTENCY")).toBe("$5\r\nlocal\r\n");
    expect(await client.ask("ferrite.consistency", "Session")).toBe("+OK\r\n");
    expect(await client.ask("FERRITE.CONSISTENCY")).toBe("$7\r\nsession\r\n");
    const other = await test.connect();
    expect(await other.ask("FERRITE.CONSISTENCY")).toBe("$5\r\nlocal\r\n");
    expect(await client.ask("RESET")).toBe("+RESET\r\n");
    expect(await client.ask("FERRITE.CONSISTENCY")).toBe("$5\r\nlocal\r\n");
  });

  it("replies with the list of valid levels if the level is unknown or has extra arguments", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    const error =
      "-ERR consistency must be one of: session, linearizable, lease, bounded <ms>, local\r\n";
    expect(await client.ask("FERRITE.CONSISTENCY", "eventual")).toBe(error);
    expect(await client.ask("FERRITE.CONSISTENCY", "local", "x")).toBe(error);
    expect(await client.ask("FERRITE.CONSISTENCY", "bounded", "5", "x")).toBe(error);
  });

  it("takes a staleness bound in milliseconds for the bounded level, and otherwise uses the configured bound", async () => {
    const test = await startTestServer({ config: { readBoundMs: 750 } });
    const client = await test.connect();
    expect(await client.ask("FERRITE.CONSISTENCY", "bounded", "200")).toBe("+OK\r\n");
    expect(await client.ask("FERRITE.CONSISTENCY")).toBe("$11\r\nbounded 200\r\n");
    expect(await client.ask("FERRITE.CONSISTENCY", "BOUNDED")).toBe("+OK\r\n");
    expect(await client.ask("FERRITE.CONSISTENCY")).toBe("$11\r\nbounded 750\r\n");
    for (const bound of ["0", "-1", "x", "86400001"]) {
      expect(await client.ask("FERRITE.CONSISTENCY", "bounded", bound)).toMatch(
        /^-ERR the staleness bound/,
      );
    }
    expect(await client.ask("FERRITE.CONSISTENCY")).toBe("$11\r\nbounded 750\r\n");
  });

  it.each(["lease", "bounded 300"])(
    'serves a read at the level "%s" at once if the node\'s data is known to be fresh enough, and otherwise asks the leader',
    async (level) => {
      const test = await startTestServer();
      const client = await test.connect();
      await client.ask("FERRITE.CONSISTENCY", ...level.split(" "));
      const asked: string[] = [];
      test.replica.readsNow = (name, boundMs) => asked.push(`${name} ${boundMs}`) > 0;
      expect(await client.ask("GET", "a")).toBe("$-1\r\n");
      expect(asked).toEqual([level === "lease" ? "lease 1000" : level]);
      expect(test.replica.confirmations).toEqual([]);

      test.replica.readsNow = () => false;
      client.send("GET a");
      await until(() => test.replica.confirmations.length === 1);
      expect(client.receivedBytes).toBe(0);
      test.replica.confirm();
      expect(await client.expectBytes("$-1\r\n")).toBe("$-1\r\n");
    },
  );

  it("checks the lease again for a read that arrives after an earlier pipeline", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "lease");
    test.replica.readsNow = () => true;
    client.send("GET a", "GET b");
    await client.expectBytes("$-1\r\n$-1\r\n");
    test.replica.readsNow = () => false;
    client.send("GET a");
    await until(() => test.replica.confirmations.length === 1);
    expect(client.receivedBytes).toBe(0);
  });

  it("makes a read wait for the connection's own pending write, even with a lease", async () => {
    const test = await startTestServer();
    test.replica.autoCommit = false;
    test.replica.readsNow = () => true;
    const client = await test.connect();
    await client.ask("FERRITE.CONSISTENCY", "lease");
    client.write(request("SET", "a", "1") + request("GET", "a"));
    await until(() => test.replica.pending.length === 1);
    expect(client.receivedBytes).toBe(0);
    test.replica.commit();
    expect(await client.expectBytes("+OK\r\n$1\r\n1\r\n")).toBe("+OK\r\n$1\r\n1\r\n");
  });
});

describe("WAIT", () => {
  it("waits for the connection's last write, and delays later commands", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    await client.ask("SET", "a", "1");
    client.send("WAIT 2 500", "PING");
    await until(() => test.replica.waits.length === 1);
    expect(test.replica.waits[0]).toMatchObject({ index: 11, wanted: 2, timeoutMs: 500 });
    expect(client.receivedBytes).toBe(0);
    test.replica.waits[0].done(1);
    expect(await client.expectBytes(":1\r\n+PONG\r\n")).toBe(":1\r\n+PONG\r\n");
  });

  it("starts only after the preceding write in its pipeline has committed", async () => {
    const test = await startTestServer();
    test.replica.autoCommit = false;
    const client = await test.connect();
    client.write(request("SET", "a", "1") + request("WAIT", "0", "0") + request("PING"));
    await until(() => test.replica.pending.length === 1);
    expect(test.replica.waits.length).toBe(0);
    test.replica.commit();
    const all = "+OK\r\n:0\r\n+PONG\r\n";
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("replies at once if enough nodes have the write", async () => {
    const test = await startTestServer();
    test.replica.copies = 2;
    const client = await test.connect();
    expect(await client.ask("WAIT", "2", "0")).toBe(":2\r\n");
    expect(await client.ask("WAIT", "-1", "0")).toBe(":2\r\n");
    expect(await client.ask("WAIT", "0", "9223372036854775807")).toBe(":2\r\n");
  });

  it("is cancelled when its client disconnects", async () => {
    const test = await startTestServer();
    const client = await test.connect();
    client.send("WAIT 1 0");
    await until(() => test.replica.waits.length === 1);
    client.destroy();
    await until(() => test.server.clientCount === 0);
    expect(test.replica.waitsGivenUp).toBe(1);
  });

  it.each([
    [["x", "0"], "-ERR value is not an integer or out of range\r\n"],
    [["0", "-1"], "-ERR timeout is negative\r\n"],
    [["0", "x"], "-ERR timeout is not an integer or out of range\r\n"],
    [["0", "9999999999999999999"], "-ERR timeout is not an integer or out of range\r\n"],
  ])("refuses %j as Redis does", async (words, reply) => {
    const test = await startTestServer();
    const client = await test.connect();
    expect(await client.ask("WAIT", ...words)).toBe(reply);
  });
});
