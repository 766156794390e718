import { describe, expect, it } from "vitest";
import { startTestServer, type TestServer } from "./support/test-server.ts";
import { until } from "./support/until.ts";

const QUEUED = "+QUEUED\r\n";
const OK = "+OK\r\n";
const NIL = "*-1\r\n";

describe("a transaction", () => {
  it("is submitted as one write, gets its reply in order, and does not delay the next transaction", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "MULTI", "INCR a", "GET a", "PING", "EXEC", "GET a");
    client.send("MULTI", "INCR a", "EXEC", "MULTI", "GET a", "EXEC", "SET a 9");
    await until(() => replica.pending.length === 4);
    expect(client.receivedBytes).toBe(0);
    replica.commit();
    const all =
      `${OK}${OK}${QUEUED}${QUEUED}${QUEUED}*3\r\n:2\r\n$1\r\n2\r\n+PONG\r\n$1\r\n2\r\n` +
      `${OK}${QUEUED}*1\r\n:3\r\n${OK}${QUEUED}*1\r\n$1\r\n3\r\n${OK}`;
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("runs without a Raft log entry if it only reads, even if it is sent as inline commands", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.write("MULTI\r\nget a\r\nPING\r\nEXEC\r\n");
    const all = `${OK}${QUEUED}${QUEUED}*2\r\n$-1\r\n+PONG\r\n`;
    expect(await client.expectBytes(all)).toBe(all);
    expect(replica.pending).toHaveLength(0);
  });

  it("replies nil if a watched key changes before it is applied", async () => {
    const { replica, connect } = await prepared();
    const [client, other] = [await connect(), await connect()];
    expect(await client.ask("WATCH", "a", "b")).toBe(OK);
    other.send("SET b 1");
    await until(() => replica.pending.length === 1);
    client.send("MULTI", "SET a 1", "EXEC");
    await until(() => replica.pending.length === 2);
    replica.commit();
    expect(await client.expectBytes(`${OK}${QUEUED}${NIL}`)).toBe(`${OK}${QUEUED}${NIL}`);
    client.send("MULTI", "SET a 1", "EXEC");
    await until(() => replica.pending.length === 1);
    replica.commit();
    const done = `${OK}${QUEUED}*1\r\n${OK}`;
    expect(await client.expectBytes(done)).toBe(done);
  });

  it("is aborted by the client's own write after WATCH, but not by a write that precedes WATCH in the same pipeline", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("SET a 1", "WATCH a", "MULTI", "INCR a", "EXEC");
    await until(() => replica.pending.length === 1);
    replica.commit();
    await until(() => replica.pending.length === 1);
    replica.commit();
    const first = `${OK}${OK}${OK}${QUEUED}*1\r\n:2\r\n`;
    expect(await client.expectBytes(first)).toBe(first);
    client.send("WATCH a", "SET a 5", "MULTI", "INCR a", "EXEC", "WATCH a", "SET a 5");
    await until(() => replica.pending.length === 2);
    replica.commit();
    await until(() => replica.pending.length === 1);
    client.send("MULTI", "GET a", "EXEC");
    replica.commit();
    const second = `${OK}${OK}${OK}${QUEUED}${NIL}${OK}${OK}${OK}${QUEUED}${NIL}`;
    expect(await client.expectBytes(second)).toBe(second);
  });

  it("replies nil if a watched key expires, but not if it had expired before WATCH", async () => {
    const { replica, connect } = await prepared();
    replica.autoCommit = true;
    const client = await connect();
    await client.ask("SET", "a", "1", "PX", "50");
    await client.ask("WATCH", "a");
    replica.nowMs += 51;
    client.send("MULTI", "PING", "EXEC");
    expect(await client.expectBytes(`${OK}${QUEUED}${NIL}`)).toBe(`${OK}${QUEUED}${NIL}`);
    await client.ask("WATCH", "a");
    client.send("MULTI", "SET b 1", "EXEC");
    const done = `${OK}${QUEUED}*1\r\n${OK}`;
    expect(await client.expectBytes(done)).toBe(done);
  });

  it("makes later commands wait if it contains a command that changes the connection's state", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("MULTI", "SET a 1", "CLIENT SETNAME me", "EXEC", "SET b 1");
    await until(() => replica.pending.length === 1);
    await (await connect()).ask("PING");
    expect(replica.pending).toHaveLength(1);
    replica.commit();
    await until(() => replica.pending.length === 1);
    replica.commit();
    const all = `${OK}${QUEUED}${QUEUED}*2\r\n${OK}${OK}${OK}`;
    expect(await client.expectBytes(all)).toBe(all);
  });

  it("replies with the error if its write is refused or has an unknown outcome", async () => {
    const { replica, connect } = await prepared();
    const client = await connect();
    client.send("MULTI", "SET a 1", "EXEC");
    await until(() => replica.pending.length === 1);
    replica.fail("UNKNOWNOUTCOME it may have been applied");
    const unknown = `${OK}${QUEUED}-UNKNOWNOUTCOME it may have been applied\r\n`;
    expect(await client.expectBytes(unknown)).toBe(unknown);
    replica.refusal = "CLUSTERDOWN no leader";
    client.send("MULTI", "SET a 1", "EXEC", "EXEC");
    const refused = `${OK}${QUEUED}-CLUSTERDOWN no leader\r\n-ERR EXEC without MULTI\r\n`;
    expect(await client.expectBytes(refused)).toBe(refused);
  });

  it("refuses AUTH, CONFIG SET and ACL SETUSER, which reply asynchronously, and enforces its limits on size and watched keys", async () => {
    const { connect } = await prepared({ transactionBytesMax: 100, watchedKeysMax: 2 });
    const client = await connect();
    await client.ask("MULTI");
    for (const request of ["AUTH a b", "CONFIG SET maxclients 10", "ACL SETUSER bob"]) {
      expect(await client.ask(...request.split(" "))).toBe(
        "-ERR Command not allowed inside a transaction\r\n",
      );
    }
    expect(await client.ask("EXEC")).toMatch("-EXECABORT Transaction discarded because of prev");
    await client.ask("MULTI");
    expect(await client.ask("SET", "a", "x".repeat(50))).toBe(QUEUED);
    expect(await client.ask("SET", "a", "1")).toBe(
      "-ERR a transaction can have 100 bytes, watched keys included\r\n",
    );
    expect(await client.ask("EXEC")).toMatch("-EXECABORT");
    expect(await client.ask("WATCH", "a", "b", "c")).toBe(
      "-ERR a client can watch 2 keys at once\r\n",
    );
    expect(await client.ask("WATCH", "x".repeat(100))).toMatch("-ERR a client can watch");
    await client.ask("UNWATCH");
    expect(await client.ask("WATCH", "x".repeat(100))).toMatch("-ERR a transaction can have 100");
  });

  it("is shown in CLIENT LIST, and each of its commands is counted in INFO commandstats with its own failures", async () => {
    const { replica, connect } = await prepared();
    replica.autoCommit = true;
    const [client, other] = [await connect(), await connect()];
    await client.ask("MULTI");
    await client.ask("SET", "a", "x");
    expect(await other.ask("CLIENT", "LIST")).toMatch(/flags=x .* multi=1 .* multi-mem=27 /);
    await client.ask("INCR", "a");
    await client.ask("GET", "a");
    await client.ask("EXEC");
    const counts = await other.ask("INFO", "commandstats");
    expect(counts).toMatch(/cmdstat_set:calls=1,.*failed_calls=0/);
    expect(counts).toMatch(/cmdstat_incr:calls=1,.*failed_calls=1/);
    expect(counts).toMatch(/cmdstat_get:calls=1,.*failed_calls=0/);
    expect(counts).toMatch(/cmdstat_exec:calls=1,.*failed_calls=0/);
    expect(counts).toMatch(/cmdstat_multi:calls=1,.*failed_calls=0/);
  });

  it("is counted in INFO commandstats even if it is aborted, as are a misplaced EXEC, DISCARD, MULTI and WATCH", async () => {
    const { replica, connect } = await prepared();
    replica.autoCommit = true;
    const [client, other] = [await connect(), await connect()];
    await client.ask("WATCH", "a");
    await other.ask("SET", "a", "1");
    await client.ask("MULTI");
    expect(await client.ask("EXEC")).toBe(NIL);
    await client.ask("MULTI");
    await client.ask("SET", "a");
    expect(await client.ask("EXEC")).toMatch(/^-EXECABORT /);
    await client.ask("EXEC");
    await client.ask("DISCARD");
    await client.ask("MULTI");
    await client.ask("MULTI");
    await client.ask("WATCH", "a");
    const counts = await other.ask("INFO", "commandstats");
    expect(counts).toMatch(/cmdstat_exec:calls=3,.*rejected_calls=0,failed_calls=2/);
    expect(counts).toMatch(/cmdstat_discard:calls=1,.*rejected_calls=0,failed_calls=1/);
    expect(counts).toMatch(/cmdstat_multi:calls=4,.*rejected_calls=0,failed_calls=1/);
    expect(counts).toMatch(/cmdstat_watch:calls=2,.*rejected_calls=0,failed_calls=1/);
    expect(await other.ask("INFO", "stats")).toContain("total_commands_processed:13\r\n");
  });

  it("is shown to monitors as it runs, with EXEC last", async () => {
    const { replica, connect } = await prepared();
    replica.autoCommit = true;
    const [client, monitor] = [await connect(), await connect()];
    await monitor.ask("MONITOR");
    client.send("MULTI", "SET a 1", "GET a", "EXEC");
    await client.expectBytes(`${OK}${QUEUED}${QUEUED}*2\r\n${OK}$1\r\n1\r\n`);
    client.send("MULTI", "GET a", "EXEC");
    let shown = "";
    while (shown.split(`"EXEC"`).length < 3) shown += await monitor.reply();
    const words = [...shown.matchAll(/\] "(\w+)"/g)].map(([, word]) => word);
    expect(words).toEqual(["MULTI", "SET", "GET", "EXEC", "MULTI", "GET", "EXEC"]);
  });

  it("stops watching keys on RESET and on disconnect, and the server then stops listening for key changes", async () => {
    const { server, replica, connect } = await prepared();
    const client = await connect();
    await client.ask("WATCH", "a", "b");
    expect(server.keyEvents.listens).toBe(true);
    await client.ask("RESET");
    expect(server.keyEvents.listens).toBe(false);
    await client.ask("WATCH", "a");
    client.destroy();
    await until(() => !server.keyEvents.listens);
    expect(replica.changes.changeListener).toBe(server.keyEvents);
  });

  it("finishes before a client that it has unblocked resumes", async () => {
    const test = await startTestServer();
    const [client, waiting] = [await test.connect(), await test.connect()];
    const id = (await waiting.ask("CLIENT", "ID")).slice(1, -2);
    waiting.send("WAIT 5 0", "MULTI", "ECHO theirs", "ECHO also", "EXEC");
    await until(() => [...test.server.clients()].some(({ isBlocked }) => isBlocked));
    client.send("MULTI", `CLIENT UNBLOCK ${id}`, "ECHO ours", "EXEC");
    for (let queued = 0; queued < 3; queued++) await client.reply();
    expect(await client.reply()).toBe("*2\r\n:1\r\n$4\r\nours\r\n");
    expect(await waiting.reply()).toBe(":0\r\n");
    for (let queued = 0; queued < 3; queued++) await waiting.reply();
    expect(await waiting.reply()).toBe("*2\r\n$6\r\ntheirs\r\n$4\r\nalso\r\n");
  });
});

async function prepared(
  limits: Record<string, number> = {},
): Promise<Pick<TestServer, "server" | "replica" | "connect">> {
  const test = await startTestServer({ limits });
  const { server, replica } = test;
  replica.autoCommit = false;
  return { server, replica, connect: () => test.connect() };
}
